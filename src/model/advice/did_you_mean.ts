/**
 * Suggests the valid name for a misspelt one.
 *
 * @module
 */
// @ts-types="@types/damerau-levenshtein"
import editDistance from "damerau-levenshtein";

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
    const edits = editDistance(name.toLowerCase(), candidate.toLowerCase()).steps;
    if (edits > fewestEdits || edits > mostEdits) continue;
    // If two candidates are equally near (n1 and n2 for n9), suggest neither.
    found = edits < fewestEdits ? candidate : undefined;
    fewestEdits = edits;
  }
  return found;
}
