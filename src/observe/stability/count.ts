/**
 * Counts what has happened since the stored check, and returns what to store for the next one. Pure.
 *
 * A crash counts as one exit, and at most one election. With static pods, each new process counts as an exit. Planned
 * changes, an operator's restart or reboot, and failed starts of a member that is down do not count. In etcd 3.4 and
 * Kafka 3, a member that is cut off keeps raising its term, which counts as one election.
 *
 * @module
 */
import { type Observation, voters } from "../../model/facts/observation.ts";
import type {
  Counters,
  ElectionTraits,
  Logged,
  Stability,
  VoterCounters,
} from "../../model/facts/stability.ts";
import { disturbancesIn, type Interval, needsLogs, startOf, workedUntil } from "./interval.ts";
import { stabilityOf } from "./window.ts";

interface Check {
  readonly seen: Observation;
  readonly wallMs: number;
  readonly stored: Counters | undefined;
  readonly traits: ElectionTraits | undefined;
  /** True if this run has changed something. */
  readonly isWorking: boolean;
}

interface Counted {
  readonly stability: Stability;
  /** The counters to store. They are the same object as the stored counters if nothing has to be written. */
  readonly counters: Counters | undefined;
}

const RENEW_MS = 60_000;
/**
 * How long a stop or start may cause elections. Within this time the others notice a stopped member, and a started
 * member joins.
 */
const SETTLE_MS = 60_000;

/** The time from which `countDisturbances` needs the members' logs. Undefined if it needs none. */
export function logsNeededSince(check: Check): number | undefined {
  const interval = intervalOf(check);
  return interval !== undefined && needsLogs(interval) ? startOf(interval) : undefined;
}

export function countDisturbances(check: Check, logged?: Logged): Counted {
  const { stored, wallMs } = check;
  const interval = intervalOf(check);
  if (interval === undefined) {
    const counters = stored === undefined || stored.wasLost ? stored : { ...stored, wasLost: true } as const;
    return { counters, stability: stabilityOf(stored?.recent ?? [], [], wallMs) };
  }
  const { before, now } = interval;
  // Drop the exits of a member that was replaced, because they say nothing about its replacement.
  const earlier = (before?.recent ?? []).filter(({ node }) =>
    node === undefined || now.voters[node]?.id === before?.voters[node]?.id
  );
  const stability = stabilityOf(earlier, disturbancesIn(interval, logged), wallMs);
  const settlesMs = settlesAt(interval);
  const counters = { ...now, recent: stability.recent, ...settlesMs !== undefined && { settlesMs } };
  const isCurrent = before !== undefined && wallMs - before.atMs < RENEW_MS &&
    workedUntil(interval) === -Infinity &&
    JSON.stringify({ ...counters, atMs: before.atMs }) === JSON.stringify(before);
  return { stability, counters: isCurrent ? before : counters };
}

/**
 * The interval between the stored check and this one. Undefined without a quorum, because a member's term then says
 * nothing about the cluster.
 */
function intervalOf({ seen, wallMs, stored, traits, isWorking }: Check): Interval | undefined {
  const { state, clusterId, conflicts } = seen;
  if (state !== "held" || clusterId === undefined || conflicts.length > 0) return undefined;
  // Ignore the stored check if it is from another cluster, as before a recovery, or if its time is in the future
  // because the clock was set back.
  const before = stored?.clusterId === clusterId && stored.atMs <= wallMs ? stored : undefined;
  const term = termOf(seen);
  const now: Counters = {
    clusterId,
    atMs: wallMs,
    ...term !== undefined && { term },
    voters: votersOf(seen),
    recent: [],
    ...isWorking && { wasWorking: true },
  };
  return { before, now, seen, traits };
}

/** The highest term among the healthy voters. A member that is cut off may be far ahead, and an idle follower behind. */
function termOf(seen: Observation): string | undefined {
  const healthy = voters(seen).filter(({ health }) => health === "healthy");
  const terms = healthy.flatMap(({ node = "" }) => seen.nodes[node]?.view?.term ?? []);
  return terms.sort((one, other) => Number(other - one))[0]?.toString();
}

const votersOf = (seen: Observation): Counters["voters"] =>
  Object.fromEntries(
    voters(seen).flatMap(({ node, id, health }) => {
      if (node === undefined) return [];
      const { activity, unit, lock } = seen.nodes[node] ?? {};
      const counters: VoterCounters = {
        id,
        isHealthy: health === "healthy",
        ...activity && { run: activity.run },
        ...unit?.restarts !== undefined && { restarts: unit.restarts },
        ...typeof lock === "object" && { lock: lock.line },
      };
      return [[node, counters] as const];
    }),
  );

function settlesAt({ before, now }: Interval): number | undefined {
  const unhealthy = Object.entries(now.voters).filter(([, { isHealthy }]) => !isHealthy);
  if (before === undefined || unhealthy.length === 0) return undefined;
  if (unhealthy.some(([node, { run }]) => run !== before.voters[node]?.run)) return now.atMs + SETTLE_MS;
  return (before.settlesMs ?? 0) > now.atMs ? before.settlesMs : undefined;
}
