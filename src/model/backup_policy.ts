/**
 * `policy.backup`, its default retention, and the state of the backups.
 *
 * @module
 */
import type { Refusal } from "./refusal.ts";

/** `policy.backup`. */
export interface BackupPolicy {
  readonly dir?: string;
  /** How many snapshots before changes are kept. */
  readonly keep: number;
  /** The interval of scheduled backups. Omitted if there is no schedule. */
  readonly everyMs?: number;
  /** False: backups are not restored as a test. */
  readonly verify?: boolean;
  readonly retain?: Retention;
  readonly copyTo?: readonly CopyTarget[];
  /** The public keys (recipients of the `age` tool) for which backups are encrypted. */
  readonly encryptTo?: readonly string[];
}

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

/** A directory, `ssh://HOST/PATH` or `s3://BUCKET/PREFIX`. The other fields are for S3. */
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
  /** When the newest backup was taken, and the newest one that was verified. */
  readonly newestMs: number | undefined;
  readonly verifiedMs: number | undefined;
  /** For each target, when the newest backup that was copied there was taken. */
  readonly copies: readonly { readonly url: string; readonly takenMs: number | undefined }[];
  /** What is overdue, or has failed. */
  readonly problems: readonly Refusal[];
}
