/**
 * What has happened to a service between its checks. Times are the manager's wall clock, in milliseconds since 1970.
 *
 * @module
 */

/** Elections, or exits of one member, that no planned work explains. */
export interface Disturbance {
  readonly kind: "election" | "exit";
  readonly count: number;
  /** They happened between these two times, which are equal if a log has given the time. */
  readonly sinceMs: number;
  readonly atMs: number;
  /** The node whose member has exited. */
  readonly node?: string;
  /** How it exited, such as "killed with SIGKILL". Left out: unknown. */
  readonly how?: string;
}

/** The disturbances of a service, as of one check. */
export interface Stability {
  readonly checkedMs: number;
  /** Those that still count, the oldest first. */
  readonly recent: readonly Disturbance[];
  /** Those that this check was the first to count. */
  readonly added: readonly Disturbance[];
  /** There are too many (S30): when they began, and when the service is stable again unless another follows. */
  readonly unstable?: { readonly sinceMs: number; readonly untilMs: number };
}

/** What a plugin knows about the elections of its service. Each field has a default that suits Raft with pre-vote. */
export interface ElectionTraits {
  /** By how much one election raises the term. @default 1 */
  readonly termStep?: number;
  /** An extended regular expression for the line that the winner logs. The default matches common Raft libraries. */
  readonly wonLine?: string;
  /** Whether a member of this version keeps raising its term while it is cut off. */
  lacksPreVote?(version: string): boolean;
}
