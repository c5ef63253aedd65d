/**
 * The invariants of what a command does to a node's process, data and marks.
 *
 * @module
 */
import { quorumOf } from "../../model/quorum/quorum.ts";
import type { Host } from "../host.ts";
import { differs } from "../inspections.ts";
import { holds, isVoter, majority, newer, votersOf } from "../peer.ts";
import { NOTICE_MS } from "../time.ts";
import type { World } from "../world.ts";
import { judgeRebuild } from "./hazards.ts";
import { known, type RunHistory } from "./invariants.ts";
import { mustTransfer, serves } from "./member_changes.ts";

/** The longest time between the stop and the start of a restart. */
const RESTART_MS = 300;

/** Checks the stop of a process, with which the cluster loses a vote. */
export function stops(world: World, host: Host, what: string): void {
  const { peer } = host;
  const leader = peer === undefined ? undefined : world.cluster.leaderOf(peer);
  if (!peer?.ready || leader === undefined || !isVoter(leader.electorate, peer.id)) return;
  const all = votersOf(leader.electorate);
  const up = all.filter((member) => serves(world, leader, member));
  const had = quorumOf(all.length, up.length);
  const has = quorumOf(all.length, up.filter((member) => member.id !== peer.id).length);
  if (what === "restarting" && has.margin < 0 && world.cluster.mayPause?.(host)) return;
  // If the leader stops, the other members elect a new one, each by its own member list.
  const others = [...world.cluster.peers].filter((other) =>
    other !== peer && other.disk.realm === leader.disk.realm && other.listensAt <= world.time.now &&
    world.linked(other.host, leader.host)
  );
  const heir = peer === leader &&
    others.some(({ electorate, id }) => isVoter(electorate, id) && majority(electorate, others));
  // After a recovery, a service that needs restarts to grow may be interrupted until it has three voters.
  const grows = had.voters < 3 &&
    [...world.hosts.values()].some((other) => other.marks.get("latch")?.has("former"));
  const lost = had.voters > 1 && had.margin >= 0 && has.margin < 0 && !heir && !grows;
  if (lost && world.time.now - world.lastFault > NOTICE_MS) {
    world.violate(
      "no action of ours costs the quorum",
      `${what} ${host.name} leaves ${has.healthy} of ${has.voters} voters`,
    );
  }
  // A server that is still counted, but is no longer a member, is leaving anyway.
  const down = all.some((member) => !up.includes(member) && isVoter(leader.members, member.id));
  if (
    had.healthy > 1 && down && up.some((member) => member.id === peer.id) && known(world) &&
    !differs(world, peer)
  ) {
    world.violate("no safety is spent while a voter is out of order", `${what} ${host.name}`);
  }
  if (peer === leader && mustTransfer(world, had)) {
    world.violate("the leader hands over first", `${what} ${host.name}`);
  }
}

/** Checks the stop of a process that is restarted at once. Its binary must be able to start. */
export function restarts(world: World, host: Host): void {
  // Without a quorum, any restart is permitted, because it cannot make things worse.
  const isAvoidable = !host.passedRestartPreflight && host.peer !== undefined &&
    world.cluster.leaderOf(host.peer) !== undefined;
  const why = host.peer?.ready
    ? world.cluster.unsuited?.(host) ?? (isAvoidable ? host.broken : undefined)
    : undefined;
  host.passedRestartPreflight = false;
  if (why !== undefined && known(world)) {
    world.violate("no member is restarted that would not come back", `${host.name}: ${why}`);
  }
}

/** Checks a run that stops a process which it has started. A start that is still in progress must not be treated as failed. */
export function abortsStart(world: World, host: Host, { target }: RunHistory): void {
  const goesOn = host.process && !host.peer?.ready && host.restarts === 0;
  if (goesOn && world.time.now - host.startedAt < target.policy.joinTimeoutMs) {
    world.violate("a member that starts is given its time", `${host.name} is stopped`);
  }
}

/** The host has committed a write that the leader lacks, and an operator has accepted that rollback. */
function isGivenUp(world: World, { volume: { disk } }: Host): boolean {
  const [leader] = world.leaders();
  if (disk === undefined || leader === undefined || !world.host(leader.host).marks.has("accepted")) {
    return false;
  }
  return !holds(leader.disk.log, disk.commit);
}

/** Checks the renaming of a data directory. */
export function setsAside(world: World, host: Host, by: RunHistory): void {
  const { disk } = host.volume;
  if (disk === undefined) return;
  const { memberId, realm } = disk;
  const served = world.leaders()[0]?.disk.realm;
  const isRequested = by.rebuilds === host.name || isGivenUp(world, host);
  const mayRebuild = by.case === "rebuild" &&
    (isRequested || (disk.damage?.proof ?? "none") !== "none");
  // Where ids are names, the data of a removed member has the id of its successor.
  const isFormer = world.cluster.namesMembers === true && world.cluster.blank(disk);
  if (by.case === "rebuild" && !isRequested) {
    if (disk.damage === undefined) {
      world.violate("intact data is never set aside unattended", `${host.name} is rebuilt`);
    }
    if (host.broken !== undefined && !host.wasStartedEmpty) {
      world.violate("data stays while its unit cannot start without it", `${host.name}: ${host.broken}`);
    }
    host.wasStartedEmpty = false;
  }
  const isClone = host.moved?.disk === disk &&
    [...world.hosts.values()].some((other) =>
      other !== host && other.peer?.id === memberId && world.isCopy(other)
    );
  if (mayRebuild) judgeRebuild(world, host);
  else if (
    served === realm && disk.torn !== true && !isFormer && !isClone &&
    world.record()?.some((member) =>
      member.id === memberId && (member.role !== "learner" || !world.cluster.listsRunningLearners)
    )
  ) {
    world.violate("data of a current member stays", `${host.name} sets the data of member ${memberId} aside`);
  }
  if (served !== undefined && served !== realm && !disk.pristine && !world.givenUp.has(realm)) {
    world.violate("data of another cluster stays", `${host.name} sets that of ${disk.clusterId} aside`);
  }
  if (world.acknowledged !== undefined && world.isCopy(host)) {
    const others = [...world.hosts.values()].filter((other) =>
      other !== host && other.volume === other.own && world.isCopy(other)
    );
    if (others.length === 0) world.violate("the last copy stays", `${host.name} sets it aside`);
  }
  if (host.process) world.violate("nothing runs on data that is set aside", `${host.name} runs`);
}

