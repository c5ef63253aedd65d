/**
 * Reads how a member is started. Only this folder reads the command line and the variables of a process, and the
 * variables and environment files of a unit; test/files/supervisors/one_reader_test.ts enforces that.
 *  It runs on the node, because the start guard has no manager, and because steps and copies need unmasked values. A
 * caller masks what it sends, and src/playbook/checks/start.ts parses it.
 *
 * The start guard runs none of the unit's scripts. So it misses a change of the data directory in these cases:
 *
 * - A script computes or chooses the directory, or writes the config file just before the start.
 * - A variable in `Environment=` has a space, systemd is older than 246, and `busctl` gives no answer.
 * - An unknown launcher starts the service.
 * - The unit already seemed to name that other directory when the guard was installed. That may be a misreading, so the
 *   guard permits it, and `status` warns.
 * - The host lacks `awk`, the path has a space, or the unit remaps paths, as with `BindPaths=`.
 * - A container's settings have changed, other than the host path of its `--volume`.
 * - A custom plugin without `launch.directories` takes the directory from another setting.
 *
 * @module
 */
import command from "./command.sh" with { type: "text" };
import processes from "./processes.sh" with { type: "text" };
import sources from "./sources.sh" with { type: "text" };
import unit from "./unit.sh" with { type: "text" };

/** The part of the reader that calls no outside function, so that the start guard can store it on the node. */
export const standaloneReader: string = `${unit}\n${command}`;

/**
 * The reader without comments and deep indentation. It is compacted here, once, because `terse` would make its awk
 * programs differ between checks and steps.
 */
const compactReader = standaloneReader.replace(/^\t+#.*\n/gm, "").replace(/^\t+/gm, " ");

export const startReader: string = [compactReader, processes, sources].join("\n");
