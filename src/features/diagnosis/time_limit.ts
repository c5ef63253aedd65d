/**
 * How long a diagnosis may take.
 *
 * @module
 */

/** For `status` and the end of a run. */
export const LIMIT_MS = 10_000;
/** For `explain`, which has nothing else to show. An overloaded host needs that long. */
export const EXPLAIN_LIMIT_MS = 20_000;

/** The interval over which rates are compared. It lies within both limits. */
export const RATE_SECONDS = 5;

/** The result of `work`, or undefined after the limit or a stop. */
export async function inTime<T>(
  work: Promise<T>,
  limitMs: number,
  stop?: AbortSignal,
): Promise<T | undefined> {
  const { promise, resolve } = Promise.withResolvers<undefined>();
  const giveUp = () => resolve(undefined);
  const timer = setTimeout(giveUp, limitMs);
  stop?.addEventListener("abort", giveUp);
  try {
    return await Promise.race([work, promise]);
  } finally {
    clearTimeout(timer);
    stop?.removeEventListener("abort", giveUp);
  }
}
