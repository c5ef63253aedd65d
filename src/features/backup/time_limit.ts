/**
 * Limits the wait for a destination that does not answer.
 *
 * @module
 */

/** For one operation on a share or an SSH host. */
export const OPERATION_MS = 300_000;
/** For the removal of an unfinished copy. That copy is not listed, and a later run removes it otherwise. */
export const CLEAN_UP_MS = 10_000;

/** Rejects after `ms`, or at `stop`. The work itself is not cancelled: a call on a hanging share cannot be. */
export async function limited<T>(work: Promise<T>, ms: number, stop?: AbortSignal): Promise<T> {
  const { promise, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(() => reject(new Error(`no answer in ${ms / 1000} s`)), ms);
  const stopped = (): void => reject(new Error("stopped"));
  stop?.addEventListener("abort", stopped);
  if (stop?.aborted) stopped();
  try {
    return await Promise.race([promise, work]);
  } finally {
    clearTimeout(timer);
    stop?.removeEventListener("abort", stopped);
  }
}
