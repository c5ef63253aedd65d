/**
 * Measures for how long each member has been down. The times are in the manager's memory, where they can only delay a
 * replacement: a manager that has lost them starts again from zero.
 *
 * @module
 */
import type { Input } from "../classify/input.ts";
import { cannotJoin } from "../classify/add_remove_replace.ts";
import type { HostNode } from "../model/node.ts";
import { memberOn, type Memory, neverStarted, type Target } from "../model/observation.ts";
import { heldByPerson, isStarting, startsInVain } from "../rules/node_fit.ts";
import { dead } from "../rules/s05_health.ts";

type Policy = Target["policy"];
type Downtime = NonNullable<Memory["down"]>[string];

/** Checks that follow each other faster are not written down. */
const RESOLUTION_MS = 1_000;
/** The default interval of the timer, with some delay. A gap up to this length never restarts a count. */
const SHORT_GAP_MS = 75_000;
/** Shorter gaps may be runs that a fast timer has skipped, for example while another manager was at work. */
const SLOW_TIMER_MS = 240_000;
/** So many long gaps in a row, equal within this share, are the interval of a slow timer. */
const [REGULAR_GAPS, JITTER] = [3, 0.05];

/**
 * The members that hold the quorum report this node's member as dead (S4), or it has no member and cannot get one. A unit that
 * an operator has stopped is not down, nor is a member that still loads its data, joins, or has diverged.
 */
export function isDown(i: Input, node: HostNode): boolean {
  const member = memberOn(i.seen, node.name), facts = i.seen.nodes[node.name];
  if (i.seen.state !== "held" || i.seen.conflicts.length > 0 || facts === undefined) return false;
  if (facts.hold !== undefined) return false;
  // On a reinstalled host the unit is disabled although no operator has stopped the member.
  const isReinstalled = facts.latch === "none" && facts.data.state !== "present";
  const hold = member === undefined || isReinstalled ? "masked" : "stopped";
  if (facts.reached && heldByPerson(node, facts, hold)) return false;
  if (member === undefined) return cannotJoin(i, node) !== undefined;
  const isLoading = isStarting(facts) && !startsInVain(facts);
  return dead(member) && member.role === "voter" && !neverStarted(member) && !member.diverged && !isLoading;
}

/**
 * Adds the time since the last check to each node that is still down; the same object if nothing has changed. A node whose health
 * is unknown keeps its time and gains none.
 */
export function withDowntime(i: Input, nodes: readonly HostNode[]): Memory {
  const { memory, wallMs, seen, target: { policy: { replaceAfterMs = 0 } } } = i;
  const before = memory.down ?? {};
  const entries = nodes.flatMap((node) => {
    const known = before[node.name];
    const gap = wallMs - (known?.seenMs ?? wallMs);
    if (
      known !== undefined && gap >= 0 && gap < RESOLUTION_MS &&
      memberOn(seen, node.name)?.health !== "healthy"
    ) {
      return [[node.name, known] as const];
    }
    const counted = isDown(i, node);
    const isOpen = seen.state === "held" && memberOn(seen, node.name)?.health === "unknown";
    if (!counted && !(isOpen && known !== undefined)) return [];
    const first = known ?? { forMs: 0, sinceMs: wallMs, seenMs: wallMs };
    return [[node.name, advanced(first, wallMs, counted, replaceAfterMs)] as const];
  });
  const isSame = entries.length === Object.keys(before).length &&
    entries.every(([n, one]) => before[n] === one);
  return isSame ? memory : { ...memory, down: Object.fromEntries(entries) };
}

/**
 * One gap counts for at most half of `replaceAfterMs`, so that a clock that jumps uses no spare. A longer gap restarts the count: the
 * member may have been back meanwhile, and seen by another manager. Under a slow timer all gaps are long, so equal ones count in full.
 */
function advanced(known: Downtime, wallMs: number, counts: boolean, replaceAfterMs: number): Downtime {
  const { forMs, sinceMs = wallMs, seenMs, longGaps = [] } = known;
  const gap = Math.max(wallMs - seenMs, 0), half = Math.ceil(replaceAfterMs / 2);
  if (gap <= Math.max(half, SHORT_GAP_MS)) {
    // The checks of one run do not interrupt a row of long gaps.
    const kept = longGaps.length > 0 && gap < SHORT_GAP_MS / 2 && { longGaps };
    return { forMs: forMs + (counts ? Math.min(gap, half) : 0), sinceMs, seenMs: wallMs, ...kept };
  }
  const row = [...longGaps, gap].slice(-REGULAR_GAPS);
  const isRegular = counts && gap >= SLOW_TIMER_MS && row.length === REGULAR_GAPS &&
    row.every((one) => Math.abs(one - gap) <= gap * JITTER);
  return { forMs: isRegular ? replaceAfterMs : 0, sinceMs: wallMs, seenMs: wallMs, longGaps: row };
}

/** Several gaps in a row have each restarted the count, so it may never end. */
export function isCheckedTooRarely({ down }: Memory, node: string, { replaceAfterMs = 0 }: Policy): boolean {
  const known = down?.[node];
  return known?.longGaps?.length === REGULAR_GAPS && known.forMs < replaceAfterMs;
}

/** The snapshot for a replacement is taken this long before the replacement is due (S18). */
export const snapshotLeadMs = ({ replaceAfterMs = 0 }: Policy): number =>
  Math.min(replaceAfterMs / 2, 900_000);

/** The wall clock at which the next replacement, or its snapshot, is due. Infinity if none is ahead. */
export function nextDue({ down = {} }: Memory, policy: Policy): number {
  const { replaceAfterMs = 0 } = policy;
  return Math.min(
    ...Object.values(down).flatMap(({ forMs, seenMs }) =>
      [replaceAfterMs - snapshotLeadMs(policy), replaceAfterMs].filter((at) => at > forMs)
        .map((at) => seenMs + Math.max(at - forMs, RESOLUTION_MS))
    ),
  );
}
