/**
 * The one reader of how a member is started. Only this folder reads the command line and the variables of a process, and the
 * variables and environment files of a unit; test/files/supervisors/one_reader_test.ts enforces that.
 *
 * It runs on the node, because the start guard has no manager, and because steps and copies need unmasked values. A caller masks
 * what it sends, and src/playbook/checks/start.ts parses it.
 *
 * @module
 */
import command from "./command.sh" with { type: "text" };
import processes from "./processes.sh" with { type: "text" };
import sources from "./sources.sh" with { type: "text" };
import unit from "./unit.sh" with { type: "text" };

/** The part that calls no other function, so that the start guard can store it on the node. */
export const standaloneReader: string = `${unit}\n${command}`;

/** Spaces survive `terse`, so no brace of an awk program gets to the start of a line, where it would end its function. */
export const startReader: string = [standaloneReader.replace(/^\t+/gm, " "), processes, sources].join("\n");
