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

/**
 * Whether a backup is dated in the future, because a clock is or was wrong. Such a backup never counts as the newest,
 * and is never deleted.
 */
export const isFuture = (ms: number, nowMs: number): boolean => ms > nowMs + SKEW_MS;

/** Sorts backups, and omits those that are dated in the future. */
export const newestFirst = (backups: readonly Manifest[], nowMs: number): readonly Manifest[] =>
  backups.filter(({ name }) => !isFuture(takenMs(name), nowMs)).toSorted((a, b) =>
    takenMs(b.name) - takenMs(a.name)
  );

/**
 * The scheduled backups that are no longer needed once `current` is stored.
 *
 * Only days and weeks that have a backup are counted, so neither an outage nor a clock jump expires anything. Backups
 * from before the cluster was replaced, rebuilt or emptied are kept, and so are those of its original or its copies.
 * A default backup replaces only default backups.
 */
export function expired(
  backups: readonly Manifest[],
  current: Manifest,
  nowMs: number,
  { last, daily, weekly }: Retention = RETENTION_DEFAULTS,
): readonly Manifest[] {
  const older = newestFirst(backups, nowMs).filter(({ name, copyName }) =>
    copyName === current.copyName && takenMs(name) < takenMs(current.name)
  );
  const { continued, isRebuilt } = historyOf(current, older);
  const candidates = [current, ...continued].filter((backup) =>
    !isManual(backup.name) && !isEmptied(current, backup)
  );
  const day = ({ name }: Manifest): number => Math.floor(takenMs(name) / DAY_MS);
  // Weeks start on Monday, and day 0 was a Thursday.
  const week = (backup: Manifest): number => Math.floor((day(backup) + 3) / 7);
  const newestOf = (period: typeof day, count: number) =>
    [...Map.groupBy(candidates, period).values()].slice(0, count).map(([first]) => first);
  const kept = new Set([
    ...candidates.slice(0, last),
    ...newestOf(day, daily),
    ...newestOf(week, weekly),
    candidates.find((backup) => backup.verified),
    isRebuilt ? continued.at(-1) : undefined,
  ]);
  return candidates.filter((backup) => !kept.has(backup) && backup !== current)
    .filter(({ isDefault }) => isDefault || !current.isDefault);
}
