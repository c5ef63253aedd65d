/**
 * Finds the elections and exits between two checks that no planned work explains. Pure.
 *
 * The counters give their number. The logs add their times, and show how many of the terms had a leader.
 *
 * @module
 */
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import {
  type Counters,
  type Disturbance,
  type ElectionTraits,
  type Logged,
  TOO_MANY_ELECTIONS,
  TOO_MANY_EXITS,
  totalOf,
  WINDOW_MS,
} from "../../model/facts/stability.ts";

export interface Interval {
  /** The counters at the previous check. Undefined if this manager has not checked this cluster before. */
  readonly before: Counters | undefined;
  readonly now: Counters;
  readonly seen: Observation;
  readonly traits: ElectionTraits | undefined;
}

/** A run releases its locks within this time after its last check. */
const RELEASE_MS = 10_000;
/** An election this soon after a manual start belongs to that start. */
const JOIN_MS = 10_000;
/**
 * Up to this many elections after a crash count as one. Ceph holds an election when a monitor is lost, and one or two
 * more when it returns.
 */
const ELECTIONS_OF_A_CRASH = 3;
const CRASH_MS = 20_000;
/** The tolerance for times in logs. Logs have whole seconds, and a check reads its counters a moment before it ends. */
const LOG_PRECISION_MS = 2_000;

/** The start of the interval. Without an earlier check, only the logs of the last minutes matter. */
export const startOf = ({ before, now }: Interval): number => before?.atMs ?? now.atMs - WINDOW_MS;

/** Whether the logs could change the result. They cannot while the counters stay the same. */
export function needsLogs(interval: Interval): boolean {
  const { before, now } = interval;
  const exits = Math.max(0, ...Object.keys(now.voters).map((node) => exitsOf(interval, node)));
  const elections = plannedUntil(interval) < now.atMs ? termsOf(interval) : 0;
  // Without an earlier check, allow one extra election, because the first term of a cluster is not a disturbance.
  if (before === undefined) return elections > TOO_MANY_ELECTIONS || exits >= TOO_MANY_EXITS;
  return elections > 1 || exits > 0;
}

/** The unplanned elections and exits in this interval, the oldest first. */
export function disturbancesIn(interval: Interval, logged: Logged | undefined): readonly Disturbance[] {
  const exits = Object.keys(interval.now.voters).flatMap((node) => datedExits(interval, node, logged));
  const crashes = exits.filter(({ node = "" }) => interval.now.voters[node]?.restarts !== undefined);
  return [...exits, ...datedElections(interval, crashes, logged)].sort((one, other) => one.atMs - other.atMs);
}

/**
 * The time until which a manager was making changes in this interval, or -Infinity. Every change locks a majority of
 * the nodes, and each release writes its time there (S20). So this includes other managers, and ignores a single lock
 * whose holder was killed.
 */
export function workedUntil(interval: Interval): number {
  const { before, now, seen } = interval;
  if (now.wasWorking) return now.atMs;
  const freeTimes = Object.keys(now.voters).flatMap((node) => {
    const lock = seen.nodes[node]?.lock ?? "unknown";
    if (lock === "unknown") return [];
    if (lock === "held") return 0;
    return lock.line === before?.voters[node]?.lock ? Infinity : Math.max(0, lock.freeMs);
  }).sort((one, other) => one - other);
  const releasedMs = now.atMs - (freeTimes[Math.floor(freeTimes.length / 2)] ?? Infinity);
  return releasedMs > startOf(interval) + (before?.wasWorking ? RELEASE_MS : 0) ? releasedMs : -Infinity;
}

/** The time until which the work of a manager or an operator explains the elections in this interval, or -Infinity. */
function plannedUntil(interval: Interval): number {
  const { before, now, seen } = interval;
  const ids = ({ voters }: Counters): string => Object.values(voters).map(({ id }) => id).sort().join();
  if (before !== undefined && ids(before) !== ids(now)) return now.atMs;
  const manualStartsAndStops = Object.entries(now.voters).flatMap(([node, { run, restarts }]) => {
    const hasCrashed = restarts !== undefined && exitsOf(interval, node) > 0;
    if (hasCrashed || run === before?.voters[node]?.run) return [];
    return now.atMs - (seen.nodes[node]?.activity?.ageMs ?? 0) + JOIN_MS;
  });
  const untilMs = Math.max(workedUntil(interval), before?.settlesMs ?? -Infinity, ...manualStartsAndStops);
  return untilMs > startOf(interval) ? untilMs : -Infinity;
}

/** By how many elections the term has risen. That includes rounds without a winner. */
function termsOf({ before, now, traits }: Interval): number {
  const from = before === undefined ? "0" : before.term;
  if (from === undefined || now.term === undefined) return 0;
  return Math.max(0, Math.floor(Number(BigInt(now.term) - BigInt(from)) / (traits?.termStep ?? 1)));
}

