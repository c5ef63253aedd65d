/**
 * Reads a first screen from the text that a command has printed, as an operator would.
 *
 * @module
 */

export interface Screen {
  /** The lines of the section "Problem". */
  readonly problems: readonly string[];
  /** The sentences of the section "Next" before its first command. */
  readonly instruction: string;
  /** The lines of that section that are commands of Quorate. */
  readonly commands: readonly string[];
  /** All lines of the screen, from the title to the last section, including the pointer to other ways out. */
  readonly lines: readonly string[];
}

const INDENT = " ".repeat(9);
const isSectionLine = (line: string): boolean => /^(Problem|Log|Cause|Next|Loses)? {2,}\S/.test(line);

function section(lines: readonly string[], label: string): readonly string[] {
  const start = lines.findIndex((line) => line.startsWith(label.padEnd(INDENT.length)));
  if (start < 0) return [];
  const end = lines.findIndex((line, at) => at > start && !line.startsWith(INDENT));
  return lines.slice(start, end < 0 ? undefined : end).map((line) => line.slice(INDENT.length));
}

function screenLines(text: string): readonly string[] {
  const lines = [...text.split("\n"), ""];
  const start = lines.findIndex((line) => /^(Problem|Next) {2}/.test(line));
  if (start < 0) return [];
  const end = lines.findIndex((line, at) => at > start && !isSectionLine(line));
  return lines.slice(Math.max(0, start - 2), lines[end + 1]?.startsWith("If ") ? end + 2 : end);
}

export function screenOf(text: string): Screen {
  const lines = screenLines(text);
  const next = section(lines, "Next");
  const isCommand = (line: string): boolean => line.startsWith("quorate ");
  const firstCommand = next.findIndex(isCommand);
  return {
    lines,
    problems: section(lines, "Problem"),
    instruction: next.slice(0, firstCommand < 0 ? undefined : firstCommand).join(" "),
    commands: next.filter(isCommand),
  };
}

/** The words of a text without punctuation and rule numbers. Durations and log positions are left out, because each command takes time. */
export const wordsOf = (text: string): string =>
  text.toLowerCase().replaceAll(/\(s\d+\)|point \d+|\b[\d.]+ ?(ms|s|min|h)\b/g, "").replaceAll(
    /[^\w-]+/g,
    " ",
  ).trim();

/** `audit` wraps its text, so its first problem may take several lines. */
export function beginsWithProblem({ problems }: Screen, expected: string): boolean {
  if (problems.length === 0) return expected === "";
  return problems.some((_, last) => wordsOf(problems.slice(0, last + 1).join(" ")) === wordsOf(expected));
}

/** What the operator has to do by hand, without the phrases that only lead to the commands. */
export const manualWorkOf = ({ instruction }: Screen): string =>
  wordsOf(
    instruction.replace(/(Then run|Run|To write the config first, run):$/, "").replaceAll(" --from n1`", "`"),
  );

/** Without a config, `init` comes first, and `audit --from` takes the place of `status`. That is the same action. */
export const commandsWithConfig = ({ commands }: Screen): readonly string[] =>
  commands.filter((command) => !command.startsWith("quorate init "))
    .map((command) => command.startsWith("quorate audit --from ") ? "quorate status store" : command);

/** The size of the screen in a terminal of 100 columns. */
export const sizeOf = ({ lines }: Screen): { readonly lines: number; readonly words: number } => ({
  lines: lines.reduce((sum, line) => sum + Math.max(1, Math.ceil(line.length / 100)), 0),
  words: lines.join(" ").trim().split(/\s+/).length,
});
