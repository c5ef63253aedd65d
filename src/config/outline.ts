/**
 * Recognizes a config file that has lost its end since an earlier one was accepted. The earlier file is known only by its
 * outline, which has none of its values or comments, because any of them may be a secret.
 *
 * A cut leaves a beginning of the file that its writer meant, and that file is unknown, because it may have any other
 * edit. So only the ends of the two files are compared:
 *
 * 1. A beginning cannot have the last line of the whole file. So a last line `# end` shows that the file is whole, and
 *    the loss of that line shows a cut, at any byte and after any edit.
 * 2. If lines were appended after `# end`, a cut may leave it as the last line. It then shows nothing until it is moved.
 * 3. Without `# end`, a cut looks like the deletion of the last entries, and both need a confirmation. A cut is missed
 *    if it takes only what the edit has added, or if the edit has moved the former end up.
 *
 * @module
 */
import { END_LINE } from "../model/policy/cut_off_config.ts";
import type { Config } from "./config.ts";
import { checksumOf, endsWithin, hasLostLastEntry, type LastEntries } from "./last_entries.ts";
import { withLineFeeds } from "./size_limit.ts";
import { isMap } from "./unknown_keys.ts";

/** The keys of a map, or `LENGTH:CHECKSUM` of any other value. An outline of 0.9.0 has only the length, as a number. */
export type KeyTree = string | number | { readonly [key: string]: KeyTree };

type Line = readonly [length: number, checksum: number];

export interface ConfigOutline {
  readonly lines: readonly Line[];
  readonly endsWithNewline: boolean;
  /** The keys down to those of a service's `policy:` and `options:`, without `members:`. */
  readonly keys: KeyTree;
  /** Missing in an outline of 0.9.0. */
  readonly last?: LastEntries | undefined;
}

/** The depth of a key such as `services.db.policy.paused`. Deeper keys may be an operator's own words. */
const KEY_DEPTH = 4;

// The text of a draft still has its byte order mark. A formatter may indent `# end`.
const linesIn = (text: string): readonly string[] =>
  withLineFeeds(text).replace(/^\uFEFF/, "").trimEnd().split("\n")
    .map((line) => line.trim() === END_LINE ? END_LINE : line.trimEnd());

const lineOf = (line: string): Line => [line.length, checksumOf(line)];
const isSame = (one: Line, other: Line | undefined): boolean => one[0] === other?.[0] && one[1] === other[1];
const countOf = (line: Line, lines: readonly Line[]): number =>
  lines.filter((one) => isSame(line, one)).length;
const END = lineOf(END_LINE);

export function outlineOf(text: string, { written }: Pick<Config, "written">): ConfigOutline {
  return {
    lines: linesIn(text).map(lineOf),
    endsWithNewline: /[\r\n]/.test(text.slice(text.trimEnd().length)),
    keys: treeOf(written?.document, []),
    last: written?.last,
  };
}

function treeOf(value: unknown, path: readonly string[]): KeyTree {
  if (!isMap(value) || path.length === KEY_DEPTH) return lineOf(JSON.stringify(value ?? null)).join(":");
  const isService = path.length === 2 && path[0] === "services";
  return Object.fromEntries(
    Object.entries(value).filter(([key]) => !isService || key !== "members")
      .map(([key, inner]) => [key, treeOf(inner, [...path, key])]),
  );
}

/** A key whose value differs from the accepted one, such as `services.db.policy.paused`. */
export interface ChangedKey {
  readonly path: string;
  /** A value is cut if the file ends in it. Within a line, even a word or a number may be incomplete. */
  readonly how: "missing" | "cutAfterLine" | "cutWithinLine" | "edited";
}

export const isCut = ({ how }: ChangedKey): boolean => how === "cutAfterLine" || how === "cutWithinLine";

