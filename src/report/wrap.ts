/**
 * Text for a terminal of 80 columns.
 *
 * The package `wrap-ansi` 10 is not used, because it breaks a line inside a command that the reader should paste.
 *
 * @module
 */

export const COLUMNS = 80;

/** Breaks text at blanks into lines of at most `width` characters. A word that is longer stays whole. */
export const wrap = (text: string, width = COLUMNS): readonly string[] =>
  fill(text.match(/[^ \t\n]+/g) ?? [], width);

/** Like `wrap`, but a command in backticks stays on one line, so that it can be pasted. */
export const wrapAroundCommands = (text: string, width: number): readonly string[] =>
  fill(text.match(/(?:`[^`]*`|\S)+/g) ?? [], width);

function fill(words: readonly string[], width: number): readonly string[] {
  const lines = [""];
  for (const word of words) {
    const last = lines.at(-1) ?? "";
    const longer = last === "" ? word : `${last} ${word}`;
    if (last === "" || longer.length <= width) lines[lines.length - 1] = longer;
    else lines.push(word);
  }
  return lines;
}

/**
 * Lays out names and their meanings in two columns. After a name that is longer than `widest`, the meaning starts on
 * the next line.
 */
export function definitions(
  rows: readonly (readonly [name: string, meaning: string])[],
  widest = 32,
): readonly string[] {
  const widths = rows.map(([name]) => name.length).filter((length) => length <= widest);
  const indent = " ".repeat(Math.max(...widths, 0) + 4);
  return rows.flatMap(([name, meaning]) => {
    const [first = "", ...rest] = wrap(meaning, COLUMNS - indent.length);
    const head = `  ${name}`;
    return head.length + 2 <= indent.length
      ? [`${head.padEnd(indent.length)}${first}`.trimEnd(), ...rest.map((line) => indent + line)]
      : [head, ...[first, ...rest].map((line) => indent + line)];
  });
}
