/**
 * Decides whether the disturbances of a service are too many. Pure.
 *
 * @module
 */
import {
  type Disturbance,
  type Stability,
  TOO_MANY_ELECTIONS,
  TOO_MANY_EXITS,
  WINDOW_MS,
} from "../../model/facts/stability.ts";

/** The maximum number of stored disturbances, which limits the record of a service that stays unstable. */
const MOST_KEPT = 100;

/**
 * Decides whether the service is stable. An unstable service stays unstable until a whole window has passed without a
 * disturbance. Otherwise a rate near the limit would send one alert after another.
 */
export function stabilityOf(
  earlier: readonly Disturbance[],
  added: readonly Disturbance[],
  checkedMs: number,
): Stability {
  const all = [...earlier, ...added].sort((one, other) => one.atMs - other.atMs).slice(-MOST_KEPT);
  const beforeCalm = all.findLastIndex(({ atMs }, index) =>
    (all[index + 1]?.atMs ?? checkedMs) - atMs >= WINDOW_MS
  );
  const series = all.slice(beforeCalm + 1);
  if (!series.some((last) => reachesLimit(series, last))) {
    return { checkedMs, added, recent: series.filter(({ atMs }) => checkedMs - atMs < WINDOW_MS) };
  }
  const sinceMs = Math.min(...series.map((one) => one.sinceMs));
  const untilMs = Math.max(...series.map((one) => one.atMs)) + WINDOW_MS;
  return { checkedMs, added, recent: series, unstable: { sinceMs, untilMs } };
}

/** Whether the window that ends with the disturbance `last` has too many disturbances of the same kind. */
function reachesLimit(series: readonly Disturbance[], last: Disturbance): boolean {
  const total = series.filter(({ kind, node, atMs }) =>
    kind === last.kind && node === last.node && atMs <= last.atMs
  )
    .reduce((sum, one) => sum + countSince(one, last.atMs - WINDOW_MS), 0);
  return total >= (last.kind === "election" ? TOO_MANY_ELECTIONS : TOO_MANY_EXITS);
}

/**
 * How many of these disturbances happened after `fromMs`. Without exact times they count as evenly spread, so the
 * elections of a week without checks do not add up to an alert.
 */
function countSince({ count, sinceMs, atMs }: Disturbance, fromMs: number): number {
  if (sinceMs >= fromMs) return count;
  return atMs <= fromMs ? 0 : count * (atMs - fromMs) / (atMs - sinceMs);
}
