/**
 * Runs many services at once, a few at a time, so that none delays another.
 *
 * @module
 */
import type { Clock } from "../engine/outside.ts";

/**
 * Work that takes longer no longer counts towards the limit. It is waiting for a node or a member, costs this host almost
 * nothing, and must not delay the other services.
 */
const SLOW_MS = 60_000;

/** Runs `work` on all items, `atATime` at a time, not counting the slow ones. An exception in one does not stop the others. */
export async function sideBySide<T, R>(
  items: readonly T[],
  atATime: number,
  clock: Clock,
  work: (item: T) => Promise<R>,
): Promise<readonly PromiseSettledResult<R>[]> {
  const results: Promise<R>[] = [];
  let next = 0;
  const slot = async (): Promise<void> => {
    for (let at = next++; at < items.length; at = next++) {
      const one = work(items[at] as T);
      results[at] = one;
      const enough = new AbortController();
      await Promise.race([one.catch(() => {}), clock.sleep(SLOW_MS, enough.signal)]);
      enough.abort(null);
    }
  };
  await Promise.all(Array.from({ length: Math.min(atATime, items.length) }, slot));
  return await Promise.allSettled(results);
}

/**
 * A random order. If not all services can start at once, or several managers share them, a fixed order would always leave
 * the same ones for last.
 */
export function shuffled<T>(items: readonly T[], random: () => number = Math.random): readonly T[] {
  const left = [...items];
  return Array.from(items, () => left.splice(Math.floor(random() * left.length), 1)).flat();
}
