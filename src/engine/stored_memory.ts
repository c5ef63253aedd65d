/**
 * What a manager remembers between runs. It may forbid and delay, never permit (S4).
 *
 * @module
 */
import { caseTraits, type Change } from "../model/change.ts";
import { joinKey, namedBy, tryKey } from "../model/change_key.ts";
import type { Failure } from "../model/event.ts";
import { errorOf } from "../model/failure.ts";
import { PROVISION } from "../model/request.ts";
import { shortened } from "../node/last_error.ts";
import {
  formerClusters,
  memberOn,
  type Memory,
  neverStarted,
  type Observation,
} from "../model/observation.ts";

/** The key of a completed change. It contains the settings, because a run may change those of a member more than once. */
export const completedKey = (c: Change): string =>
  c.case === "repairConfig" ? `${tryKey(c)} ${JSON.stringify(c.settings)}` : tryKey(c);

/** Brings the memory up to what was seen: the same object when nothing changed. */
export function remember(memory: Memory, seen: Observation, wallMs: number): Memory {
  if (seen.state !== "held" || seen.clusterId === undefined) return memory;
  if (memory.former?.includes(seen.clusterId)) return memory;
  const joining = seen.members.filter((m) => m.role === "learner" || neverStarted(m)).map((m) =>
    joinKey(m.id)
  );
  // A join has no failed tries. If it began in the future, the clock was set back: it begins again, or its grace would not end.
  const kept = Object.entries(memory.attempts).filter(([key, { count, lastMs }]) =>
    count === 0 ? joining.includes(key) && lastMs <= wallMs : !hasRecovered(seen, key)
  );
  const former = [...new Set([...(memory.former ?? []), ...formerClusters(seen.nodes)])];
  const fresh = joining.filter((key) => kept.every(([k]) => k !== key));
  if (
    memory.clusterId === seen.clusterId && fresh.length === 0 && kept.length === count(memory.attempts) &&
    former.length === (memory.former ?? []).length
  ) return memory;
  const attempts = Object.fromEntries([
    ...kept,
    ...fresh.map((key) => [key, { count: 0, lastMs: wallMs }] as const),
  ]);
  return { ...memory, clusterId: seen.clusterId, ...former.length > 0 && { former }, attempts };
}
const count = (a: Memory["attempts"]): number => Object.keys(a).length;

/** Records the result of a comparison of the members' data: the same object when nothing changed. */
export function afterComparison(memory: Memory, isDiverged: boolean): Memory {
  const { diverged = false, ...rest } = memory;
  return diverged === isDiverged ? memory : isDiverged ? { ...rest, diverged: true } : rest;
}

/** Nothing differs: what failed before has come right. */
export const atRest = (memory: Memory): Memory =>
  count(memory.attempts) === 0 ? memory : { ...memory, attempts: {} };

/**
 * Whether the failed tries of a change no longer count, because its voter is healthy. Health proves nothing about settings,
 * upgrades and pruning: their tries still count.
 */
function hasRecovered(seen: Observation, key: string): boolean {
  const { case: kind, subject } = namedBy(key);
  if (kind !== undefined && !caseTraits(kind).provenByHealth) return false;
  const m = memberOn(seen, subject);
  return m?.role === "voter" && m.health === "healthy";
}

/** Forgets the failed tries, at an operator's request, and the provisioning that has not helped. A join keeps the time at which it began. */
export const withoutFailures = ({ undeclared: _, ...memory }: Memory): Memory => ({
  ...memory,
  attempts: Object.fromEntries(Object.entries(memory.attempts).filter(([, { count }]) => count === 0)),
  ...memory.done &&
    {
      done: Object.fromEntries(
        Object.entries(memory.done).filter(([key]) => namedBy(key).task !== PROVISION),
      ),
    },
});

/** Counts one more failed try. A lost connection is not kept as its error, because the next try may well succeed. */
export function failedOnce(memory: Memory, change: Change, wallMs: number, failure?: Failure): Memory {
  const key = tryKey(change), count = (memory.attempts[key]?.count ?? 0) + 1;
  const error = failure === undefined || failure.cause === "lost" || failure.cause === "unreachable"
    ? undefined
    : shortened(errorOf(failure) ?? failure.what);
  const node = error === undefined || failure?.on === "everywhere" ? undefined : failure?.on;
  const tried = { count, lastMs: wallMs, ...error && { error }, ...node && { node } };
  return { ...memory, attempts: { ...memory.attempts, [key]: tried } };
}

/** Counts a rebuild that its tests have not allowed, so that the next runs neither copy the data again nor forget the finding. */
export function unprovenOnce(memory: Memory, change: Change, wallMs: number, finding: string): Memory {
  const key = tryKey(change), count = (memory.attempts[key]?.count ?? 0) + 1;
  const tried = { count, lastMs: wallMs, error: finding.slice(0, 600), unproven: true } as const;
  return { ...memory, attempts: { ...memory.attempts, [key]: tried } };
}

/** What is left of the grace of a join on a node (S8): it counts from when the learner was first seen. */
export function joinTimeLeft(
  memory: Memory,
  seen: Observation,
  node: string,
  graceMs: number,
  wallMs: number,
): number {
  const m = memberOn(seen, node);
  const since = m === undefined ? undefined : memory.attempts[joinKey(m.id)]?.lastMs;
  // A clock that jumped back gives the whole grace again, one that jumped ahead a second to be promoted in.
  return since === undefined || since > wallMs ? graceMs : Math.max(1_000, graceMs - (wallMs - since));
}

/** A reboot that was sent longer ago belongs to an earlier round of its task. */
const REBOOT_MS = 86_400_000;

/** The boot id at which an earlier run sent the reboot of this change. */
export const bootBefore = ({ reboot }: Memory, change: Change, wallMs: number): string | undefined =>
  reboot?.change === tryKey(change) && Math.abs(wallMs - reboot.atMs) < REBOOT_MS ? reboot.boot : undefined;
