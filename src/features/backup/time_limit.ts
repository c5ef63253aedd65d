/**
 * Limits the wait for a destination that does not answer.
 *
 * @module
 */

/** The timeout of one operation on a share or an SSH host. */
export const OPERATION_MS = 300_000;
/**
 * The timeout for removing an unfinished copy. It can be short: such a copy is not listed, and a later run removes it.
 */
export const CLEAN_UP_MS = 10_000;

/** Rejects after `ms`, or when `stop` aborts. The work continues, because a call on a hung share cannot be cancelled. */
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
