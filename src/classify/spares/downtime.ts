/**
 * Measures for how long each member has been down. The times are in the manager's memory, where they can only delay a
 * replacement: a manager that has lost them starts again from zero.
 *
 * A member may have been back between two checks, so there are two counts:
 * 1. `forMs` adds up the short gaps between checks. A long gap resets it. At `policy.replaceAfter`, the replacement is due.
 * 2. `pausesMs` adds up the long gaps. It lets a slow timer, whose gaps are all long, replace a member after several checks.
 *
 * @module
 */
import { caseKey } from "../../model/runs/change_key.ts";
import { isStarting, keepsFailingToStart } from "../../model/facts/member_process.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { memberOn, type Memory, neverStarted, type Target } from "../../model/facts/observation.ts";
import { heldByPerson } from "../../rules/hosts/node_fit.ts";
import { isDead } from "../../rules/quorum/s05_health.ts";
import { joinWaits } from "../in_force.ts";
import type { Input } from "../input.ts";
import { cannotJoin } from "../membership/join_objection.ts";
import { hasNewSystem } from "../repairs/reinstalled.ts";
import { isFollowed, isStalled } from "../repairs/stalled.ts";

type Policy = Target["policy"];
type Downtime = NonNullable<Memory["down"]>[string];

/**
 * A check that follows the previous one within this time is not recorded. It is far below the most that one gap adds,
 * or a short `replaceAfter` would take twice its time.
 */
const resolutionMs = (replaceAfterMs: number): number => Math.min(1_000, replaceAfterMs / 10);
/**
 * The default interval of the timer, plus some delay. A gap between two checks up to this length never resets the
 * downtime.
 */
const SHORT_GAP_MS = 75_000;
/**
 * With a slow timer, every gap between checks is long. Long gaps are added up separately, and each one adds at most
 * this much.
 */
const MOST_PER_LONG_GAP_MS = 240_000;
/** The replacement is due when the long gaps add up to this much. */
const LONG_GAPS_LIMIT_MS = 720_000;

/**
 * The longest gap between two checks that does not reset the downtime. It is slightly more than half of
 * `replaceAfterMs`, so that a timer with half that interval may be late.
 */
const longestGapMs = (replaceAfterMs: number): number => Math.max(0.6 * replaceAfterMs, SHORT_GAP_MS);

/**
 * Whether the node counts as down: the members that hold the quorum report its member as dead (S4), or it has no member
 * and cannot get one. A member is not down if an operator has stopped it, or if it is loading its data, joining,
 * leading healthy members, or has diverged.
 */
export function isDown(input: Input, node: HostNode): boolean {
  const member = memberOn(input.seen, node.name);
  const facts = input.seen.nodes[node.name];
  if (facts === undefined || !mayCount(input, node)) return false;
  // The join of a spare waits for no window, approval or veto, so it must not stand in for a join that does.
  if (member === undefined) return cannotJoin(input, node) !== undefined && !joinWaits(input, node);
  if (isFollowed(input.seen, member)) return false;
  const isLoading = isStarting(facts) && !keepsFailingToStart(facts) && !isStalled(input, node.name);
  return isDead(member) && member.role === "voter" && !neverStarted(member) && !member.diverged && !isLoading;
}

/** Whether downtime may be counted for this node: the cluster serves, and no operator has taken the node out of service. */
function mayCount({ seen }: Input, node: HostNode): boolean {
  const facts = seen.nodes[node.name];
  if (seen.state !== "held" || seen.conflicts.length > 0 || facts === undefined) return false;
  if (facts.hold !== undefined) return false;
  // On a reinstalled host the unit is disabled although no operator has stopped the member.
  const member = memberOn(seen, node.name);
  const isReinstalled = member !== undefined && facts.latch === "none" && facts.data.state !== "present" &&
    hasNewSystem(seen, member, facts);
  // If no member is expected to run on the node, only a masked unit shows that an operator has taken it out of service.
  // Otherwise a stopped and disabled unit does too.
  const hold = member === undefined || isReinstalled ? "masked" : "stopped";
  return !facts.reached || heldByPerson(node, facts, hold) === undefined;
}

/**
 * Adds the time since the last check to each node that is still down; the same object if nothing has changed. A node whose health
 * is unknown keeps its time and gains none. So does a member that is still starting after a repair has failed.
 */
export function withDowntime(input: Input, nodes: readonly HostNode[]): Memory {
  const { memory } = input;
  const down: Record<string, Downtime> = {};
  for (const node of nodes) {
    const downtime = downtimeOf(input, node);
    if (downtime !== undefined) down[node.name] = downtime;
  }
  const isUnchanged = Object.keys({ ...memory.down, ...down }).every((name) =>
    memory.down?.[name] === down[name]
  );
  return isUnchanged ? memory : { ...memory, down };
}

function downtimeOf(input: Input, node: HostNode): Downtime | undefined {
  const { memory, wallMs, seen, target: { policy: { replaceAfterMs = 0 } } } = input;
  const known = memory.down?.[node.name];
  if (known === undefined) {
    return isDown(input, node) ? { forMs: 0, sinceMs: wallMs, seenMs: wallMs } : undefined;
  }

  const member = memberOn(seen, node.name);
  const gapMs = wallMs - known.seenMs;
  if (gapMs >= 0 && gapMs < resolutionMs(replaceAfterMs) && member?.health !== "healthy") return known;
  if (isDown(input, node)) {
    return advanced(known, wallMs, gapMs - frozenMs(input, known.seenMs), replaceAfterMs);
  }
  // Keep the downtime of a node without a member. Each run tries to add it again, and only the preflight shows that it
  // still cannot join.
  if (member === undefined && mayCount(input, node)) return known;

  const facts = seen.nodes[node.name];
  const startsAfterFailure = caseKey("repairCrashed", node.name) in memory.attempts && facts !== undefined &&
    isStarting(facts);
  const isUndecided = seen.state === "held" && (member?.health === "unknown" || startsAfterFailure);
  return isUndecided ? advanced(known, wallMs, 0, replaceAfterMs) : undefined;
}