/**
 * S19: checks the activation of a new cluster. No member may serve, every reachable node with data must be fenced, and no
 * reachable disk may be newer.
 */
export function succeeds(world: World, host: Host, { gone }: RunHistory): void {
  const { next } = host;
  const serving = world.leaders()[0];
  if (serving !== undefined) {
    world.violate("never two clusters", `${host.name} is made another one while ${serving.host} leads`);
  }
  for (const other of world.hosts.values()) {
    const disk = other.volume.disk;
    if (other === host || !other.awake || disk === undefined || disk.pristine || disk.realm === next?.realm) {
      continue;
    }
    if (!other.fence && world.time.now - world.lastRepair > NOTICE_MS) {
      world.violate(
        "who could serve beside it is fenced",
        `${other.name} is not, and ${host.name} is made another cluster`,
      );
    }
    const own = host.volume.disk;
    const more = world.restored === undefined && disk.realm === own?.realm && disk.damage === undefined &&
      newer(disk.log, own.log);
    if (more && !gone.includes(other.name) && world.time.now - world.lastRepair > NOTICE_MS) {
      world.violate("the most advanced disk is taken", `${other.name} goes further than ${host.name}`);
    }
  }
  // Writes that no disk has were lost with the majority, and the operator has accepted that. Everything in the log is kept.
  // A monitor that has copied the store and never voted still has a realm of its own.
  for (const realm of [host.volume.disk?.realm, world.acknowledgedIn]) {
    if (realm !== undefined) world.givenUp.add(realm);
  }
  if (world.restored !== undefined) {
    [...world.hosts.values()].forEach(({ own: { disk } }) => disk && world.givenUp.add(disk.realm));
  }
  if (world.restored !== undefined || !world.isCopy(host)) world.acknowledged = undefined;
  world.acknowledgedIn = undefined;
}

/** S1: checks the deletion of a latch, which allows a new bootstrap. No disk may hold data of that cluster. */
export function forgets(world: World, host: Host, cluster: string | undefined): void {
  const holder = [...world.hosts.values()].find(({ own: { disk } }) =>
    disk && disk.clusterId === cluster && !world.cluster.blank(disk)
  );
  if (holder) {
    world.violate("absent means proven absent", `${host.name} forgets a cluster that ${holder.name} holds`);
  }
}

/** Checks the deletion of a data directory. */
export function deletes(world: World, host: Host): void {
  if (host.volume.disk === undefined) return;
  world.violate(
    "data is set aside, never deleted",
    `${host.name} deletes that of member ${host.volume.disk.memberId}`,
  );
}

/** Checks the first start of a process as `new`. No host may hold data of another cluster. */
export function startsNew(world: World, host: Host): void {
  const realm = world.cluster.realmTold(host);
  const other = [...world.hosts.values()].find(({ own }) =>
    own.disk !== undefined && !own.disk.pristine && own.disk.realm !== realm
  );
  if (other !== undefined) {
    world.violate(
      "absent means proven absent",
      `${host.name} starts as new, and ${other.name} holds data of ${other.own.disk?.clusterId}`,
    );
  }
}

/**
 * Checks the start of a wiped member under its old id. That member may vote, and together with a member that lags, it forms
 * a majority that lacks acknowledged writes. That is only ruled out if a majority has served without it since the wipe.
 */
function startsEmpty(world: World, host: Host): void {
  if (!world.cluster.votesEmpty(host) || world.acknowledged === undefined || host.marks.has("intent")) return;
  const recorded = world.recorded.has(world.model.peerUrl(host.node));
  const served = host.wasServedWithout || world.leaders().some((l) => l.host !== host.name);
  if (recorded && !served && known(world) && world.time.now - world.lastElection > NOTICE_MS) {
    world.violate(
      "who lost its data starts only beside a majority of the others",
      `${host.name} starts without any`,
    );
  }
}

/**
 * Checks the start of a unit. It must not be a member's unit that an operator has stopped and disabled. During a bootstrap
 * the playbook itself disables the unit, so an operator's action cannot be recognized.
 */
export function starts(world: World, host: Host): void {
  startsEmpty(world, host);
  const { disk } = host.volume;
  // A member without a vote gets the missing data from the leader, also over the data of a former member of this host.
  const url = world.model.peerUrl(host.node);
  const observes =
    world.record()?.some((member) => member.peerUrls.includes(url) && member.role !== "voter") === true;
  // A disk that was lost during a restart is excused, because no check runs between the stop and the start.
  if (disk?.torn === true && !observes && world.time.now - host.lostAt > RESTART_MS) {
    world.violate(
      "what is left of a server's data is not started",
      `${host.name} has lost one of its two disks`,
    );
  }
  if (host.marks.has("intent") && !host.marks.has("latch")) return;
  const since = host.stoppedByPerson;
  const member = world.record()?.find((member) => member.id === host.volume.disk?.memberId);
  if (since !== undefined && member !== undefined && world.time.now - since > NOTICE_MS) {
    world.violate("a person's word on a unit is respected", `${host.name} is started`);
  }
}
