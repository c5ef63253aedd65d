/**
 * How far a cluster's history has come, and what a manager remembers of that (S32).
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

/** A serving cluster was found to lack what it had committed. */
export interface Rollback {
  /** The name of the counter that shows it. */
  readonly counter: string;
  /** The value that was committed, and the wall clock of the last check before the rollback. */
  readonly committed: string;
  readonly committedMs: number;
  /** The lower value that was found. Left out: the counter was higher, but the members' logs lack the committed value. */
  readonly found?: string;
  /** Set if this earlier cluster served again. Its counters say nothing. */
  readonly earlierCluster?: string;
  readonly foundMs: number;
}

/** What a manager remembers of one cluster's history. */
export interface PositionRecord {
  readonly clusterId: string;
  readonly position: Position;
  /** The wall clock of the check that has read `position`. */
  readonly atMs: number;
  /** The highest serial number of an acceptance that this manager has seen, or 0. */
  readonly acceptance: number;
  /** The ids that the cluster had before its restores and recoveries. */
  readonly earlierIds?: readonly string[];
  /** The runs in which too few nodes have answered the search of their logs for `position`. */
  readonly failedSearches?: number;
  /** It stays until an operator decides, because new writes soon carry the cluster past the recorded position. */
  readonly rollback?: Rollback;
}

/** The name of the command that accepts a rollback, and of its task. */
export const ACCEPT_ROLLBACK = "accept-rollback";
