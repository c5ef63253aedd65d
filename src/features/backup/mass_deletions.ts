/**
 * Finds the backups from before a mass deletion, which is the loss of more than nine tenths of the keys.
 *
 * Only a later backup shows such a loss, and that backup expires while the keys regrow. So the earlier backup gets a
 * mark in its own manifest, before anything is deleted beside it. The mark needs no other file, so it also holds at a
 * target whose management node is lost. A backup without the mark, as from an earlier release, is recognized by its
 * number of keys.
 *
 * @module
 */
import type { Manifest } from "./manifest.ts";
import { isEmptied } from "./rebuilt_cluster.ts";

/**
 * Of one history's mass deletions, the oldest, the largest and this many of the newest keep their backups. Without a limit, a
 * workload that empties its store every day would fill the disk.
 */
const NEWEST_KEPT = 10;

interface BeforeMassDeletions {
  /** The last backup from before each mass deletion. Its manifest needs the mark. */
  readonly last: readonly Manifest[];
  /** These backups, and the earlier ones that are kept with them. */
  readonly kept: ReadonlySet<Manifest>;
}

/**
 * The backups of one place that are kept because of a mass deletion. `history` has the backups of one history, the
 * newest first. It may include some from another place, because a target can miss the backup that shows the loss.
 */
export function beforeMassDeletions(
  history: readonly Manifest[],
  isStored: (backup: Manifest) => boolean,
): BeforeMassDeletions {
  const periods = periodsBeforeLosses(history).map((period) => period.filter(isStored))
    .filter((period) => period.length > 0);
  const byAge = periods.filter((_, index) => index < NEWEST_KEPT || index === periods.length - 1);
  // In an emptied store, a lock that comes and goes is a mass deletion too. It must not displace the real one.
  const [largest] = [...byAge, ...periods].toSorted((first, second) =>
    keysBefore(second) - keysBefore(first)
  );
  const chosen = periods.filter((period) => byAge.includes(period) || period === largest);
  return { last: chosen.flatMap(([last]) => last ?? []), kept: new Set(chosen.flatMap(declineIn)) };
}

const keysBefore = ([last]: readonly Manifest[]): number => last?.entries ?? 0;

/** For each mass deletion, the backups since the one before it. Both levels have the newest first. */
function periodsBeforeLosses(history: readonly Manifest[]): readonly (readonly Manifest[])[] {
  const periods: (readonly Manifest[])[] = [];
  const sinceLoss: Manifest[] = [];
  for (const backup of history.toReversed()) {
    // Compare with the whole period, because a slow deletion shows no large drop between two neighbours.
    const lastFull = sinceLoss.findIndex((earlier) => isEmptied(backup, earlier));
    if (lastFull >= 0) periods.unshift(sinceLoss.splice(lastFull));
    sinceLoss.unshift(backup);
    if (backup.isBeforeMassDeletion) periods.unshift(sinceLoss.splice(0));
  }
  return periods;
}

/**
 * The last backup of a period may have been taken while the deletion was running. So as long as a backup has lost more
 * than a tenth of the keys, the one before it is kept too.
 */
function declineIn(period: readonly Manifest[]): readonly Manifest[] {
  const first = period.findIndex(({ entries = Infinity }, index) =>
    entries * 10 >= (period[index + 1]?.entries ?? 0) * 9
  );
  return period.slice(0, first + 1);
}
