/**
 * What has happened to a service between its checks. Times are the manager's wall clock, in milliseconds since 1970.
 *
 * @module
 */

/** Elections, or exits of one member, that no planned work explains. */
export interface Disturbance {
  readonly kind: "election" | "exit";
  readonly count: number;
  /** The events happened between `sinceMs` and `atMs`. The two times are equal if a log has given the exact time. */
  readonly sinceMs: number;
  readonly atMs: number;
  /** The node whose member has exited. */
  readonly node?: string;
  /** How the process exited, such as "killed with SIGKILL". Omitted if that is unknown. */
  readonly how?: string;
}

/** The disturbances of a service, as of one check. */
export interface Stability {
  readonly checkedMs: number;
  /** The disturbances that still count, the oldest first. */
  readonly recent: readonly Disturbance[];
  /** The disturbances that are new in this check. */
  readonly added: readonly Disturbance[];
  /**
   * Set if there are too many disturbances (S30). They began at `sinceMs`. Unless another follows, the service is
   * stable again at `untilMs`.
   */
  readonly unstable?: { readonly sinceMs: number; readonly untilMs: number };
}

/** What a plugin knows about the elections of its service. Each field has a default that suits Raft with pre-vote. */
export interface ElectionTraits {
  /** By how much one election raises the term. @default 1 */
  readonly termStep?: number;
  /** An extended regular expression for the line that the winner logs. The default matches common Raft libraries. */
  readonly wonLine?: string;
  /**
   * An extended regular expression for the lines that a member logs when it starts, and each time that it loses its
   * leader. They show how long an outage has lasted. If omitted, `status` and `audit` wait for the time of an election.
   */
  readonly lostLine?: string;
  /**
   * An extended regular expression for the lines that a member repeats while it has no leader. They may have pushed a
   * `lostLine` out of the log.
   */
  readonly searchLine?: string;
  /** Whether a member with this version and these settings keeps raising its term while it is cut off. */
  lacksPreVote?(version: string, settings?: Readonly<Record<string, string>>): boolean;
}

/**
 * The elections and exits in the members' logs, the oldest first. An empty list proves nothing, because a service may
 * not log them.
 */
export interface Logged {
  readonly electionsMs: readonly number[];
  readonly exits: readonly { readonly node: string; readonly atMs: number; readonly how: string }[];
}

/** The election and restart counters at a check that found a quorum. The next check compares its counters with these. */
export interface Counters {
  readonly clusterId: string;
  /** The time of the check. While the counters stay the same, it is updated only once a minute. */
  readonly atMs: number;
  /** The election term, in decimal. Omitted if no serving member has reported it. */
  readonly term?: string;
  /** The voters, by node. */
  readonly voters: Readonly<Record<string, VoterCounters>>;
  readonly recent: readonly Disturbance[];
  /** The run that made this check had changed something, and still held its locks. */
  readonly wasWorking?: true;
  /** A later check found no quorum. */
  readonly wasLost?: true;
  /** A voter has stopped or started, which may cause elections until this time. */
  readonly settlesMs?: number;
}

export interface VoterCounters {
  readonly id: string;
  readonly isHealthy: boolean;
  /** Identifies the voter's process, and changes with every start. Omitted if no process was seen. */
  readonly run?: string;
  /** The automatic restarts since the last manual start. Omitted if the voter's supervisor does not count them. */
  readonly restarts?: number;
  /** The line that the last manager wrote into the lock file on the voter's node. */
  readonly lock?: string;
}

/** Disturbances within this period are added up. A service is stable again after this period passes without any. */
export const WINDOW_MS = 15 * 60_000;
/** The same threshold as in etcd-mixin's alert `etcdHighNumberOfLeaderChanges`. */
export const TOO_MANY_ELECTIONS = 4;
/** The threshold for the exits of a single member. */
export const TOO_MANY_EXITS = 3;

export const totalOf = (disturbances: readonly Disturbance[], kind: Disturbance["kind"]): number =>
  disturbances.reduce((sum, disturbance) => disturbance.kind === kind ? sum + disturbance.count : sum, 0);

/** Formats a disturbance, for example "4 elections", or "1 exit of n2 (killed with SIGKILL)". */
export const disturbanceText = (
  { kind, count, node, how }: Pick<Disturbance, "kind" | "count"> & {
    readonly node?: string | undefined;
    readonly how?: string | undefined;
  },
): string => {
  const counted = count === 1 ? `1 ${kind}` : `${count} ${kind}s`;
  const subject = node ? `${counted} of ${node}` : counted;
  if (!how) return subject;
  return count === 1 ? `${subject} (${how})` : `${subject} (the last: ${how})`;
};

/** Adds up the disturbances: one entry for all elections, and one entry for the exits of each member. */
export const sumsOf = (recent: readonly Disturbance[]): readonly Disturbance[] =>
  [...Map.groupBy(recent, ({ node }) => node).values()].flatMap((group) =>
    group.slice(-1).map((last) => ({ ...last, count: totalOf(group, last.kind) }))
  );

export const minutes = (ms: number): string => `${Math.max(1, Math.ceil(ms / 60_000))} min`;

/** Why a service is unstable; undefined if it is not. */
export function instabilityText(stability: Stability | undefined): string | undefined {
  if (stability?.unstable === undefined) return undefined;
  const sums = sumsOf(stability.recent).map(disturbanceText).join(" and ");
  const period = minutes(stability.checkedMs - stability.unstable.sinceMs);
  return `the service is unstable: ${sums} in the last ${period}`;
}
