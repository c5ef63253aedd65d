/**
 * Renders a config error with the lines that it refers to.
 *
 * @module
 */
import { styleText } from "node:util";
import type { ConfigProblem } from "./config.ts";
import { withLineFeeds } from "./size_limit.ts";
import { withoutSecrets } from "./secrets.ts";

/** A longer line is cut to the text around the marked part. */
const WIDTH = 100;

/** A message that quotes a longer key or value is cut. */
const LONGEST = 4_000;

interface Options {
  readonly colour: boolean;
}

/** Renders a problem with the lines that it is about; `text` is the config's. */
export const renderProblem = (problem: ConfigProblem, text: string, options: Options): string =>
  renderProblems([problem], text, options);

/** The same for several problems of one config, one below the other. */
export function renderProblems(problems: readonly ConfigProblem[], text: string, options: Options): string {
  // The config may contain secret URLs. Playbooks and plugins are shown as they are.
  const lines = problems.length === 0 ? [] : linesOf(withoutSecrets(withLineFeeds(text)));
  return problems.map((one) => render(one, one.text === undefined ? lines : linesOf(one.text), options)).join(
    "\n",
  );
}

const linesOf = (text: string): readonly string[] => text.split(/\r?\n/);

function render(problem: ConfigProblem, lines: readonly string[], options: Options): string {
  const paint = (style: Parameters<typeof styleText>[0], words: string) =>
    options.colour ? styleText(style, words, { validateStream: false }) : words;
  const tone = problem.severity === "error" ? "red" : "yellow";
  const { path, line, column } = problem;
  const at = line === 0 ? path : `${path}:${line}:${column}`;
  const said = [
    ["expected", problem.expected],
    ["did you mean", problem.didYouMean === undefined ? undefined : `${problem.didYouMean}?`],
    ["hint", problem.hint],
  ].flatMap(([what, words]) =>
    words === undefined ? [] : [`  ${paint("cyan", `${what}:`)} ${printable(words)}`]
  );
  return [
    `${paint("bold", at)}: ${paint(tone, problem.severity)}: ${printable(problem.message)}`,
    ...frame(problem, lines, (words) => paint(tone, words), (words) => paint("dim", words)),
    ...said,
  ].join("\n");
}

function frame(
  { line, column, endColumn }: ConfigProblem,
  lines: readonly string[],
  strong: (words: string) => string,
  faint: (words: string) => string,
): readonly string[] {
  const marked = lines[line - 1];
  if (marked === undefined) return [];
  const gutter = String(line).length;
  const row = (label: string, words: string) =>
    `  ${faint(`${label.padStart(gutter)} |`)} ${words}`.trimEnd();
  const cut = Math.max(0, Math.min(column - 20, marked.length - WIDTH));
  const show = (words: string) => printable(words.slice(cut, cut + WIDTH));
  const before = lines[line - 2];
  const length = Math.min(Math.max(1, (endColumn ?? column + 1) - column), WIDTH - (column - 1 - cut));
  return [
    ...(before === undefined || before.trim() === "" ? [] : [row(String(line - 1), show(before))]),
    row(String(line), show(marked)),
    row("", " ".repeat(column - 1 - cut) + strong("^".repeat(Math.max(1, length)))),
  ];
}

/** Replaces control characters, which the terminal would execute. A tab becomes one space, so that the caret stays aligned. */
const printable = (words: string): string =>
  // deno-lint-ignore no-control-regex -- these are what must not get through
  words.slice(0, LONGEST).replaceAll("\t", " ").replaceAll(/[\x00-\x1f\x7f-\x9f]/g, "·");