/** Whether a member that was cut off may have raised the term many times, and caused only one election at its return. */
function mayBeInflated({ before, now, seen, traits }: Interval): boolean {
  if (traits?.lacksPreVote !== undefined) {
    return seen.members.some(({ version, node = "" }) =>
      version !== undefined && traits.lacksPreVote?.(version, seen.nodes[node]?.settings)
    );
  }
  return before?.wasLost === true ||
    Object.entries(now.voters).some(([node, { isHealthy }]) => isHealthy && !before?.voters[node]?.isHealthy);
}

function datedElections(
  interval: Interval,
  crashes: readonly Disturbance[],
  logged: Logged | undefined,
): readonly Disturbance[] {
  const { before, now } = interval;
  const terms = termsOf(interval);
  const plannedMs = plannedUntil(interval);

  // The logs begin a moment before the interval, so they may repeat an election that was counted or planned.
  const knownMs = before?.wasWorking
    ? before.atMs
    : before?.recent.findLast(({ kind }) => kind === "election")?.atMs ?? -Infinity;
  const isNew = (atMs: number): boolean => isWithin(interval, atMs) && atMs > knownMs + LOG_PRECISION_MS;
  const times = lastOf(logged?.electionsMs.filter(isNew) ?? [], terms);
  if (times.length > 0) {
    const unplanned = times.filter((atMs) => atMs > plannedMs + LOG_PRECISION_MS);
    const byCause = Map.groupBy(unplanned, (atMs) => crashBefore(atMs, crashes) ?? atMs);
    return [...byCause.values()].flatMap((same) => same.toSpliced(1, ELECTIONS_OF_A_CRASH - 1))
      .map((atMs) => ({ kind: "election", count: 1, sinceMs: atMs, atMs }));
  }

  // The logs gave no times, so count no elections if they may be old, or may all belong to planned work.
  if (before === undefined || plannedMs > -Infinity || terms === 0) return [];
  const ofCrashes = Math.min(terms, totalOf(crashes, "exit"));
  const others = mayBeInflated(interval) ? 0 : Math.max(0, terms - ofCrashes * ELECTIONS_OF_A_CRASH);
  return [{ kind: "election", count: Math.max(1, ofCrashes + others), sinceMs: before.atMs, atMs: now.atMs }];
}

/** The latest crash that may have caused an election at this time. */
const crashBefore = (electionMs: number, crashes: readonly Disturbance[]): Disturbance | undefined =>
  crashes.toSorted((one, other) => other.atMs - one.atMs)
    .find(({ sinceMs, atMs }) => electionMs >= sinceMs - LOG_PRECISION_MS && electionMs <= atMs + CRASH_MS);

/** How often the voter on this node has exited. The failed starts of a member that is down belong to its one outage. */
function exitsOf(interval: Interval, node: string): number {
  const { before, now, seen } = interval;
  const current = now.voters[node];
  const facts = seen.nodes[node];
  if (current === undefined || !facts?.reached || workedUntil(interval) >= now.atMs) return 0;
  if (before === undefined) return current.isHealthy ? current.restarts ?? 0 : 0;

  const former = before.voters[node];
  if (former?.id !== current.id || !former.isHealthy || former.run === undefined) return 0;
  if (former.run === current.run || facts.hold !== undefined) return 0;
  if (current.restarts === undefined || former.restarts === undefined) {
    return current.run === undefined ? 0 : 1;
  }
  // A manual start and a reboot set the counter to zero.
  const restarts = current.restarts - (current.restarts < former.restarts ? 0 : former.restarts);
  if (current.isHealthy && !before.wasLost) return restarts;
  return restarts > 0 || isDownAfterCrash(facts) ? 1 : 0;
}

const isDownAfterCrash = ({ process, unit }: NodeFacts): boolean =>
  process === "no" &&
  (unit.active === "failed" || (unit.active === "activating" && unit.result !== "success"));

function datedExits(interval: Interval, node: string, logged: Logged | undefined): readonly Disturbance[] {
  const { before, now } = interval;
  const count = exitsOf(interval, node);
  const workedMs = workedUntil(interval);
  const lines = lastOf(
    logged?.exits.filter((exit) => exit.node === node && isWithin(interval, exit.atMs)) ?? [],
    count,
  );
  // Use the restart counter if it shows more exits than the log. systemd does not log the status of a clean exit.
  if (lines.length < count && before !== undefined && workedMs === -Infinity) {
    return [{ kind: "exit", count, sinceMs: before.atMs, atMs: now.atMs, node }];
  }
  return lines.filter(({ atMs }) => atMs > workedMs)
    .map(({ atMs, how }) => ({ kind: "exit", count: 1, sinceMs: atMs, atMs, node, how }));
}

const isWithin = (interval: Interval, atMs: number): boolean => atMs >= startOf(interval) - LOG_PRECISION_MS;

const lastOf = <T>(list: readonly T[], count: number): readonly T[] =>
  list.slice(Math.max(0, list.length - count));
