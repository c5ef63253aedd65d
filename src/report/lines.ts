/**
 * Text as data: lines of styled spans. Renderers return these, and only the output code adds colours or cuts them to a width.
 *
 * @module
 */
import { eastAsianWidth } from "get-east-asian-width";
import { styleText } from "node:util";

export type Style = "bold" | "dim" | "red" | "green" | "yellow" | "cyan";
export type Span = string | readonly [style: Style, text: string];
export type Line = readonly Span[];
export const blank: Line = [];

/**
 * Matches the characters that must not reach a terminal from a host's output. A control character could move the
 * cursor, and a bidirectional mark could disguise text.
 */
// deno-lint-ignore no-control-regex
const controls = /[\u0000-\u001f\u007f-\u009f\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/g;
const clean = (text: string): string =>
  text.replaceAll("\t", "    ").replaceAll(/\r?\n/g, " ").replace(controls, escapeOf);

function escapeOf(character: string): string {
  const hex = character.charCodeAt(0).toString(16);
  return hex.length <= 2 ? `\\x${hex.padStart(2, "0")}` : `\\u${hex.padStart(4, "0")}`;
}

const textOf = (span: Span): string => clean(typeof span === "string" ? span : span[1]);

/** A line without its colours. */
export const plainText = (line: Line): string => line.map(textOf).join("");

/** `string-width` would also measure emoji sequences, but it adds 45 ms of CPU time to each start. */
const columnsOf = (character: string): number => eastAsianWidth(character.codePointAt(0) ?? 0);

/** How many columns of a terminal a line takes. */
export const widthOf = (line: Line): number =>
  [...plainText(line)].reduce((sum, character) => sum + columnsOf(character), 0);

/** A line that is at most `columns` wide, with an ellipsis where something was cut off. */
export function cut(line: Line, columns: number): Line {
  if (widthOf(line) <= columns) return line;
  let remaining = columns - 1;
  const kept = line.map((span): Span => {
    const text = [...textOf(span)].filter((character) => (remaining -= columnsOf(character)) >= 0).join("");
    return typeof span === "string" ? text : [span[0], text];
  });
  return [...kept, "…"];
}

/** Renders lines as text, with a newline after each. */
export const ink = (lines: readonly Line[], colour: boolean): string =>
  lines.map((line) =>
    line.map((span) => {
      const text = textOf(span);
      if (!colour || typeof span === "string" || text === "") return text;
      return styleText(span[0], text, { validateStream: false });
    }).join("") + "\n"
  ).join("");

/** A hanging indent: the first line of the text follows the label `first`, and the others are aligned with it. */
export const hang = (first: string, text: string, style?: Style): readonly Line[] =>
  text.trimEnd().split("\n").map((one, index) => [
    index === 0 ? first : " ".repeat(widthOf([first])),
    style === undefined ? one : [style, one],
  ]);

/** Rows of cells, aligned; nothing is padded at the end of a row. */
export function columns(rows: readonly (readonly Span[])[], indent = ""): readonly Line[] {
  const widths = rows.reduce<readonly number[]>(
    (max, row) => row.map((cell, index) => Math.max(max[index] ?? 0, widthOf([cell]))),
    [],
  );
  return rows.map((row) => {
    const last = row.findLastIndex((cell) => widthOf([cell]) > 0);
    return [
      indent,
      ...row.slice(0, last + 1).flatMap((cell, index): readonly Span[] =>
        index === last ? [cell] : [cell, " ".repeat((widths[index] ?? 0) - widthOf([cell]) + 2)]
      ),
    ];
  });
}
