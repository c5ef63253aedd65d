/**
 * The short form in which the candidates are written.
 *
 * @module
 */
import type { Candidate } from "../types.ts";

/** Returns one candidate for each line. A line has one or more words of the form `NAME=VALUE`. */
export const each = (shared: Omit<Candidate, "values">, lines: string): readonly Candidate[] =>
  lines.trim().split("\n").map((line) => ({
    ...shared,
    values: Object.fromEntries(line.trim().split(" ").map((word) => word.split(/=(.*)/, 2))),
  }));
