/**
 * Orders backups by age, and chooses those that are deleted.
 *
 * @module
 */
import { type Retention, RETENTION_DEFAULTS } from "../../model/maintenance.ts";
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
 * an outage nor a clock that jumps ahead expires anything. Those of another cluster stay: an empty new cluster must not replace them.
 */
export function expired(
  all: readonly Manifest[],
  current: Manifest,
  nowMs: number,
  { last, daily, weekly }: Retention = RETENTION_DEFAULTS,
): readonly Manifest[] {
  const own = newestFirst(all, nowMs).filter((one) =>
    !isManual(one.name) && one.clusterId === current.clusterId
  );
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
  ]);
  return own.filter((one) => !kept.has(one) && one.name !== current.name);
}
