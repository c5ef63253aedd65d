/**
 * Tables of the status page. On a narrow screen each row becomes a block, so each cell carries its heading.
 *
 * @module
 */
import { escaped, spanHtml } from "../../../report/html.ts";
import { plainText } from "../../../report/lines.ts";
import type { TextTable } from "../tables.ts";

/** Renders a table. The cells of `rows` must already be HTML. */
export function gridHtml(
  kind: string,
  heading: readonly string[],
  rows: readonly (readonly string[])[],
): string {
  const row = (cells: readonly string[]): string =>
    `<tr>${
      cells.map((cell, i) => `<td data-label="${escaped(heading[i] ?? "")}">${cell}</td>`).join("")
    }</tr>\n`;
  return `<table class="rows ${kind}"><thead><tr>${
    heading.map((name) => `<th>${escaped(name)}</th>`).join("")
  }</tr></thead>\n${rows.map(row).join("")}</table>\n`;
}

export const tableHtml = (kind: string, [heading = [], ...rows]: TextTable): string =>
  gridHtml(
    kind,
    heading.map((cell) => plainText([cell])),
    rows.map((cells) => cells.map((cell) => plainText([cell]) === "" ? "" : spanHtml(cell))),
  );
