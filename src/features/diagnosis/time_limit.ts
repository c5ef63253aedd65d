/**
 * How long a diagnosis may take.
 *
 * @module
 */
import pTimeout from "p-timeout";

/** The time limit for `status`, and for the diagnosis at the end of a run. */
export const LIMIT_MS = 10_000;
/**
 * The time limit for `explain`. It is longer, because that command has nothing else to show, and an overloaded host
 * needs this long.
 */
export const EXPLAIN_LIMIT_MS = 20_000;

/** The interval over which rates are measured. It is shorter than both time limits. */
export const RATE_SECONDS = 5;

/** The result of `work`, or undefined if `limitMs` passes or `stop` aborts first. */
export const inTime = <T>(work: Promise<T>, limitMs: number, stop?: AbortSignal): Promise<T | undefined> =>
  pTimeout(work, { milliseconds: Math.max(limitMs, 1), message: false, ...stop && { signal: stop } })
    .catch((error) => stop?.aborted ? undefined : Promise.reject(error));
