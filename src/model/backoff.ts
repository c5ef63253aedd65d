/**
 * The delay before failed work is tried again.
 *
 * @module
 */

/** 0, 10 s, 20 s, 40 s … at most 10 minutes between tries of the same change. */
export const backoffMs = (tries: number): number =>
  tries === 0 ? 0 : Math.min(10_000 * 2 ** (tries - 1), 600_000);
