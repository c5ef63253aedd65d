/**
 * Updates what a manager remembers between runs. The memory can forbid or delay a change, but never permits one (S4).
 *
 * @module
 */
import { caseTraits, type Change } from "../../model/runs/change.ts";
import { joinKey, namedBy, tryKey } from "../../model/runs/change_key.ts";
import type { Failure } from "../../model/runs/event.ts";
import { errorOf } from "../../model/runs/failure.ts";
import { MIN_MEMBERS } from "../../model/quorum/quorum.ts";
import { PROVISION } from "../../model/runs/request.ts";
import { isRejoining } from "../../rules/membership/rejoining.ts";
import { shortened } from "../../node/last_error.ts";
import {
  formerClusters,
  memberOn,
  type Memory,
  neverStarted,
  type Observation,
  originalClusters,
  type Target,
  voters,
} from "../../model/facts/observation.ts";

/**
 * Records the cluster's id and when each join began, and forgets the failures of members that have recovered. Returns
 * the same object if nothing changed.
 */
export function remember(memory: Memory, seen: Observation, wallMs: number): Memory {
  if (seen.state !== "held" || seen.clusterId === undefined) return memory;
  if (memory.former?.includes(seen.clusterId)) return memory;
  const joining = seen.members.filter((member) => member.role === "learner" || neverStarted(member)).map((
    member,
  ) => joinKey(member.id));
  // An entry with the count 0 is the start of a join. If that is in the future, the clock was set back. The join then
  // gets a new start, or it would never time out.
  const kept = Object.entries(memory.attempts).filter(([key, { count, lastMs }]) =>
    count === 0 ? joining.includes(key) && lastMs <= wallMs : !hasRecovered(seen, key)
  );
  // Do not record the original of a copied cluster as replaced, because it may still serve.
  const originals = originalClusters(seen.nodes);
  const replaced = [...formerClusters(seen.nodes)].filter((id) => !originals.includes(id));
  const former = [...new Set([...(memory.former ?? []), ...replaced])];
  const newJoins = joining.filter((key) => kept.every(([keptKey]) => keptKey !== key));
  const hasSameAttempts = newJoins.length === 0 && kept.length === Object.keys(memory.attempts).length;
  const hasSameClusters = memory.clusterId === seen.clusterId &&
    former.length === (memory.former ?? []).length;
  if (hasSameAttempts && hasSameClusters) return memory;
  const attempts = Object.fromEntries([
    ...kept,
    ...newJoins.map((key) => [key, { count: 0, lastMs: wallMs }] as const),
  ]);
  return { ...memory, clusterId: seen.clusterId, ...former.length > 0 && { former }, attempts };
}

/** Records the number of voters whenever it is the desired one. Returns the same object if nothing changed. */
export function withUsualVoters(memory: Memory, seen: Observation, { desired, nodes }: Target): Memory {
  const isComplete = seen.state === "held" && voters(seen).length === desired.length &&
    !nodes.some(({ name }) => isRejoining({ seen, memory }, name));
  if (!isComplete || memory.usualVoters === desired.length) return memory;
  // S10: a config that has lost a line may by chance have as many members as a cluster that has lost a voter.
  const isShrinking = desired.length < Math.min(memory.usualVoters ?? 0, MIN_MEMBERS);
  const areListed = voters(seen).every(({ node }) => desired.some(({ name }) => name === node));
  return isShrinking && !areListed ? memory : { ...memory, usualVoters: desired.length };
}

/** Records the result of a comparison of the members' data: the same object when nothing changed. */
export function afterComparison(memory: Memory, isDiverged: boolean): Memory {
  const { diverged = false, ...rest } = memory;
  if (diverged === isDiverged) return memory;
  return isDiverged ? { ...rest, diverged: true } : rest;
}

/** Forgets all tries and any unfinished repair, because the service matches its config. */
export function withoutAttempts(memory: Memory): Memory {
  const { rejoining, ...rest } = memory;
  return Object.keys(memory.attempts).length === 0 && rejoining === undefined
    ? memory
    : { ...rest, attempts: {} };
}

/**
 * Whether the failed tries of a change no longer count, because its voter is healthy. Health proves nothing about settings,
 * upgrades and pruning: their tries still count.
 */
function hasRecovered(seen: Observation, key: string): boolean {
  const { case: kind, subject } = namedBy(key);
  if (kind !== undefined && !caseTraits(kind).provenByHealth) return false;
  const member = memberOn(seen, subject);
  return member?.role === "voter" && member.health === "healthy";
}

/**
 * Forgets the failed tries, and the provisioning runs that have not helped, at an operator's request. The start time of
 * a join is kept.
 */
export function withoutFailures({ undeclared: _, ...memory }: Memory): Memory {
  const joins = Object.entries(memory.attempts).filter(([, { count }]) => count === 0);
  const tasks = Object.entries(memory.done ?? {}).filter(([key]) => namedBy(key).task !== PROVISION);
  return {
    ...memory,
    attempts: Object.fromEntries(joins),
    ...memory.done && { done: Object.fromEntries(tasks) },
  };
}

/** Counts one more failed try. A lost connection is not kept as its error, because the next try may well succeed. */
export function failedOnce(memory: Memory, change: Change, wallMs: number, failure?: Failure): Memory {
  const key = tryKey(change);
  const count = (memory.attempts[key]?.count ?? 0) + 1;
  const error = failure === undefined || failure.cause === "lost" || failure.cause === "unreachable"
    ? undefined
    : shortened(errorOf(failure) ?? failure.what);
  const node = error === undefined || failure?.on === "everywhere" ? undefined : failure?.on;
  const tried = { count, lastMs: wallMs, ...error && { error }, ...node && { node } };
  return { ...memory, attempts: { ...memory.attempts, [key]: tried } };
}

/**
 * Records a rebuild whose tests have not confirmed the damage, so that the next runs neither copy the data again nor
 * forget the finding.
 */
export function unprovenOnce(memory: Memory, change: Change, wallMs: number, finding: string): Memory {
  const key = tryKey(change);
  const count = (memory.attempts[key]?.count ?? 0) + 1;
  const tried = { count, lastMs: wallMs, error: finding.slice(0, 600), unproven: true } as const;
  return { ...memory, attempts: { ...memory.attempts, [key]: tried } };
}

/** S8: the time that a join has left. It counts from when the learner was first seen, also by an earlier run. */
export function joinTimeLeft(
  memory: Memory,
  seen: Observation,
  node: string,
  timeoutMs: number,
  wallMs: number,
): number {
  const member = memberOn(seen, node);
  const since = member === undefined ? undefined : memory.attempts[joinKey(member.id)]?.lastMs;
  // If the clock was set back, the join gets the whole time again. An overdue learner gets one second, so that it is
  // still promoted if it has caught up.
  return since === undefined || since > wallMs ? timeoutMs : Math.max(1_000, timeoutMs - (wallMs - since));
}

/** A recorded reboot that is older than this is ignored, because it belongs to an earlier round of its task. */
const REBOOT_MS = 86_400_000;

/** The host's boot id at the time when an earlier run sent the reboot of this change. */
export const bootBefore = ({ reboot }: Memory, change: Change, wallMs: number): string | undefined =>
  reboot?.change === tryKey(change) && Math.abs(wallMs - reboot.atMs) < REBOOT_MS ? reboot.boot : undefined;
