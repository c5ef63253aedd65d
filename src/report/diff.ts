/**
 * Shows the planned change of a file as a unified diff.
 *
 * @module
 */
import { structuredPatch } from "diff";
import type { Line } from "./lines.ts";

/**
 * The diff of a file. `before` or `after` is undefined if the file does not exist on that side. Empty if both sides are
 * equal.
 */
export function diffLines(
  path: string,
  before: string | undefined,
  after: string | undefined,
): readonly Line[] {
  if (before === after) return [];
  const { hunks } = structuredPatch(path, path, before ?? "", after ?? "");
  return [
    [["bold", `--- ${before === undefined ? "/dev/null" : path}`]],
    [["bold", `+++ ${after === undefined ? "/dev/null" : path}`]],
    ...hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }): readonly Line[] => [
      [["cyan", `@@ -${oldStart},${oldLines} +${newStart},${newLines} @@`]],
      ...lines.map(coloured),
    ]),
  ];
}

function coloured(line: string): Line {
  if (line.startsWith("+")) return [["green", line]];
  if (line.startsWith("-")) return [["red", line]];
  return [line];
}
