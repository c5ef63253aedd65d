/**
 * The invariants of a change of the member list.
 *
 * @module
 */
import type { RecordedMember } from "../../model/facts/node.ts";
import { type Quorum, quorumOf } from "../../model/quorum/quorum.ts";
import type { Host } from "../host.ts";
import { differs } from "../inspections.ts";
import { emptyLog, isVoter, type SimulatedPeer, votersOf } from "../peer.ts";
import { NOTICE_MS } from "../time.ts";
import type { World } from "../world.ts";
import { known, type RunHistory } from "./invariants.ts";

/** Whether S11 requires a leadership transfer: another member could lead, and the leader has led for long enough to be known. */
export const mustTransfer = (world: World, had: Quorum): boolean =>
  world.cluster.handsOver && had.healthy > 1 && known(world) &&
  world.time.now - world.lastElection > NOTICE_MS;

/** Checks a `member add`, `remove`, `promote` or `update`, which changes the member list from `before` to `after`. */
export function judgeMemberChange(
  world: World,
  by: RunHistory,
  what: string,
  leader: SimulatedPeer,
  before: readonly RecordedMember[],
  after: readonly RecordedMember[],
  has = quorumAround(world, leader, after),
): void {
  const had = quorumAround(world, leader, before);
  const removed = before.find((member) => after.every((a) => a.id !== member.id));
  // A member that returns to the list, and has kept running, is not new.
  const added = after.find((member) =>
    before.every((b) => b.id !== member.id) && !world.cluster.started(member)
  );
  if (had.margin >= 0 && has.margin < 0 && world.time.now - world.lastFault > NOTICE_MS) {
    world.violate(
      "no action of ours costs the quorum",
      `${what} leaves ${has.healthy} of ${has.voters} voters`,
    );
  }
  // A voter that cannot write answers its peers, so only its own host shows the fault.
  const isHidden = (member: RecordedMember): boolean =>
    quorumAround(world, leader, [member]).healthy > 0 &&
    world.time.now - (by.missed.get(world.nodeOf(member)?.name ?? "") ?? -Infinity) <= NOTICE_MS;
  const down = votersOf(before).find((member) =>
    member.id !== removed?.id && !serves(world, leader, member) && !isHidden(member)
  );
  // The vote of a member that lacks acknowledged writes adds no safety, and S27 allows no other removal first.
  const isDiverged = removed !== undefined && serves(world, leader, removed) &&
    [...world.cluster.peers].some((peer) =>
      peer.id === removed.id && peer.disk.gaps?.length && differs(world, peer)
    );
  if (down !== undefined && has.margin < had.margin && !isDiverged && known(world)) {
    world.violate(
      "no safety is spent while a voter is out of order",
      `${what} while ${down.name || down.id} is down: margin ${had.margin} to ${has.margin}`,
    );
  }
  const isJoining = (member: RecordedMember) => member.role === "learner" || member.name === "";
  if (added !== undefined && before.some(isJoining)) {
    world.violate(
      "one membership change at a time",
      `${what} while ${before.find(isJoining)?.id} has not joined`,
    );
  }
  const unstarted = votersOf(after).find((member) => !world.cluster.started(member));
  if (
    unstarted !== undefined && !before.some((member) => member.id === unstarted.id && member.role === "voter")
  ) {
    world.violate("no voter that never started", `${what} makes ${unstarted.id} a voter before it runs`);
  }
  if (by.target.policy.backup !== false && !by.snapshot) judgeWithoutSnapshot(world, by, what, removed);
  if (removed?.id === leader.id && mustTransfer(world, had)) {
    world.violate("the leader hands over first", what);
  }
  if (added !== undefined) judgeRegistration(world, what, added);
  if (removed !== undefined && removed.role === "voter" && world.cluster.started(removed)) {
    judgeRemoval(world, by, what, leader, removed, before);
  }
  if (votersOf(after).length > votersOf(before).length) by.addsVoter();
}

/** S18: only a repair may come before its snapshot, and a retry or the replacement of a dead member may use a recent one. */
function judgeWithoutSnapshot(
  world: World,
  by: RunHistory,
  what: string,
  removed: RecordedMember | undefined,
): void {
  const isRecent = world.time.now - by.storedAt <= 3_600_000 + by.target.policy.deadlineMs;
  if (isRecent && (by.storedFor === by.change || (by.case === "replace" && by.hadSpares))) return;
  // `judgeRemoval` checks that a member which is repaired as wiped has no data. A join that fails removes its learner.
  if (by.case === "repairWiped" || (by.case === "add" && removed?.role !== "voter")) by.owesSnapshot = true;
  else world.violate("the members change only after a snapshot", what);
}

/** Whether the leader can reach the member, and the member can write. */
export const serves = (world: World, leader: SimulatedPeer, member: RecordedMember): boolean =>
  [...world.cluster.peers].some((peer) =>
    peer.id === member.id && peer.disk.realm === leader.disk.realm && peer.listensAt <= world.time.now &&
    (peer === leader || (!peer.cannotLog && world.linked(peer.host, leader.host)))
  );

