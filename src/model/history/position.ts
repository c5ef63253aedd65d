/**
 * The committed position of a cluster, and the record that a manager keeps to detect a rollback (S32).
 *
 * @module
 */

/**
 * Counters that only rise while a cluster keeps its data, by the names that operators know, such as `{ revision: "1042" }`.
 * Each is a whole number, in decimal or with `0x`.
 *
 * A counter must cover every write that was committed before the check began, and none that is uncommitted. So neither the end
 * of a log nor the index of a lagging follower qualifies. Leave out a counter that is unknown.
 */
export type Position = Readonly<Record<string, string>>;

export const isCounter = (value: unknown): value is string =>
  typeof value === "string" && /^(\d+|0x[0-9a-f]+)$/.test(value);

/** Evidence that a serving cluster has lost writes that it had committed. */
export interface Rollback {
  /** The name of the counter that shows the rollback. */
  readonly counter: string;
  /** The value that was committed, and the wall-clock time of the last check before the rollback. */
  readonly committed: string;
  readonly committedMs: number;
  /** The lower value that was found. Omitted if the counter was higher, but the members' logs lack the committed value. */
  readonly found?: string;
  /** The id of an earlier cluster that is serving again. Its counters cannot be compared with the recorded ones. */
  readonly earlierCluster?: string;
  /** A member that was removed earlier, and is now in the member list again. */
  readonly removedMember?: string;
  readonly foundMs: number;
  /** The node whose disk or latch shows the rollback. Omitted if the manager's own record shows it. */
  readonly shownBy?: { readonly node: string; readonly source: "disk" | "latch" };
  /** The nodes that are proven to have a later history. Their members are not started. */
  readonly holders?: readonly string[];
}

/** The line `history` of a latch: the state of the cluster when the latch was written (`latch_history.ts`). */
export interface LatchHistory {
  readonly clusterId: string;
  /** The committed position. Empty if it was unknown. */
  readonly position: Position;
  /** When the latch was written, on the manager's wall clock. */
  readonly atMs: number;
  /** The highest serial number of an accepted rollback, or 0. */
  readonly acceptance: number;
  /** The ids of the members that were removed last. */
  readonly removed: readonly string[];
  /** The ids of the voters that have been seen running, on a host with marks of Quorate. */
  readonly served: readonly string[];
}

/** What a manager remembers of one cluster's history. */
export interface PositionRecord {
  readonly clusterId: string;
  readonly position: Position;
  /** The wall-clock time of the check that has read `position`. */
  readonly atMs: number;
  /** The highest serial number of an accepted rollback that this manager has seen, or 0. */
  readonly acceptance: number;
  /** The ids that the cluster had before its restores and recoveries. */
  readonly earlierIds?: readonly string[];
  /** The number of runs in which too few nodes answered when their logs were searched for `position`. */
  readonly failedSearches?: number;
  /**
   * A detected rollback. It is kept until an operator decides, because new writes soon carry the cluster past the
   * recorded position.
   */
  readonly rollback?: Rollback;
}

/** The name of the command that accepts a rollback, and of its task. */
export const ACCEPT_ROLLBACK = "accept-rollback";
