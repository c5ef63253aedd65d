/**
 * The delay before failed work is tried again.
 *
 * @module
 */

/** The delay before the next try of a failed change: 0, 10 s, 20 s, 40 s and so on, up to 10 minutes. */
export const backoffMs = (tries: number): number =>
  tries === 0 ? 0 : Math.min(10_000 * 2 ** (tries - 1), 600_000);
