/**
 * Reads YAML, and maps each key and value to its line and column.
 *
 * @module
 */
import { type Document, isMap, isScalar, isSeq, type Node } from "yaml";
import type { ConfigProblem, Said } from "./config.ts";
import { type LastEntries, lastEntriesOf } from "./last_entries.ts";
import { MAX_TOKENS, TOO_LARGE_HINT, withLineFeeds } from "./size_limit.ts";
import { pastedHint } from "./pasted_characters.ts";
import { firstMistake } from "./syntax_errors.ts";
import { exceedsTokens, parseYaml, Tree, Unreadable } from "./parse_yaml.ts";

/** A path of keys and list indices, from the top of the document. */
export type Place = readonly (string | number)[];
export type { Said };

/** A problem at a path of keys, before its line and column are known. */
export interface ConfigFinding {
  readonly severity?: ConfigProblem["severity"];
  readonly place: Place;
  /** What the error underlines. @default "value" */
  readonly on?: "key" | "value";
  readonly said: Said;
}

/** An error that marks the value at this place. `expected` says what would be right. */
export const badValue = (place: Place, message: string, expected?: string): ConfigFinding => (
  { place, said: { message, expected } }
);

/** The same, but it marks the key. */
export const badKey = (place: Place, message: string, expected?: string): ConfigFinding => (
  { place, on: "key", said: { message, expected } }
);

export interface Source {
  readonly value: unknown;
  readonly last: LastEntries;
  /** A problem at the value or the key of a place. If the file lacks that place, its nearest parent is marked. */
  problem(severity: ConfigProblem["severity"], place: Place, said: Said, on?: "value" | "key"): ConfigProblem;
  /** How a value is written, for messages: its own text, "a list", "a map", "nothing". */
  written(place: Place): string;
}

/** At most this many errors of one file are reported, and as many warnings. Each costs a search through the text. */
export const MAX_PROBLEMS = 100;

/** Converts the first {@linkcode MAX_PROBLEMS} findings to problems, and adds one problem that counts the rest. */
export function limited<T>(
  all: readonly T[],
  problem: (one: T) => ConfigProblem,
): readonly ConfigProblem[] {
  const shown = all.slice(0, MAX_PROBLEMS).map(problem);
  const [first] = shown;
  if (first === undefined || all.length === shown.length) return shown;
  const { severity, path } = first;
  const message = `only ${MAX_PROBLEMS} of ${all.length} ${severity}s are shown`;
  return [...shown, { severity, path, line: 0, column: 0, message }];
}

