/**
 * Decides whether a backup or a copy is due, and what is overdue or has failed.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { backoffMs } from "../../model/runs/backoff.ts";
import { type BackupStatus, type CopyTarget, undecidedTargets } from "../../model/policy/backup_policy.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { type Manifest, takenMs } from "./manifest.ts";
import { type BackupProgress, type Backups, localBackups, readRecord, writableTargets } from "./records.ts";
import { newestFirst } from "./retention.ts";

interface Schedule extends BackupStatus {
  readonly newest: Manifest | undefined;
  readonly isDue: boolean;
  /** The targets that lack the newest backup, and may be tried now. */
  readonly dueCopies: readonly CopyTarget[];
  /** The targets to which a new backup may be copied now. */
  readonly openTargets: readonly CopyTarget[];
}

/** A backup counts as overdue when it is late by a quarter of its interval, or by this time if that is longer. */
const GRACE_MS = 900_000;

/**
 * A backup is due this much before its interval ends, but at most a tenth of the interval. It is taken some seconds
 * after its run began, so a timer with the same interval would otherwise skip every second backup.
 */
const EARLY_MS = 60_000;

/** After this many failures, a default backup is tried once an hour, because each try reads all of a member's data. */
const QUICK_TRIES = 6;
const HOUR_MS = 3_600_000;

/** A problem for each target that gets no copy until the config has `encryptTo`. */
export const undecidedCopies = ({ policy, isHeld }: Backups): readonly Refusal[] =>
  (isHeld ? [] : undecidedTargets(policy)).map(({ url }) => ({
    rule: "state",
    evidence: `nothing is copied to ${url}, because policy.backup.encryptTo is missing. ` +
      "An unencrypted copy shows all data to anyone who can read it there",
    unblock: advise(
      {
        add: [
          "`encryptTo: [age1…]` with a public key from age-keygen, or `encryptTo: none`,",
          "policy.backup",
        ],
      },
    ),
    reason: { kind: "backupMissing", target: url },
    preconditions: [{ kind: "configured", key: "policy.backup.encryptTo" }],
  }));

/** Reads the schedule from the files. If backups are turned off, nothing is due. */
export function scheduleOf(backups: Backups, nowMs: number): Schedule {
  const { service, isDefault, policy: { everyMs = Infinity } } = backups;
  const record = readRecord(backups);
  const all = newestFirst(localBackups(backups), nowMs);
  const [newest] = all;
  const verified = all.find((one) => one.verified);
  const timeOf = (name: string | undefined) => name === undefined ? undefined : takenMs(name);
  const newestMs = timeOf(newest?.name);
  const mayTry = ({ failure }: BackupProgress = {}): boolean => {
    if (everyMs === Infinity) return false;
    if (failure === undefined) return true;
    const wasClockSetBack = nowMs < failure.lastMs;
    const pauseMs = isDefault && failure.count > QUICK_TRIES ? HOUR_MS : backoffMs(failure.count);
    return wasClockSetBack || nowMs - failure.lastMs >= Math.min(pauseMs, everyMs);
  };
  const problem = (
    { sinceMs, failure }: BackupProgress,
    goodMs: number | undefined,
    target?: string,
  ): readonly Refusal[] => {
    const isOverdue = goodMs === undefined
      ? nowMs - (sinceMs ?? nowMs) > GRACE_MS
      : nowMs - goodMs > everyMs + Math.max(everyMs / 4, GRACE_MS);
    if (failure === undefined && !isOverdue) return [];
    const what = target === undefined ? "the backup" : `the copy to ${target}`;
    const last = goodMs === undefined
      ? "there is none yet"
      : `the newest is from ${new Date(goodMs).toISOString()}`;
    return [{
      rule: "state",
      evidence: failure === undefined
        ? `${what} is overdue; ${last}`
        : `${what} failed: ${failure.why}; ${last}`,
      unblock: advise({ note: `\`quorate backup ${service}\` tries now, and shows each step` }),
      reason: { kind: "backupMissing", target },
    }];
  };
  const copies = writableTargets(backups).map((target) => ({
    target,
    progress: record.copies[target.url] ?? {},
  }));
  // Default backups are not copied.
  const scheduled = isDefault ? [] : copies;
  const behind = scheduled.filter(({ progress }) => newest !== undefined && progress.name !== newest.name);
  const { failure, sinceMs = nowMs } = record.backup;
  // Default backups promise no age, since there may be no scheduler. Only a day of failures needs an operator.
  const isTolerated = isDefault && (failure === undefined || failure.lastMs - sinceMs < everyMs);
  return {
    newest,
    newestMs,
    verifiedMs: timeOf(verified?.name),
    ...isDefault && failure && { skipped: failure.why },
    copies: scheduled.map(({ target: { url }, progress }) => ({ url, takenMs: timeOf(progress.name) })),
    isDue: nowMs - (newestMs ?? -Infinity) >= everyMs - Math.min(everyMs / 10, EARLY_MS) &&
      mayTry(record.backup),
    dueCopies: behind.filter(({ progress }) => mayTry(progress)).map(({ target }) => target),
    openTargets: scheduled.filter(({ progress }) => mayTry(progress)).map(({ target }) => target),
    problems: everyMs === Infinity ? [] : [
      ...isTolerated ? [] : problem(record.backup, newestMs),
      ...undecidedCopies(backups),
      ...behind.flatMap(({ target, progress }) => problem(progress, timeOf(progress.name), target.url)),
    ],
  };
}
