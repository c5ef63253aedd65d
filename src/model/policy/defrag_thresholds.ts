/**
 * When a member is defragmented: `policy.defrag` and its defaults.
 *
 * @module
 */

/** `policy.defrag`. */
export interface DefragPolicy {
  /** A member is defragmented when at least this share of its database file is unused. */
  readonly unusedPercent: number;
  /** A database file below this size is not defragmented. */
  readonly minSizeMiB: number;
  /** The time window for defragmentation, such as `02:00-05:00` (UTC). Omitted if any time is allowed. */
  readonly window?: string;
  /** The history may be compacted when the database is full. */
  readonly compact: boolean;
  /** When an operator asked to defragment all members, in milliseconds since 1970. */
  readonly requestedMs?: number;
}

export const DEFRAG_DEFAULTS: DefragPolicy = { unusedPercent: 45, minSizeMiB: 100, compact: false };
