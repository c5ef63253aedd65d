/**
 * Limits the wait for a destination that does not answer.
 *
 * @module
 */
import pTimeout from "p-timeout";

/** The timeout of one operation on a share or an SSH host. */
export const OPERATION_MS = 300_000;
/**
 * The timeout for removing an unfinished copy. It can be short: such a copy is not listed, and a later run removes it.
 */
export const CLEAN_UP_MS = 10_000;

/** Rejects after `ms`, or when `stop` aborts. The work continues, because a call on a hung share cannot be cancelled. */
export const limited = <T>(work: Promise<T>, ms: number, stop?: AbortSignal): Promise<T> =>
  pTimeout(work, { milliseconds: ms, message: `no answer in ${ms / 1000} s`, ...stop && { signal: stop } })
    .catch((error) => Promise.reject(stop?.aborted ? new Error("stopped") : error));
