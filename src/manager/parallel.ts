/**
 * Runs services in parallel with a concurrency limit, so that a slow service does not delay the others.
 *
 * @module
 */
import pLimit from "p-limit";
import type { Clock } from "../engine/outside.ts";

/**
 * After this time, work stops counting towards the limit. It is then waiting for a node or a member, which costs this
 * host almost nothing.
 */
const SLOW_MS = 60_000;

/**
 * Runs `work` on all items, at most `atATime` at once, not counting slow items. An exception in one item does not stop
 * the others.
 */
export async function sideBySide<T, R>(
  items: readonly T[],
  atATime: number,
  clock: Clock,
  work: (item: T) => Promise<R>,
): Promise<readonly PromiseSettledResult<R>[]> {
  const results: Promise<R>[] = [];
  await pLimit(Math.max(atATime, 1)).map(items, async (item, index) => {
    const result = results[index] = work(item);
    const timer = new AbortController();
    await Promise.race([result.catch(() => {}), clock.sleep(SLOW_MS, timer.signal)]);
    timer.abort(null);
  });
  return await Promise.allSettled(results);
}

/**
 * A random order. If not all services can start at once, or several managers share them, a fixed order would always leave
 * the same ones for last.
 */
export function shuffled<T>(items: readonly T[], random: () => number = Math.random): readonly T[] {
  const remaining = [...items];
  return Array.from(items, () => remaining.splice(Math.floor(random() * remaining.length), 1)).flat();
}
