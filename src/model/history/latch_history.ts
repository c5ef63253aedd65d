/**
 * What a latch records about the cluster's history. It can prove a rollback that the manager has forgotten
 * (docs/design/rollbacks.md).
 *
 * @module
 */
import type { Latch, NodeFacts } from "../facts/node.ts";
import { type Member, type Observation, takesPart, voters } from "../facts/observation.ts";
import type { LatchHistory, Position } from "./position.ts";

/** The maximum number of removed member ids that a latch records. */
const REMOVED_LIMIT = 16;

/** The serial number of the last accepted rollback (S32) that the node's latch records, or 0. */
export const latchedAcceptance = ({ latch }: NodeFacts): number =>
  typeof latch === "object" ? latch.history?.acceptance ?? 0 : 0;

/** The highest serial number of an accepted rollback that any node records, or 0. */
export const acceptanceOnNodes = ({ nodes }: Observation): number =>
  Math.max(0, ...Object.values(nodes).flatMap((facts) => [facts.acceptance ?? 0, latchedAcceptance(facts)]));

/**
 * Whether the node's latch was written after the last accepted rollback, which means that its member has served the
 * accepted history.
 */
export const hasAcceptedHistory = (facts: NodeFacts, seen: Observation): boolean =>
  latchedAcceptance(facts) >= acceptanceOnNodes(seen);

const servingLatches = (seen: Observation): readonly Latch[] =>
  voters(seen).filter(takesPart).map(({ node = "" }) => seen.nodes[node]?.latch)
    .filter((latch) => typeof latch === "object").filter(({ clusterId }) => clusterId === seen.clusterId);

/** Whether the node has a file of Quorate for this service. A reinstallation deletes them all. */
export const hasMarks = ({ latch, started, intent, join, joining, fenced }: NodeFacts): boolean =>
  [latch, started, intent].some((mark) => typeof mark === "object") || join !== undefined ||
  joining === true || fenced === "yes";

/** Whether a check has found both the running member and a mark on its host. */
function runsWithMarks({ id, node = "", health }: Member, { nodes }: Observation): boolean {
  const facts = nodes[node];
  if (facts === undefined || !hasMarks(facts)) return false;
  // After a join, the latches are written before the new member is seen healthy.
  const { identity } = facts.data;
  const runsOnOwnData = facts.process === "yes" && typeof identity === "object" && identity.memberId === id;
  return runsOnOwnData || health === "healthy";
}

/**
 * The ids of the voters whose hosts had marks, according to the latches. An entry counts only if the roster has that
 * member, because a stored list may also name a voter whose host was never reached.
 */
export const servedMemberIds = (seen: Observation): readonly string[] =>
  servingLatches(seen).flatMap(({ history, roster }) =>
    (history?.served ?? []).filter((id) => roster?.some(({ member }) => member === id) ?? true)
  );

/**
 * Whether the history in a healthy member's latch is up to date. A newer committed position alone does not require a
 * rewrite.
 */
export function hasCurrentHistory(facts: NodeFacts, seen: Observation): boolean {
  if (!hasAcceptedHistory(facts, seen)) return false;
  // The list `served` only matters for repairing a reinstalled host automatically, which needs a service that records
  // machine ids.
  if (facts.machine === undefined) return true;
  const served = typeof facts.latch === "object" ? facts.latch.history?.served ?? [] : [];
  return voters(seen).filter((member) => member.node !== facts.node && member.health === "healthy")
    .every((member) => served.includes(member.id) || !runsWithMarks(member, seen));
}

/** The member ids in the latches of the serving voters: the present ones first, and then those that were removed. */
export function knownMemberIds(seen: Observation): readonly string[] {
  const latches = servingLatches(seen);
  const inRosters = latches.flatMap(({ roster = [] }) => roster.map(({ member }) => member));
  return [...new Set([...inRosters, ...latches.flatMap(({ history }) => history?.removed ?? [])])];
}

/** The history to record in a latch that is written now. */
export function historyOf(seen: Observation, position: Position, wallMs: number): LatchHistory {
  const removed = knownMemberIds(seen).filter((known) => seen.members.every(({ id }) => id !== known));
  const recorded = servedMemberIds(seen);
  const hasServed = (member: Member): boolean => {
    const facts = seen.nodes[member.node ?? ""];
    // If this member is stopped before its latch is written, its host has lost nothing.
    const servesWithoutMarks = member.health === "healthy" && facts?.latch === "none" && !hasMarks(facts);
    return runsWithMarks(member, seen) || (recorded.includes(member.id) && !servesWithoutMarks);
  };
  return {
    clusterId: seen.clusterId ?? "",
    position,
    atMs: Math.round(wallMs),
    acceptance: acceptanceOnNodes(seen),
    removed: removed.slice(0, REMOVED_LIMIT),
    served: voters(seen).filter(hasServed).map(({ id }) => id),
  };
}