/** For how long the manager has been frozen or suspended since `sinceMs`. */
const frozenMs = ({ freezes = [] }: Input, sinceMs: number): number =>
  freezes.reduce((sum, { fromMs, toMs }) => sum + Math.max(toMs - Math.max(fromMs, sinceMs), 0), 0);

/**
 * Adds `downMs` of the gap since the last check to a node's downtime. One gap counts for at most half of `replaceAfterMs`, so that
 * a jump of the clock cannot trigger a replacement. A long gap resets the count, because the member may have been back
 * meanwhile. A member that is found down after each of at least three long gaps is replaced anyway.
 */
function advanced(known: Downtime, wallMs: number, downMs: number, replaceAfterMs: number): Downtime {
  const { forMs, sinceMs = wallMs, seenMs, pausesMs = 0 } = known;
  const gap = Math.max(wallMs - seenMs, 0);
  const counted = Math.max(downMs, 0);
  if (gap <= longestGapMs(replaceAfterMs)) {
    const added = Math.min(counted, Math.ceil(replaceAfterMs / 2));
    return { forMs: forMs + added, sinceMs, seenMs: wallMs, ...pausesMs > 0 && { pausesMs } };
  }
  const total = pausesMs + Math.min(counted, MOST_PER_LONG_GAP_MS);
  return {
    forMs: total >= LONG_GAPS_LIMIT_MS ? replaceAfterMs : 0,
    sinceMs: wallMs,
    seenMs: wallMs,
    pausesMs: total,
  };
}

/**
 * Adjusts the downtimes after preparing a replacement has kept the run from checking. If that took long, the time is
 * not counted, but does not reset the count either.
 */
export function afterPreparation(memory: Memory, wallMs: number, { replaceAfterMs = 0 }: Policy): Memory {
  // The factor below leaves time for the next check before the gap would reset the count.
  const entries = Object.entries(memory.down ?? {}).map(([node, one]) =>
    [
      node,
      wallMs - one.seenMs > longestGapMs(replaceAfterMs) * 0.8 ? { ...one, seenMs: wallMs } : one,
    ] as const
  );
  return { ...memory, down: Object.fromEntries(entries) };
}

/** The spare is provisioned, and the snapshot is taken (S18), this long before the replacement is due. */
export const snapshotLeadMs = ({ replaceAfterMs = 0 }: Policy): number =>
  Math.min(replaceAfterMs / 2, 900_000);

/**
 * The wall-clock time of the next replacement, its snapshot, or the check that keeps the downtime from being reset.
 * Infinity if there is none.
 */
export function nextDue({ down = {} }: Memory, policy: Policy): number {
  const { replaceAfterMs = 0 } = policy;
  const milestonesMs = [replaceAfterMs - snapshotLeadMs(policy), replaceAfterMs];
  // The next check must come well before the gap is long enough to reset the count.
  const longestWaitMs = longestGapMs(replaceAfterMs) / 2;
  const dueTimes = Object.values(down).flatMap(({ forMs, seenMs }) =>
    milestonesMs.filter((milestoneMs) => milestoneMs > forMs).map((milestoneMs) => {
      const remainingMs = Math.max(milestoneMs - forMs, resolutionMs(replaceAfterMs));
      return seenMs + Math.min(remainingMs, longestWaitMs);
    })
  );
  return Math.min(...dueTimes);
}

const DAY_MS = 86_400_000;

/**
 * The times of the replacements that count towards `policy.replaceLimit`. They are detected in the member list, so they
 * include those of a killed run or of another manager.
 */
export const recentReplacements = ({ replaced = [] }: Memory, wallMs: number): readonly number[] =>
  replaced.filter((at) => Math.abs(wallMs - at) < DAY_MS);

/**
 * Records finished replacements in the memory. `members` are the desired nodes after spares were substituted. A node
 * counts as replaced if it was down, is not in `members`, and a spare is. A failback leaves no spare there, so it is
 * not recorded.
 *
 * If a spare has left a vacant place, its replacement was interrupted. The node that is desired in that place inherits
 * the downtime, and does not wait again.
 */
export function withReplacements(
  { memory, target, seen, wallMs }: Input,
  members: readonly HostNode[],
): Memory {
  const down = { ...memory.down };
  const { desired, spares = [] } = target;
  const isOut = ({ name }: HostNode): boolean => memberOn(seen, name) === undefined;
  const gone = [...desired, ...spares].filter((node) =>
    down[node.name] && isOut(node) && !members.includes(node)
  );
  if (seen.state !== "held" || gone.length === 0) return memory;
  const vacant = members.filter((node) => isOut(node) && !down[node.name]);
  const replaced = [...recentReplacements(memory, wallMs)];
  for (const node of gone) {
    const successor = spares.includes(node) ? vacant.shift() : undefined;
    const downtime = down[node.name];
    if (successor !== undefined && downtime !== undefined) down[successor.name] = downtime;
    else if (members.some((node) => spares.includes(node))) replaced.push(wallMs);
  }
  return { ...memory, down, replaced };
}
