/**
 * The entries with which a YAML document ends: its last key, the last key or item within that, and so on. A cut can only
 * shorten the maps, lists and texts on this path.
 *
 * @module
 */
import { crc32 } from "node:zlib";
import { type Document, isCollection, isNode, isPair, isScalar } from "yaml";

export interface LastEntries {
  /**
   * The keys of the document, then the keys or items of its last value, and so on down to the lines of the last text.
   * Each is a checksum, and a suffix that numbers equal checksums.
   */
  readonly levels: readonly (readonly string[])[];
  /** How many of the levels may have gone on. A closing bracket or quote shows that the deeper ones are whole. */
  readonly openLevels: number;
  /** The length of the last line of the last text. */
  readonly lastLength: number;
  /** The file ends with that text, so even a word or a number may be incomplete. */
  readonly isUnterminated: boolean;
}

/** It is too short to confirm a guessed secret. */
export const checksumOf = (text: string): number => crc32(text) & 0xffff;

export function lastEntriesOf(document: Document.Parsed, text: string): LastEntries {
  const rangeOf = (node: unknown) => (isNode(node) && node.range) || [0, 0] as const;
  const sourceOf = (node: unknown): string => text.slice(rangeOf(node)[0], rangeOf(node)[1]);
  // A value of several lines is named by the first one, which a cut leaves as it is.
  const nameOf = (node: unknown): string => {
    const [first = "", second] = linesOf(sourceOf(node));
    return isScalar(node) && second === undefined ? String(node.value) : first;
  };

  const levels: (readonly string[])[] = [];
  let closedAt: number | undefined;
  let node: unknown = document.contents;
  while (isCollection(node)) {
    if (node.flow) closedAt ??= levels.length;
    levels.push(numbered(node.items.map((item) => nameOf(isPair(item) ? item.key : item))));
    const last: unknown = node.items.at(-1);
    node = isPair(last) ? last.value : last;
  }
  const source = sourceOf(node);
  if (/^["']/.test(source)) closedAt ??= levels.length;
  const isUnterminated = closedAt === undefined && !source.endsWith("\n") &&
    !/[\n#]/.test(text.slice(rangeOf(node)[1]));
  // A text is folded only at a space, so a single word before a line break is whole.
  if (!isUnterminated && /^[^\s]+$/.test(source)) closedAt ??= levels.length;
  const lines = linesOf(source);
  levels.push(numbered(lines));
  return {
    levels,
    openLevels: closedAt ?? levels.length,
    lastLength: lines.at(-1)?.length ?? 0,
    isUnterminated,
  };
}

const linesOf = (text: string): readonly string[] =>
  text.split("\n").map((line) => line.trim()).filter((line) => line !== "");

function numbered(names: readonly string[]): readonly string[] {
  const counts = new Map<number, number>();
  return names.map(checksumOf).map((checksum) => {
    const count = (counts.get(checksum) ?? 0) + 1;
    counts.set(checksum, count);
    return `${checksum}.${count}`;
  });
}

/** Whether the document ends within the value of these keys. */
export const endsWithin = ({ levels }: LastEntries, keys: readonly string[]): boolean =>
  keys.every((key, depth) => levels[depth]?.at(-1)?.startsWith(`${checksumOf(key)}.`));

/**
 * Whether the last entry of the earlier document is gone, and nothing replaces it. Each new entry at the end replaces
 * one lost entry, and a value that is wholly new replaces the whole earlier one.
 */
export function hasLostLastEntry(earlier: LastEntries, present: LastEntries): boolean {
  const depth = present.levels.slice(0, present.openLevels)
    .findIndex((names, depth) => names.at(-1) !== earlier.levels[depth]?.at(-1));
  if (depth < 0) return false;
  const before = earlier.levels[depth] ?? [];
  const after = present.levels[depth] ?? [];
  const added = countNewAtEnd(after, before);
  // The beginning of a lost entry would look like a new one.
  const mayBePartial = added > 0 && present.isUnterminated && !earlier.isUnterminated;
  if (added === after.length && added > (mayBePartial ? 1 : 0)) return false;
  const isShortened = mayBePartial && present.lastLength < earlier.lastLength;
  return countNewAtEnd(before, after) > added - (isShortened ? 1 : 0);
}

/** How many names at the end of this list the other one lacks. */
function countNewAtEnd(names: readonly string[], other: readonly string[]): number {
  const known = new Set(other);
  return names.length - 1 - names.findLastIndex((name) => known.has(name));
}
