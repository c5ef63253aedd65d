/**
 * Text for systemd units. Each kind of setting interprets other characters: see systemd.syntax(7), and "Specifiers" in
 * systemd.unit(5). The text must have no control characters.
 *
 * @module
 */

/** One word of a setting that takes a list, such as `ReadWritePaths=` or `Environment=`. Always in quotes. */
export const unitWord = (text: string): string =>
  `"${text.replaceAll(/["\\]/g, "\\$&").replaceAll("%", "%%")}"`;

/** The value of `ExecStart=`. systemd expands `$NAME` in the arguments, but not in the path of the binary. */
export const unitCommand = (words: readonly string[]): string =>
  words.map((word, index) =>
    /^[\w/.:=,*+@-]+$/.test(word) ? word : unitWord(index === 0 ? word : word.replaceAll("$", "$$$$"))
  ).join(" ");

/**
 * The path of `EnvironmentFile=`, which takes no quotes, and is a glob pattern. A backslash at its end would continue the line,
 * and a space there would be dropped.
 */
export const unitFilePath = (path: string): string =>
  path.replaceAll(/[*?[\\]| $/g, (character) => character === "\\" ? "[\\\\]" : `[${character}]`).replaceAll(
    "%",
    "%%",
  );
