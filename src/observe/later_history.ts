/**
 * Finds the disks and latches that show a later history than the serving cluster has (S32). The argument is in
 * docs/design/rollbacks.md. Pure.
 *
 * A disk counts only if it is intact, and has the ids of its latch. Without a latch, it must be that of a listed
 * member. The disk of an etcd or ZooKeeper that lists no other member does not count, because it may have run alone.
 * Neither does a possible copy, which may have served in a copy of the cluster. While S27 reports diverged data, no
 * disk counts, because the counters of a member with wrong data may be too high.
 *
 * @module
 */
import { hasAcceptedHistory, knownMemberIds, latchedAcceptance } from "../model/history/latch_history.ts";
import type { Latch, NodeFacts } from "../model/facts/node.ts";
import { memberById, memberOn, type Observation, takesPart } from "../model/facts/observation.ts";
import { isCounter, type Position, type Rollback } from "../model/history/position.ts";
import { rollbackOfCounters } from "./position.ts";

/** What one node has stored about the cluster's history. */
export interface StoredHistory {
  readonly node: string;
  readonly source: "disk" | "latch";
  /** The position that the node has stored. If the cluster later reports a lower one, it was rolled back. */
  readonly position: Position;
  /** A wall-clock time at which the node's member still served, if its latch has one. */
  readonly atMs: number | undefined;
  /** The latch's own member id, and the removed ids that it records. Only for a service that never reuses an id. */
  readonly members?: { readonly own: string; readonly removed: readonly string[] };
}

export function isServing(seen: Observation, node: string): boolean {
  const member = memberOn(seen, node);
  return member !== undefined && takesPart(member);
}

/** The histories on all nodes. Each node's disk comes before its latch, because the disk is usually newer. */
export function storedHistories(seen: Observation, hasUniqueIds: boolean): readonly StoredHistory[] {
  return Object.values(seen.nodes).flatMap((facts): readonly StoredHistory[] => {
    const { node } = facts;
    if (mayBeClone(facts, seen)) return [];
    // Skip a history from before the last accepted rollback. It cannot prove a new rollback, and matters only if it
    // could keep a stopped voter from starting.
    if (!hasAcceptedHistory(facts, seen) && !isStoppedVoter(seen, facts)) return [];
    const latch = ownLatch(facts, seen);
    const atMs = latch?.history?.atMs;
    const onDisk = hasOwnDisk(facts, seen) ? facts.storedPositions ?? [] : [];
    const disks = onDisk.filter((position) => Object.values(position).every(isCounter))
      .map((position) => ({ node, source: "disk", position, atMs } as const));
    if (latch?.history === undefined) return disks;
    const { position, removed } = latch.history;
    const members = hasUniqueIds && { members: { own: latch.memberId, removed } };
    return [...disks, { node, source: "latch", position, atMs, ...members }];
  });
}

/**
 * Whether the node may be a clone. A clone has the ids of a member on another machine, and may have served in a copy of
 * the cluster.
 */
function mayBeClone({ node, latch, possibleCopy }: NodeFacts, seen: Observation): boolean {
  const latchedMember = typeof latch === "object" ? memberById(seen, latch.memberId) : undefined;
  return possibleCopy !== undefined || (latchedMember !== undefined && latchedMember.node !== node);
}

const ownLatch = ({ latch }: NodeFacts, { clusterId }: Observation): Latch | undefined =>
  typeof latch === "object" && latch.clusterId === clusterId ? latch : undefined;

/** Whether the node's disk belongs to a member of this cluster that does not serve. */
function hasOwnDisk(facts: NodeFacts, seen: Observation): boolean {
  const { state, identity, common } = facts.data;
  if (state !== "present" || typeof identity !== "object" || identity.clusterId !== seen.clusterId) {
    return false;
  }
  // Skip a node that ran a separate cluster, whose writes were never this cluster's, and a fenced node, whose data was
  // already given up.
  if (facts.impostor !== undefined || facts.fenced === "yes" || isServing(seen, facts.node)) return false;
  if (facts.latch !== "none") return ownLatch(facts, seen)?.memberId === identity.memberId;
  return common !== true && memberOn(seen, facts.node)?.id === identity.memberId;
}

/** Whether the node has the data of a voter that does not serve. Quorate would start that voter. */
function isStoppedVoter(seen: Observation, { node, data: { state, identity } }: NodeFacts): boolean {
  const member = memberOn(seen, node);
  if (member?.role !== "voter" || takesPart(member)) return false;
  return state === "present" && typeof identity === "object" && identity.memberId === member.id;
}

/** The rollback that a stored history shows. It is a proof only if the cluster was read after that history. */
export function rollbackOfHistory(
  stored: StoredHistory,
  seen: Observation,
  current: Position,
  wallMs: number,
): Rollback | undefined {
  const { node, source, position, atMs = wallMs } = stored;
  const shownBy = { node, source };
  const ofCounters = rollbackOfCounters({ position, atMs }, current, wallMs);
  if (ofCounters !== undefined) return { ...ofCounters, shownBy };

  const removedMember = returnedMember(stored, seen);
  if (removedMember === undefined) return undefined;
  const committed = String(stored.members?.removed.length);
  return { counter: "removals", committed, committedMs: atMs, removedMember, foundMs: wallMs, shownBy };
}

function returnedMember({ members }: StoredHistory, seen: Observation): string | undefined {
  if (members === undefined) return undefined;
  // If the serving members know the latch's own member, they share its history, so this is no rollback. An operator has
  // then added the old disk again.
  if (memberById(seen, members.own) !== undefined || knownMemberIds(seen).includes(members.own)) {
    return undefined;
  }
  return members.removed.find((id) => memberById(seen, id) !== undefined);
}

/** The nodes that an accepted rollback has marked, and that still have the discarded history. */
export const markedAsGivenUp = (seen: Observation): readonly string[] =>
  Object.values(seen.nodes).filter((facts) => {
    const { givenUp, acceptance = 0, data: { state, identity } } = facts;
    if (state !== "present" || typeof identity !== "object") return false;
    if (identity.clusterId !== givenUp?.clusterId || identity.memberId !== givenUp.memberId) return false;
    return latchedAcceptance(facts) < acceptance && !facts.joining && !isServing(seen, facts.node);
  }).map(({ node }) => node);