export function changedKeys(accepted: ConfigOutline, { keys, last }: ConfigOutline): readonly ChangedKey[] {
  const howAt = (path: readonly string[]): ChangedKey["how"] => {
    if (last === undefined || path.length >= last.openLevels || !endsWithin(last, path)) return "edited";
    return last.isUnterminated ? "cutWithinLine" : "cutAfterLine";
  };
  const changedIn = (
    before: KeyTree | undefined,
    after: KeyTree | undefined,
    path: readonly string[],
  ): readonly ChangedKey[] => {
    if (after === undefined) return [{ path: path.join("."), how: "missing" }];
    if (typeof after === "object") {
      const former = typeof before === "object" ? before : {};
      return Object.keys({ ...former, ...after }).flatMap((key) =>
        changedIn(ownValue(former, key), ownValue(after, key), [...path, key])
      );
    }
    const isKept = typeof before === "number" ? `${after}`.startsWith(`${before}:`) : before === after;
    return isKept ? [] : [{ path: path.join("."), how: howAt(path) }];
  };
  return changedIn(accepted.keys, keys, []);
}

/** A node or a service may have a name such as `toString`. */
const ownValue = (map: Readonly<Record<string, KeyTree>>, key: string): KeyTree | undefined =>
  Object.hasOwn(map, key) ? map[key] : undefined;

/**
 * What the file has lost of the accepted file's end. `appendedEntries` are those after a line `# end`, which is now the
 * last line. Undefined if nothing suggests a cut.
 */
export function lostEndOf(
  accepted: ConfigOutline,
  present: ConfigOutline,
  text: string,
): "endLine" | "lastEntries" | "appendedEntries" | undefined {
  const endLines = countOf(END, present.lines);
  const endsWithEndLine = isSame(END, present.lines.at(-1));
  if (!endsWithEndLine && endLines < countOf(END, accepted.lines)) return "endLine";
  const hasLostEntries = isBeginningOf(accepted, present) ||
    (accepted.last && present.last && hasLostLastEntry(accepted.last, present.last));
  if (!hasLostEntries || hasLastLineAsComment(accepted, present, text)) return undefined;
  if (!endsWithEndLine) return "lastEntries";
  return hasLostAllAfter(endLines, accepted, present) ? "appendedEntries" : undefined;
}

/** Whether the accepted file's last line is a comment that is still there, or has been commented out. */
function hasLastLineAsComment(accepted: ConfigOutline, present: ConfigOutline, text: string): boolean {
  const last = accepted.lines.at(-1) ?? END;
  const isLast = (line: string): boolean => isSame(last, lineOf(line));
  const lines = linesIn(text);
  const isKept = lines.some((line) => /^\s*#/.test(line) && isLast(line)) &&
    countOf(last, present.lines) >= countOf(last, accepted.lines);
  const [, indent, space, rest] = /^(\s*)#( ?)(.*)$/.exec(lines.at(-1) ?? "") ?? [];
  return isKept || (rest !== undefined && [`${indent}${rest}`, `${indent}${space}${rest}`].some(isLast));
}

/** Whether the accepted file had lines after its `nth` line `# end`, and none of them is left. */
function hasLostAllAfter(nth: number, accepted: ConfigOutline, present: ConfigOutline): boolean {
  const at = accepted.lines.flatMap((line, at) => isSame(END, line) ? [at] : [])[nth - 1];
  if (at === undefined) return false;
  const before = accepted.lines.slice(0, at + 1);
  return accepted.lines.slice(at + 1).filter(([length]) => length > 0)
    .every((line) => countOf(line, present.lines) <= countOf(line, before));
}

/** The lines show the cut of a file that has no other edit, also in an outline without `last`. */
function isBeginningOf(accepted: ConfigOutline, present: ConfigOutline): boolean {
  const last = present.lines.length - 1;
  // A cut within a line leaves no newline. That is no evidence where the accepted file had none either.
  const hasLostNewline = !present.endsWithNewline &&
    (accepted.endsWithNewline || last < accepted.lines.length - 1);
  return present.lines.every((line, at) =>
    isSame(line, accepted.lines[at]) ||
    (at === last && hasLostNewline && line[0] < (accepted.lines[at]?.[0] ?? 0))
  );
}
