/**
 * The pause between two checks while a step waits. It grows, because checks put load on the members that the step waits
 * for.
 *
 * @module
 */

const LONGEST_MS = 2_000;

/** A fifth of the time waited so far, but at least `leastMs`. So a wait ends at most 20 % later than it could. */
export const pollPause = (waitedMs: number, leastMs: number): number =>
  Math.max(leastMs, Math.min(waitedMs / 5, LONGEST_MS));
