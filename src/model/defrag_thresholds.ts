/**
 * When a member is defragmented: `policy.defrag` and its defaults.
 *
 * @module
 */

/** `policy.defrag`. */
export interface DefragPolicy {
  /** A member is defragmented when at least this share of its database file is unused. */
  readonly unusedPercent: number;
  /** Smaller files are left alone. */
  readonly minSizeMiB: number;
  /** Such as `02:00-05:00`, in UTC. Left out: at any time. */
  readonly window?: string;
  /** The history may be compacted when the database is full. */
  readonly compact: boolean;
  /** When an operator asked to defragment all members, in milliseconds since 1970. */
  readonly requestedMs?: number;
}

export const DEFRAG_DEFAULTS: DefragPolicy = { unusedPercent: 45, minSizeMiB: 100, compact: false };