/** Parses YAML. `source` is missing after a syntax error. Some errors, such as a duplicate key, come with a source. */
export function readSource(
  written: string,
  path: string,
): { readonly source?: Source; readonly problems: readonly ConfigProblem[] } {
  const text = withLineFeeds(written);
  // The parser's own line counter misses lines after an error.
  const starts = [0];
  for (let at = text.indexOf("\n"); at >= 0; at = text.indexOf("\n", at + 1)) starts.push(at + 1);
  const mark = (severity: ConfigProblem["severity"], range: Range, said: Said): ConfigProblem => {
    const from = Math.min(range[0], text.length);
    const line = lineAt(starts, from);
    const newline = text.slice(from, range[1]).search(/\r?\n/);
    const length = newline < 0 ? range[1] - from : newline;
    const column = from - (starts[line] ?? 0) + 1;
    const endColumn = length > 0 ? column + length : undefined;
    return { severity, path, line: line + 1, column, endColumn, ...said };
  };
  const fail = (range: Range, said: Said) => ({ problems: [mark("error", range, said)] });

  if (exceedsTokens(text, MAX_TOKENS)) {
    return { problems: [{ severity: "error", path, line: 0, column: 0, ...TOO_LONG }] };
  }
  let doc: Document.Parsed;
  try {
    doc = parseYaml(text);
  } catch {
    return fail([0, 0], TOO_DEEP);
  }
  // Deep nesting exhausts the parser's stack. The parser then either throws, or reports this code.
  if (doc.errors.some((e) => e.code === "RESOURCE_EXHAUSTION")) return fail([0, 0], TOO_DEEP);
  if (doc.errors.length > 0) {
    const { range, said } = firstMistake(text, doc);
    return fail(range, said);
  }
  const tree = new Tree(doc);
  const problems = [
    ...limited(tree.duplicates, (key) => {
      const said = { message: `${text.slice(...rangeOf(key))} is given twice`, expected: "one of the two" };
      return mark("error", rangeOf(key), said);
    }),
    ...limited(doc.warnings, ({ pos, message }) => mark("error", pos, { message, hint: TAG })),
    ...limited(tree.lost, (alias) => mark("error", rangeOf(alias), noAnchor(alias.source))),
  ];
  if (tree.lost.length > 0) return { problems };

  let value: unknown;
  try {
    value = tree.value();
  } catch (error) {
    if (error instanceof RangeError) return fail([0, 0], TOO_DEEP);
    if (!(error instanceof Unreadable)) throw error;
    return fail(error.node ? rangeOf(error.node) : [0, 0], error.why === "merge" ? BAD_MERGE : TOO_MANY);
  }

  return {
    problems,
    source: {
      value,
      last: lastEntriesOf(doc, text),
      problem(severity, place, said, on = "value") {
        for (let above = place; above.length > 0; above = above.slice(0, -1)) {
          const found = tree.find(above);
          if (found === undefined) continue;
          const whole = on === "value" && above === place && found.value !== undefined;
          const node = whole && !cannotBeUnderlined(found.value, text)
            ? found.value
            : found.key ?? found.value;
          if (node === undefined) continue;
          const pasted = isScalar(node) ? pastedHint(text.slice(...rangeOf(node))) : undefined;
          const hint = said.hint ?? (tree.isSplitAtComma(above) ? COMMA : pasted);
          return mark(severity, rangeOf(node), { ...said, hint });
        }
        return mark(severity, [0, 0], said);
      },
      written(place) {
        const node = tree.resolve(tree.find(place)?.value);
        if (isMap(node)) return node.items.length === 0 ? "an empty map" : "a map";
        if (isSeq(node)) return node.items.length === 0 ? "an empty list" : "a list";
        if (node === undefined || isScalar(node) && node.value === null) return "nothing";
        const own = text.slice(...rangeOf(node)).slice(0, 400).replaceAll(/\s+/g, " ");
        return own.length > 40 ? `${own.slice(0, 39)}…` : own;
      },
    },
  };
}

type Range = readonly [number, number];

/** The index of the last line that starts at or before an offset. */
function lineAt(starts: readonly number[], offset: number): number {
  let [low, high] = [0, starts.length];
  while (high - low > 1) {
    const middle = (low + high) >> 1;
    if ((starts[middle] ?? 0) <= offset) low = middle;
    else high = middle;
  }
  return low;
}

const rangeOf = (node: Node): Range => [node.range?.[0] ?? 0, node.range?.[1] ?? 0];
/** An empty value and a block of several lines cannot be underlined, so their key is marked instead. */
const cannotBeUnderlined = (node: Node | undefined, text: string): boolean =>
  node === undefined || isScalar(node) && node.range?.[0] === node.range?.[1] ||
  (isMap(node) || isSeq(node)) && text.slice(...rangeOf(node)).trimEnd().includes("\n");

const BAD_MERGE: Said = {
  message: "<< cannot merge this",
  expected: "an alias of a map, or a list of such aliases",
};
const TOO_MANY: Said = {
  message: "the aliases of this file are circular or expand too far",
  expected: "fewer aliases of aliases",
};
const TOO_LONG: Said = {
  message:
    `the file has more than the limit of ${MAX_TOKENS} YAML tokens (words, punctuation, spaces and line breaks)`,
  hint: TOO_LARGE_HINT,
};
const TOO_DEEP: Said = { message: "the file cannot be read: it is nested too deeply" };
const noAnchor = (name: string): Said => ({
  message: `no anchor &${name} before this alias`,
  hint: "text that starts with * must be in quotes",
});

const COMMA = "inside { }, a comma ends a value: put the whole value in quotes";
const TAG = "text that starts with ! must be in quotes";
