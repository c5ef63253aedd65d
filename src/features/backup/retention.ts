/**
 * Orders backups by age, and chooses those that are deleted. The management node and each target use the same rules.
 *
 * A backup is deleted only if a later backup of the same history is stored at the same place. So the backups from before
 * a recovery, a rebuild or a visible rollback stay, and so do those of the cluster's original or its copies. "Later" is
 * the order in which they were taken, because a clock may be set back. A target that was down has not seen all of the
 * history, so the backups on the management node count as evidence for it. What that evidence shows is marked
 * in the target's manifests, so that it outlasts the management node.
 *
 * @module
 */
import { type Retention, RETENTION_DEFAULTS } from "../../model/policy/backup_policy.ts";
import { historyOf, isEmptied } from "./rebuilt_cluster.ts";
import { isManual, lastTakenFirst, type Manifest, orderOf, takenMs } from "./manifest.ts";
import { beforeMassDeletions } from "./mass_deletions.ts";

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

/** The backups at one place, and those that are known from another. */
interface Place {
  readonly stored: readonly Manifest[];
  readonly elsewhere?: readonly Manifest[];
}

/** The backups of a place and those from elsewhere, each name once, and the last taken first. */
function evidenceOf({ stored, elsewhere = [] }: Place): readonly Manifest[] {
  const names = new Set(stored.map(({ name }) => name));
  const missing = elsewhere.filter(({ name }) => !names.has(name));
  // A mark from elsewhere counts for the stored backup too, because the backup that showed the loss may be gone.
  const marked = new Set(elsewhere.filter((one) => one.isBeforeMassDeletion).map(({ name }) => name));
  const own = stored.map((one) => marked.has(one.name) ? { ...one, isBeforeMassDeletion: true } : one);
  return lastTakenFirst([...own, ...missing]);
}

const isStoredIn = ({ stored }: Place): (backup: Manifest) => boolean => {
  const names = new Set(stored.map(({ name }) => name));
  return ({ name }) => names.has(name);
};

interface History {
  /** A backup and those that it continues, the last taken first. */
  readonly history: readonly Manifest[];
  /** The backups with the same cluster id from before that history began, the last taken first. */
  readonly former: readonly Manifest[];
}

function historyUpTo(current: Manifest, evidence: readonly Manifest[]): History {
  const older = evidence.filter((backup) =>
    backup.clusterId === current.clusterId && backup.copyName === current.copyName &&
    orderOf(backup) < orderOf(current)
  );
  const markedEnd = older.findIndex(({ isLastOfHistory }) => isLastOfHistory);
  const { continued } = historyOf(current, markedEnd < 0 ? older : older.slice(0, markedEnd));
  return { history: [current, ...continued], former: older.slice(continued.length) };
}

/** The names of a place's backups that are kept because of a mass deletion, in all its histories. */
export function keptForMassDeletions(place: Place): ReadonlySet<string> {
  const names = new Set<string>();
  const evidence = evidenceOf(place);
  const seen = new Set<Manifest>();
  for (const newest of evidence) {
    if (seen.has(newest)) continue;
    const { history } = historyUpTo(newest, evidence);
    for (const backup of history) seen.add(backup);
    for (const { name } of beforeMassDeletions(history, isStoredIn(place)).kept) names.add(name);
  }
  return names;
}

export interface BackupExpiry {
  /** The manifests that get a mark. They must be stored before anything is deleted. */
  readonly marked: readonly Manifest[];
  /** The scheduled backups that are no longer needed, the oldest first. */
  readonly expired: readonly Manifest[];
}

/**
 * What changes at a place once `current` is stored there.
 *
 * Only days and weeks that have a backup are counted, so neither an outage nor a clock jump expires anything. A default
 * backup replaces only default backups.
 */
export function expiryAt(
  place: Place,
  current: Manifest,
  nowMs: number,
  { last, daily, weekly }: Retention = RETENTION_DEFAULTS,
): BackupExpiry {
  const { history, former } = historyUpTo(current, evidenceOf(place));
  const isStored = isStoredIn(place);
  const stored = history.filter(isStored);
  const beforeLosses = beforeMassDeletions(history, isStored);
  // While the cluster is nearly empty, its backups replace none of the full ones.
  const candidates = stored.filter((backup) =>
    !isManual(backup.name) && !isFuture(takenMs(backup.name), nowMs) && !isEmptied(current, backup)
  );
  const day = ({ name }: Manifest): number => Math.floor(takenMs(name) / DAY_MS);
  // Weeks start on Monday, and day 0 was a Thursday.
  const week = (backup: Manifest): number => Math.floor((day(backup) + 3) / 7);
  const newestOf = (period: typeof day, count: number) =>
    [...Map.groupBy(candidates, period).values()].slice(0, count).map(([first]) => first);
  const kept = new Set([
    current,
    ...candidates.slice(0, last),
    ...newestOf(day, daily),
    ...newestOf(week, weekly),
    candidates.find((backup) => backup.verified),
    // The first backup after a rebuild or a rollback may be the only one that shows it to `restore`.
    former.length > 0 ? stored.at(-1) : undefined,
    ...beforeLosses.kept,
  ]);
  return {
    marked: [
      ...withMark(place, "isBeforeMassDeletion", beforeLosses.last),
      ...withMark(place, "isLastOfHistory", former.filter(isStored).slice(0, 1)),
    ],
    expired: candidates.filter((backup) => !kept.has(backup) && (backup.isDefault || !current.isDefault))
      .toReversed(),
  };
}

/** The stored manifests of these backups with the mark added, except those that have it already. */
const withMark = (
  { stored }: Place,
  mark: "isBeforeMassDeletion" | "isLastOfHistory",
  backups: readonly Manifest[],
): readonly Manifest[] =>
  stored.filter((manifest) => !manifest[mark] && backups.some(({ name }) => name === manifest.name))
    .map((manifest) => ({ ...manifest, [mark]: true }));