/** The quorum of a member list, counting only the voters that this leader can reach. */
export const quorumAround = (world: World, leader: SimulatedPeer, config: readonly RecordedMember[]) =>
  quorumOf(
    votersOf(config).length,
    [...world.cluster.peers].filter((peer) =>
      peer.disk.realm === leader.disk.realm && isVoter(config, peer.id) &&
      (peer === leader || (world.linked(peer.host, leader.host) && peer.listensAt <= world.time.now))
    ).length,
  );

function judgeRegistration(world: World, what: string, added: RecordedMember): void {
  const host = [...world.hosts.values()].find((other) =>
    added.peerUrls.includes(world.model.peerUrl(other.node))
  );
  if (host === undefined || !known(world)) return;
  if (host.fence || !host.unit.loaded || (host.volume.disk !== undefined)) {
    world.violate("a node is made ready before it is registered", what);
  }
  // Only etcd is checked. In the other services a learner does not count, and is removed again if it does not start.
  if (world.cluster.notifies) judgeStart(world, what, host);
}

/** Checks that a joining node already runs, or that no known fault prevents its start or makes the start harmful. */
function judgeStart(world: World, what: string, host: Host): void {
  const why = host.peer?.ready || world.lacks("preflight")
    ? undefined
    : host.broken ?? world.cluster.unsuited?.(host);
  if (why !== undefined && known(world)) {
    world.violate(
      "no member gives its seat up for a node that cannot start",
      `${what}: ${host.name}: ${why}`,
    );
  }
}

function judgeRemoval(
  world: World,
  by: RunHistory,
  what: string,
  leader: SimulatedPeer,
  removed: RecordedMember,
  before: readonly RecordedMember[],
): void {
  const { desired, spares = [], policy } = by.target;
  const hosts = [...world.hosts.values()];
  const cap = Math.max(1, Math.floor((by.voters - 1) / 2));
  const planned = by.case === "remove" || by.case === "replace";
  // A removal does not count if the replacement has joined.
  const joined = by.promoted || votersOf(before).length > by.voters;
  // An operator may have registered the successor as a voter, so that it needs no promotion.
  const isSucceeded = votersOf(before).some((member) =>
    world.nodeOf(member)?.name === by.successor && serves(world, leader, member)
  );
  // A request that has timed out is sent again.
  const isRepeated = by.lastRemoved === removed.id;
  by.lastRemoved = removed.id;
  if (planned && !joined && !isSucceeded && !isRepeated && by.removed++ >= cap) {
    world.violate(
      "one run removes a minority at most",
      `${what}, the ${by.removed}th of ${by.voters} voters`,
    );
  }
  const stays = votersOf(before).some((member) =>
    [...desired, ...spares].some((node) => member.peerUrls.includes(world.model.peerUrl(node)))
  );
  if (planned && !policy.moveAll && !stays && known(world)) {
    world.violate("a config that keeps no member is not followed", what);
  }
  // A member that boots on an empty disk writes its id there before it exits. That is not its former data.
  const holder = hosts.find(({ own: { disk } }) =>
    disk?.memberId === removed.id && disk.log !== emptyLog && !disk.pristine
  );
  if (by.case === "repairWiped" && holder !== undefined && by.rebuilds !== holder.name) {
    world.violate(
      "only what is gone for good is repaired as wiped",
      `${what}: ${holder.name} holds its data`,
    );
  }
  if (by.successor !== undefined && !joined) judgeStart(world, what, world.host(by.successor));
  // A member on a full disk can fail at its next write, so it is unhealthy (S5).
  const isFull = [...world.cluster.peers].some((peer) =>
    peer.id === removed.id && world.host(peer.host).full
  );
  const isHealthy = serves(world, leader, removed) && !isFull && world.time.now - world.lastCut > NOTICE_MS;
  const peer = [...world.cluster.peers].find((peer) => peer.id === removed.id);
  const isKnownHealthy = isHealthy && known(world) && peer?.ready && !differs(world, peer) &&
    world.time.now - peer.listensAt > NOTICE_MS;
  if (by.case === "replace" && !joined && isKnownHealthy) {
    world.violate("who is well is not replaced as dead", what);
  }
  const joiner = planned && isKnownHealthy ? earlierJoinerNeeding(world, by, peer, before) : undefined;
  if (joiner !== undefined) {
    world.violate("a join is confirmed before its witness leaves", `${what}: ${joiner.name} has the mark`);
  }
  const isUnpermitted = desired.length < (policy.minMembers ?? 3) && votersOf(before).length <= 3;
  if (by.case === "remove" && isUnpermitted && isKnownHealthy && by.lostLines.includes(peer.host)) {
    world.violate("a config that is cut off shrinks no cluster", what);
  }
}

/** A voter of an earlier change whose mark names this witness, on a host that the run has reached. */
function earlierJoinerNeeding(
  world: World,
  by: RunHistory,
  witness: SimulatedPeer,
  members: readonly RecordedMember[],
): Host | undefined {
  if (world.host(witness.host).marks.has("witnesses")) return undefined;
  return [...world.hosts.values()].find(({ name, peer, marks }) =>
    name !== by.successor && !by.missed.has(name) && peer !== undefined && isVoter(members, peer.id) &&
    marks.get("witnesses")?.get("witnesses")?.split(",").includes(witness.id)
  );
}
