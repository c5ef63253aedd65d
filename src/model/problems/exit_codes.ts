/**
 * The exit code for each outcome of a run, and for several services together.
 *
 * @module
 */
import type { Outcome } from "../runs/event.ts";

export const exitCodeOf: Readonly<Record<Outcome, number>> = {
  steady: 0,
  converged: 0,
  yielded: 0,
  failed: 1,
  refused: 3,
  quorumLost: 4,
  unfinished: 5,
};
/** The overall exit code for several services. The order of precedence is 4, 3, 1, 5, 0. */
export const worstExit = (codes: readonly number[]): number =>
  [4, 3, 1, 5].find((c) => codes.includes(c)) ?? 0;
