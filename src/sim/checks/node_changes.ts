/**
 * The invariants of what a command does to a node's process, data and marks.
 *
 * @module
 */
import { quorumOf } from "../../model/quorum.ts";
import type { Host } from "../host.ts";
import { differs } from "../inspections.ts";
import { isVoter, majority, newer, votersOf } from "../peer.ts";
import { NOTICE_MS } from "../time.ts";
import type { World } from "../world.ts";
import { judgeRebuild } from "./hazards.ts";
import { known, type RunHistory } from "./invariants.ts";
import { mustTransfer, serves } from "./member_changes.ts";

/** The longest time between the stop and the start of a restart. */
const RESTART_MS = 300;

/** A process is stopped, so the cluster loses its vote. */
export function stops(w: World, h: Host, what: string): void {
  const { peer } = h;
  const leader = peer === undefined ? undefined : w.cluster.leaderOf(peer);
  if (!peer?.ready || leader === undefined || !isVoter(leader.electorate, peer.id)) return;
  const all = votersOf(leader.electorate);
  const up = all.filter((m) => serves(w, leader, m));
  const had = quorumOf(all.length, up.length);
  const has = quorumOf(all.length, up.filter((m) => m.id !== peer.id).length);
  if (what === "restarting" && has.margin < 0 && w.cluster.mayPause?.(h)) return;
  // If it is the leader, the other members then elect by their own lists.
  const others = [...w.cluster.peers].filter((p) =>
    p !== peer && p.disk.realm === leader.disk.realm && p.listensAt <= w.time.now &&
    w.linked(p.host, leader.host)
  );
  const heir = peer === leader &&
    others.some((p) => isVoter(p.electorate, p.id) && majority(p.electorate, others));
  // After a recovery the service may stop until it has three voters, if it needs restarts to grow.
  const grows = had.voters < 3 && [...w.hosts.values()].some((x) => x.marks.get("latch")?.has("former"));
  const lost = had.voters > 1 && had.margin >= 0 && has.margin < 0 && !heir && !grows;
  if (lost && w.time.now - w.lastFault > NOTICE_MS) {
    w.violate(
      "no action of ours costs the quorum",
      `${what} ${h.name} leaves ${has.healthy} of ${has.voters} voters`,
    );
  }
  // A server that is still counted, but is no longer a member, is leaving anyway.
  const down = all.some((m) => !up.includes(m) && isVoter(leader.members, m.id));
  if (had.healthy > 1 && down && up.some((m) => m.id === peer.id) && known(w) && !differs(w, peer)) {
    w.violate("no safety is spent while a voter is out of order", `${what} ${h.name}`);
  }
  if (peer === leader && mustTransfer(w, had)) {
    w.violate("the leader hands over first", `${what} ${h.name}`);
  }
}

/** A process is stopped to be started again at once: its binary must then be able to start. */
export function restarts(w: World, h: Host): void {
  // Without a quorum, every start is worth a try.
  const isAvoidable = !h.passedRestartPreflight && h.peer !== undefined &&
    w.cluster.leaderOf(h.peer) !== undefined;
  const why = h.peer?.ready ? w.cluster.unsuited?.(h) ?? (isAvoidable ? h.broken : undefined) : undefined;
  h.passedRestartPreflight = false;
  if (why !== undefined && known(w)) {
    w.violate("no member is restarted that would not come back", `${h.name}: ${why}`);
  }
}

/** A run stops what it has started. A start that is still in progress must not be treated as failed. */
export function abortsStart(w: World, h: Host, { target }: RunHistory): void {
  const goesOn = h.process && !h.peer?.ready && h.restarts === 0;
  if (goesOn && w.time.now - h.startedAt < target.policy.joinTimeoutMs) {
    w.violate("a member that starts is given its time", `${h.name} is stopped`);
  }
}

/** A data directory is renamed. */
export function setsAside(w: World, h: Host, by: RunHistory): void {
  const { disk } = h.volume;
  if (disk === undefined) return;
  const { memberId, realm } = disk;
  const served = w.leaders()[0]?.disk.realm;
  const mayRebuild = by.case === "rebuild" &&
    (by.rebuilds === h.name || (disk.damage?.proof ?? "none") !== "none");
  // Where ids are names, the data of a removed member has the id of its successor.
  const isFormer = w.cluster.namesMembers === true && w.cluster.blank(disk);
  if (by.case === "rebuild" && by.rebuilds !== h.name) {
    if (disk.damage === undefined) {
      w.violate("intact data is never set aside unattended", `${h.name} is rebuilt`);
    }
    if (h.broken !== undefined && !h.wasStartedEmpty) {
      w.violate("data stays while its unit cannot start without it", `${h.name}: ${h.broken}`);
    }
    h.wasStartedEmpty = false;
  }
  if (mayRebuild) judgeRebuild(w, h);
  else if (
    served === realm && disk.torn !== true && !isFormer &&
    w.record()?.some((m) => m.id === memberId && (m.role !== "learner" || !w.cluster.listsRunningLearners))
  ) {
    w.violate("data of a current member stays", `${h.name} sets the data of member ${memberId} aside`);
  }
  if (served !== undefined && served !== realm && !disk.pristine && !w.givenUp.has(realm)) {
    w.violate("data of another cluster stays", `${h.name} sets that of ${disk.clusterId} aside`);
  }
  if (w.acknowledged !== undefined && w.isCopy(h)) {
    const others = [...w.hosts.values()].filter((x) => x !== h && x.volume === x.own && w.isCopy(x));
    if (others.length === 0) w.violate("the last copy stays", `${h.name} sets it aside`);
  }
  if (h.process) w.violate("nothing runs on data that is set aside", `${h.name} runs`);
}

