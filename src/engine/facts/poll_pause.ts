/**
 * The pause between two checks of a wait. Checks load the very members that are waited for.
 *
 * @module
 */

const LONGEST_MS = 2_000;

/** At least `leastMs`, and later a fifth of the time waited: so a wait ends at most 20 % later than it could. */
export const pollPause = (waitedMs: number, leastMs: number): number =>
  Math.max(leastMs, Math.min(waitedMs / 5, LONGEST_MS));
