/**
 * Reads single answers of a node check.
 *
 * @module
 */
import type { Asked } from "../contract/plugin.ts";

/** The output of a command that succeeded; undefined if it failed, timed out or was not run. */
export const outputOf = (asked: Asked | undefined): string | undefined =>
  asked?.code === 0 ? asked.out : undefined;

/** The last line that a command wrote to standard error; undefined if there is none. */
export const lastErrorOf = (asked: Asked | undefined): string | undefined =>
  asked?.err.trim().split("\n").at(-1) || undefined;