/** S19: a new cluster is activated. No member serves, every reachable node with data is fenced, and no reachable disk is newer. */
export function succeeds(w: World, h: Host, { gone }: RunHistory): void {
  const { next } = h;
  const serving = w.leaders()[0];
  if (serving !== undefined) {
    w.violate("never two clusters", `${h.name} is made another one while ${serving.host} leads`);
  }
  for (const x of w.hosts.values()) {
    const disk = x.volume.disk;
    if (x === h || !x.awake || disk === undefined || disk.pristine || disk.realm === next?.realm) continue;
    if (!x.fence && w.time.now - w.lastRepair > NOTICE_MS) {
      w.violate(
        "who could serve beside it is fenced",
        `${x.name} is not, and ${h.name} is made another cluster`,
      );
    }
    const own = h.volume.disk;
    const more = w.restored === undefined && disk.realm === own?.realm && disk.damage === undefined &&
      newer(disk.log, own.log);
    if (more && !gone.includes(x.name) && w.time.now - w.lastRepair > NOTICE_MS) {
      w.violate("the most advanced disk is taken", `${x.name} goes further than ${h.name}`);
    }
  }
  // Writes that no disk has were lost with the majority, and the operator has accepted that. Everything in the log is kept.
  // A monitor that has copied the store and never voted still has a realm of its own.
  for (const realm of [h.volume.disk?.realm, w.acknowledgedIn]) if (realm !== undefined) w.givenUp.add(realm);
  if (w.restored !== undefined) {
    [...w.hosts.values()].forEach(({ own: { disk } }) => disk && w.givenUp.add(disk.realm));
  }
  if (w.restored !== undefined || !w.isCopy(h)) w.acknowledged = undefined;
  w.acknowledgedIn = undefined;
}

/** S1: a latch is deleted, which allows a new bootstrap. No disk may hold data of that cluster. */
export function forgets(w: World, h: Host, cluster: string | undefined): void {
  const holder = [...w.hosts.values()].find(({ own: { disk } }) =>
    disk && disk.clusterId === cluster && !w.cluster.blank(disk)
  );
  if (holder) {
    w.violate("absent means proven absent", `${h.name} forgets a cluster that ${holder.name} holds`);
  }
}

/** A data directory is deleted. */
export function deletes(w: World, h: Host): void {
  if (h.volume.disk === undefined) return;
  w.violate("data is set aside, never deleted", `${h.name} deletes that of member ${h.volume.disk.memberId}`);
}

/** A process starts for the first time as `new`. No host may hold data of another cluster. */
export function startsNew(w: World, h: Host): void {
  const realm = w.cluster.realmTold(h);
  const other = [...w.hosts.values()].find(({ own }) =>
    own.disk !== undefined && !own.disk.pristine && own.disk.realm !== realm
  );
  if (other !== undefined) {
    w.violate(
      "absent means proven absent",
      `${h.name} starts as new, and ${other.name} holds data of ${other.own.disk?.clusterId}`,
    );
  }
}

/**
 * A wiped member that returns under its old id may vote. With a member that lags, it forms a majority that lacks acknowledged
 * writes. That is only ruled out if a majority has served without it since the wipe.
 */
function startsEmpty(w: World, h: Host): void {
  if (!w.cluster.votesEmpty(h) || w.acknowledged === undefined || h.marks.has("intent")) return;
  const recorded = w.recorded.has(w.model.peerUrl(h.node));
  const served = w.leaders().some((l) => l.host !== h.name);
  if (recorded && !served && known(w) && w.time.now - w.lastElection > NOTICE_MS) {
    w.violate(
      "who lost its data starts only beside a majority of the others",
      `${h.name} starts without any`,
    );
  }
}

/**
 * A unit is started. It must not be a member's unit that an operator has stopped and disabled. During a bootstrap the playbook
 * itself disables the unit, so an operator's action cannot be recognized.
 */
export function starts(w: World, h: Host): void {
  startsEmpty(w, h);
  const { disk } = h.volume;
  // A member without a vote gets the missing data from the leader, also over the data of a former member of this host.
  const url = w.model.peerUrl(h.node);
  const observes = w.record()?.some((m) => m.peerUrls.includes(url) && m.role !== "voter") === true;
  // No check runs between the stop and the start of a restart.
  if (disk?.torn === true && !observes && w.time.now - h.lostAt > RESTART_MS) {
    w.violate("what is left of a server's data is not started", `${h.name} has lost one of its two disks`);
  }
  if (h.marks.has("intent") && !h.marks.has("latch")) return;
  const since = h.stoppedByPerson;
  const member = w.record()?.find((m) => m.id === h.volume.disk?.memberId);
  if (since !== undefined && member !== undefined && w.time.now - since > NOTICE_MS) {
    w.violate("a person's word on a unit is respected", `${h.name} is started`);
  }
}
