/**
 * Keeps repairing the services during long work, because the timer starts no second run while this process is running.
 *
 * @module
 */
import { clock } from "./compose.ts";

const REPAIR_EVERY_MS = 15_000;

/** Returns the result of the work, once the last repair has ended too. */
export async function whileRepairing<T>(
  work: Promise<T>,
  repair: () => Promise<unknown>,
  stop: AbortSignal,
): Promise<T> {
  const ended = new AbortController();
  const keepRepairing = async (): Promise<void> => {
    for (;;) {
      await clock.sleep(REPAIR_EVERY_MS, ended.signal);
      if (ended.signal.aborted || stop.aborted) return;
      await repair();
    }
  };
  const [result, repairs] = await Promise.allSettled([work.finally(() => ended.abort()), keepRepairing()]);
  if (result.status === "rejected") throw result.reason;
  if (repairs.status === "rejected") throw repairs.reason;
  return result.value;
}
