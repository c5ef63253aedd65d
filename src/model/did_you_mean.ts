/**
 * Suggests the valid name for a misspelt one.
 *
 * @module
 */

/**
 * A limit above the length of any valid name. It bounds the cost of the edit distance, which is the product of the two
 * lengths.
 */
const LONGEST = 70;

/** The single nearest candidate within two edits, or within one for a short name. */
export function nearest(name: string, candidates: Iterable<string>): string | undefined {
  if (name.length > LONGEST) return undefined;
  const mostEdits = name.length < 6 ? 1 : 2;
  let fewestEdits = mostEdits + 1;
  let found: string | undefined;
  for (const candidate of candidates) {
    if (Math.abs(candidate.length - name.length) > mostEdits) continue;
    const edits = distance(name.toLowerCase(), candidate.toLowerCase());
    if (edits > fewestEdits || edits > mostEdits) continue;
    // If two candidates are equally near (n1 and n2 for n9), suggest neither.
    found = edits < fewestEdits ? candidate : undefined;
    fewestEdits = edits;
  }
  return found;
}

/** The edit distance of two words: insertions, deletions, replacements, and swaps of adjacent letters. */
export function distance(source: string, target: string): number {
  // Each cell is the distance between a prefix of `source` (its row) and a prefix of `target` (its column).
  let twoAbove: number[] = [];
  let above = Array.from({ length: target.length + 1 }, (_, column) => column);
  for (let row = 1; row <= source.length; row++) {
    const cells = [row];
    for (let column = 1; column <= target.length; column++) {
      const isEqual = source[row - 1] === target[column - 1];
      const isSwapped = row > 1 && column > 1 && source[row - 1] === target[column - 2] &&
        source[row - 2] === target[column - 1];
      const byDeletion = cell(above, column) + 1;
      const byInsertion = cell(cells, column - 1) + 1;
      const byReplacement = cell(above, column - 1) + (isEqual ? 0 : 1);
      const bySwap = isSwapped ? cell(twoAbove, column - 2) + 1 : Infinity;
      cells[column] = Math.min(byDeletion, byInsertion, byReplacement, bySwap);
    }
    twoAbove = above;
    above = cells;
  }
  return cell(above, target.length);
}

const cell = (cells: readonly number[], column: number): number => cells[column] ?? Infinity;
