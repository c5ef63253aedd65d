/**
 * What a latch records about the cluster's history. It can prove a rollback that the manager has forgotten
 * (docs/design/rollbacks.md).
 *
 * @module
 */
import type { Latch, NodeFacts } from "./node.ts";
import { type Member, type Observation, takesPart, voters } from "./observation.ts";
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

const healthyVoterIds = (seen: Observation): readonly string[] =>
  voters(seen).filter(({ health, node }) => health === "healthy" && node !== undefined).map(({ id }) => id);

function runsOnOwnData({ id, node = "" }: Member, { nodes }: Observation): boolean {
  const identity = nodes[node]?.data.identity;
  return nodes[node]?.process === "yes" && typeof identity === "object" && identity.memberId === id;
}

/** The ids of the voters that the latches record as having run. Each of those voters got its own latch at that time. */
export const servedMemberIds = (seen: Observation): readonly string[] =>
  servingLatches(seen).flatMap(({ history }) => history?.served ?? []);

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
  return healthyVoterIds(seen).every((id) => served.includes(id));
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
  // After a join, the latches are written before the new member is seen healthy, so count running voters too.
  const running = voters(seen).filter((member) => runsOnOwnData(member, seen)).map(({ id }) => id);
  const served = [...running, ...healthyVoterIds(seen), ...servedMemberIds(seen)];
  return {
    clusterId: seen.clusterId ?? "",
    position,
    atMs: Math.round(wallMs),
    acceptance: acceptanceOnNodes(seen),
    removed: removed.slice(0, REMOVED_LIMIT),
    served: voters(seen).map(({ id }) => id).filter((id) => served.includes(id)),
  };
}
