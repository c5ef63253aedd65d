/**
 * Orders backups by age, and chooses those that are deleted.
 *
 * @module
 */
import { type Retention, RETENTION_DEFAULTS } from "../../model/backup_policy.ts";
import { historyOf, isEmptied } from "./rebuilt_cluster.ts";
import { isManual, type Manifest, takenMs } from "./manifest.ts";

export const DAY_MS = 86_400_000;
/** The clocks of two managers may differ by this much. */
const SKEW_MS = 300_000;

/** The clock was wrong when it was taken, or is wrong now. Such a backup never counts as the newest, and is never deleted. */
export const isFuture = (ms: number, nowMs: number): boolean => ms > nowMs + SKEW_MS;

/** Without those that are dated in the future. */
export const newestFirst = (all: readonly Manifest[], nowMs: number): readonly Manifest[] =>
  all.filter(({ name }) => !isFuture(takenMs(name), nowMs)).toSorted((a, b) =>
    takenMs(b.name) - takenMs(a.name)
  );

/**
 * The scheduled backups that are no longer needed once `current` is stored. Only days and weeks that have a backup count, so neither
 * an outage nor a clock that jumps ahead expires anything. Those of a cluster that was since replaced, rebuilt or emptied stay.
 */
export function expired(
  all: readonly Manifest[],
  current: Manifest,
  nowMs: number,
  { last, daily, weekly }: Retention = RETENTION_DEFAULTS,
): readonly Manifest[] {
  const older = newestFirst(all, nowMs).filter(({ name }) => takenMs(name) < takenMs(current.name));
  const { continued, isRebuilt } = historyOf(current, older);
  const own = [current, ...continued].filter((one) => !isManual(one.name) && !isEmptied(current, one));
  const day = ({ name }: Manifest): number => Math.floor(takenMs(name) / DAY_MS);
  // Weeks start on Monday, and day 0 was a Thursday.
  const week = (one: Manifest): number => Math.floor((day(one) + 3) / 7);
  const newestOf = (period: typeof day, count: number) =>
    [...Map.groupBy(own, period).values()].slice(0, count).map(([first]) => first);
  const kept = new Set([
    ...own.slice(0, last),
    ...newestOf(day, daily),
    ...newestOf(week, weekly),
    own.find((one) => one.verified),
    isRebuilt ? continued.at(-1) : undefined,
  ]);
  return own.filter((one) => !kept.has(one) && one !== current);
}
