/**
 * `policy.backup`, its default retention, and the state of the backups.
 *
 * @module
 */
import type { Refusal } from "../problems/refusal.ts";

/** `policy.backup`. */
export interface BackupPolicy {
  readonly dir?: string;
  /** How many of the snapshots that Quorate takes before a change are kept. */
  readonly keep: number;
  /** The interval of scheduled backups. Omitted if the config gives none. */
  readonly everyMs?: number;
  /** `every: false`: there are no default backups either. */
  readonly isUnscheduled?: true;
  /** If false, backups are not verified with a test restore. */
  readonly verify?: boolean;
  readonly retain?: Retention;
  readonly copyTo?: readonly CopyTarget[];
  /** The public keys (recipients of the `age` tool) for which backups are encrypted. */
  readonly encryptTo?: readonly string[];
  /** `encryptTo: none`: unencrypted copies may go to other hosts. */
  readonly allowsUnencrypted?: true;
}

/** Whether the config leaves the schedule to the default, which is one local backup a day. */
export function wantsDefaultBackups({ backup, allow, approved = [] }: {
  readonly backup: BackupPolicy | false;
  readonly allow?: readonly string[];
  readonly approved?: readonly string[];
}): boolean {
  // `--allow` adds its kinds to `allow`, and approves no backup.
  const onlyObserves = allow?.every((kind) => approved.includes(kind)) ?? false;
  return backup !== false && backup.everyMs === undefined && !backup.isUnscheduled && !onlyObserves;
}

/** The targets on other hosts that get no copy, because the config does not say whether copies are encrypted. */
export const undecidedTargets = (
  { copyTo = [], encryptTo, allowsUnencrypted }: Pick<
    BackupPolicy,
    "copyTo" | "encryptTo" | "allowsUnencrypted"
  >,
): readonly CopyTarget[] =>
  encryptTo !== undefined || allowsUnencrypted ? [] : copyTo.filter(({ url }) => !url.startsWith("/"));

/**
 * Which scheduled backups are kept: the newest `last`, plus one a day for `daily` days and one a week for `weekly`
 * weeks.
 */
export interface Retention {
  readonly last: number;
  readonly daily: number;
  readonly weekly: number;
}

export const RETENTION_DEFAULTS: Retention = { last: 4, daily: 7, weekly: 4 };

/**
 * A destination for copies of backups. `url` is a directory, `ssh://HOST/PATH` or `s3://BUCKET/PREFIX`. The other
 * fields are for S3.
 */
export interface CopyTarget {
  readonly url: string;
  readonly endpoint?: string;
  readonly region?: string;
  readonly pathStyle?: boolean;
  readonly ca?: string;
  readonly credentialsFile?: string;
}

/** The state of a service's backups on this manager. Times are in milliseconds since 1970. */
export interface BackupStatus {
  /** When the newest backup was taken, and when the newest verified backup was taken. */
  readonly newestMs: number | undefined;
  readonly verifiedMs: number | undefined;
  /** For each target, when the newest backup that was copied there was taken. */
  readonly copies: readonly { readonly url: string; readonly takenMs: number | undefined }[];
  /** The backups and copies that are overdue or have failed. */
  readonly problems: readonly Refusal[];
  /** Why the last default backup was skipped. It becomes a problem only after a day. */
  readonly skipped?: string;
}
