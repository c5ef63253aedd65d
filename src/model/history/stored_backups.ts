/**
 * The snapshots and backup copies from which a service could be restored.
 *
 * @module
 */

/** A snapshot or a backup, on the management node or at a copy target. Its counters are decimal. */
export interface StoredBackup {
  /** The value for `restore --snapshot`. */
  readonly name: string;
  /** When the manager has taken it. */
  readonly takenMs: number;
  /** Undefined for a snapshot that was taken before a change, which has no manifest. */
  readonly clusterId?: string | undefined;
  /** `revision`, `called` and `logIndex` have the same meaning as in `SnapshotSight`. */
  readonly revision?: string | undefined;
  readonly called?: string | undefined;
  readonly logIndex?: string | undefined;
  /** The numbers among the plugin's `details`. */
  readonly counts?: Readonly<Record<string, number>> | undefined;
}

export interface StoredBackups {
  /** Those among which `restore` chooses by default. */
  readonly found: readonly StoredBackup[];
  /** False if a place could not be listed. */
  readonly isComplete: boolean;
  /** They show two histories with one cluster id, so a higher revision may belong to the earlier history. */
  readonly isRebuilt?: boolean;
  /** Only for an unconfirmed cluster copy: the newest backup of its original. */
  readonly ofOriginal?: OriginalBackup | undefined;
}

interface OriginalBackup extends StoredBackup {
  /** The copy is not known to have been made from this backup, or from a later one. */
  readonly mayBeLater: boolean;
  /** The config file is the original's, so the operator may mean that cluster, and not a rehearsal on the same hosts. */
  readonly mayBeMeant: boolean;
}
