/**
 * How a plugin reads files that are too large for the answer to one `ask`. The plugin does no I/O: it gets a reader for the node.
 *
 * @module
 */
import type { Command } from "../dsl/command.ts";

/**
 * Runs a command that changes nothing, with `$dir` as in a check, and returns its output of at most 8 MiB. It rejects if the command
 * fails or the time is over. A plugin lets that error pass, and Quorate then counts the result as unknown.
 */
export type NodeReader = (command: Command) => Promise<Uint8Array>;
