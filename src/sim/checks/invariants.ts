/**
 * The safety invariants of a run, checked against the true state of the simulated fleet instead of the run's observation.
 * Each is implemented independently of the rule that enforces it.
 *
 * A manager's facts always lag, so it is not held responsible for events within the last `NOTICE_MS`.
 *
 * @module
 */
import type { Case } from "../../model/change.ts";
import type { RecordedMember } from "../../model/node.ts";
import type { Target } from "../../model/observation.ts";
import { type Quorum, quorumOf } from "../../model/quorum.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import { changesMembership, irreversible } from "../../playbook/dsl/effect_traits.ts";
import { type InitialState, initialStateOf, judgeProgress, judgeRebuild } from "./hazards.ts";
import type { Host } from "../host.ts";
import { differs } from "../inspections.ts";
import { type Disk, emptyLog, isVoter, majority, newer, type Peer, votersOf } from "../peer.ts";
import type { World } from "../world.ts";
import { NOTICE_MS } from "../time.ts";

/** The longest time between the stop and the start of a restart. */
const RESTART_MS = 300;

/** What one run has done so far. */
export class RunHistory {
  /** The case of the current change, and the node that replaces a member in it. */
  case: Case | undefined;
  successor: string | undefined;
  /** The node that gets a vote in the change, and the true state when the change began. */
  joiner: string | undefined;
  initial: InitialState | undefined;
  /** The data that the change retires. */
  retires: Disk | undefined;
  /** The change only stops an empty cluster, which needs no majority of the locks. */
  fencesImpostor = false;
  /** In this change: a snapshot was fetched, a member was promoted. */
  snapshot = false;
  promoted = false;
  /** In this change the members were changed without a snapshot, so one has to follow. */
  owesSnapshot = false;
  /** When its manager last stored a snapshot, in this run or an earlier one. */
  storedAt = -Infinity;
  removed = 0;
  voters = 0;
  /** When the run last checked a host. */
  lookedAt = -Infinity;
  /** By host: when an answer from there was last missing. */
  readonly missed = new Map<string, number>();
  /** Some host had a latch at one of its steps. */
  latched = false;
  /** The node whose member an operator has asked to rebuild. */
  rebuilds: string | undefined;
  /** The hosts whose data an operator has given up with `--gone`. */
  gone: readonly string[] = [];
  /** When the last change that affected serving members was completed. */
  disturbed = -Infinity;
  /** The config has spares, or had them before an edit. */
  hadSpares: boolean;

  constructor(readonly who: string, readonly target: Target) {
    this.hadSpares = target.spares !== undefined;
  }
}

/** Cases after which the cluster has to stabilize. */
const disturbing: readonly Case[] = [
  "bootstrap",
  "restart",
  "add",
  "remove",
  "replace",
  "repairCrashed",
  "repairWiped",
];

/** No fault or repair is so recent that a manager could have missed it. */
export const known = (w: World): boolean => w.time.now - Math.max(w.lastFault, w.lastRepair) > NOTICE_MS;

/** S11 applies: another member could lead, and the leader has led for long enough to be known. */
const mustTransfer = (w: World, had: Quorum): boolean =>
  w.cluster.handsOver && had.healthy > 1 && known(w) && w.time.now - w.lastElection > NOTICE_MS;

/** A run begins a change. Its subject names the nodes; a joining node is the last one. */
export function begins(w: World, by: RunHistory, kind: Case, subject: string): void {
  if (w.time.now - by.disturbed < by.target.policy.stabilizeMs) {
    w.violate(
      "the cluster comes to rest between two changes",
      `${kind} begins ${w.time.now - by.disturbed} ms after`,
    );
  }
  by.case = kind;
  by.successor = kind === "replace" || kind === "repairWiped" ? subject.split("→").at(-1) : undefined;
  by.joiner = kind === "add" ? subject : by.successor;
  by.initial = initialStateOf(w, by);
  by.fencesImpostor = kind === "retire" && w.host(subject).volume.disk?.pristine === true &&
    w.cluster.isImpostor !== undefined;
  by.retires = kind === "retire" && !by.fencesImpostor ? w.host(subject).volume.disk : undefined;
  by.snapshot = by.promoted = by.owesSnapshot = false;
  by.voters = Math.max(by.voters, votersOf(w.record() ?? []).length);
}

/** A run has completed a change. */
export function completes(w: World, by: RunHistory): void {
  if (by.case !== undefined && disturbing.includes(by.case)) by.disturbed = w.time.now;
  judgeProgress(w, by, `the change ${by.case}`);
  if (by.owesSnapshot && !by.snapshot) {
    w.violate("a postponed snapshot is taken", `${by.case} ends without one`);
  }
  const left = by.retires && [...w.hosts.values()].find((h) => h.volume.disk === by.retires);
  if (left !== undefined && known(w)) {
    w.violate("who was removed does not come back", `${left.name} is retired, and still holds its data`);
  }
  by.case = by.initial = undefined;
}

/** A step with an effect starts on a node. */
export function acts(w: World, by: RunHistory, step: string, effect: Effect): void {
  if (effect.does === "nothing") return;
  const { paused, readOnly } = by.target.policy;
  if (paused || readOnly !== undefined) w.violate("nothing is changed while it is paused", step);
  const nodes = (w.record() ?? []).flatMap((m) => w.nodeOf(m) ?? []);
  const locked = nodes.filter((n) => w.host(n.name).lock?.by === by).length;
  if (
    (irreversible(effect) || changesMembership(effect)) && 2 * locked <= nodes.length && nodes.length > 0 &&
    known(w) && !by.fencesImpostor &&
    // The maintenance mark protects this work instead. Its cost for the quorum is judged when the command runs.
    effect.does !== "maintains"
  ) {
    w.violate(
      "one manager at a time",
      `${by.who} begins ${step} with the lock on ${locked} of ${nodes.length} nodes`,
    );
  }
  // A latch makes the cluster this service's own.
  by.latched ||= [...w.hosts.values()].some((h) => h.marks.has("latch"));
  const mine = nodes.filter((n) => by.target.desired.some((d) => d.name === n.name)).length;
  // A bootstrap may found the cluster on one node, and add the others later.
  const isFounded = by.case === "bootstrap" && mine === nodes.length &&
    nodes.every((n) => w.host(n.name).marks.has("started"));
  if (
    effect.does === "latches" && !by.latched && !isFounded && nodes.length > 0 &&
    2 * mine <= by.target.desired.length &&
    known(w)
  ) {
    w.violate(
      "another's service is left alone",
      `${by.who} takes that on ${nodes.map((n) => n.name).join(", ")}`,
    );
  }
}

/** `member add`, `remove`, `promote` or `update` changes the record from `before` to `after`. */
export function judgeMemberChange(
  w: World,
  by: RunHistory,
  what: string,
  leader: Peer,
  before: readonly RecordedMember[],
  after: readonly RecordedMember[],
  has = quorumAround(w, leader, after),
): void {
  const had = quorumAround(w, leader, before);
  const removed = before.find((m) => after.every((a) => a.id !== m.id));
  // A member that returns to the list, and has kept running, is not new.
  const added = after.find((m) => before.every((b) => b.id !== m.id) && !w.cluster.started(m));
  if (had.margin >= 0 && has.margin < 0 && w.time.now - w.lastFault > NOTICE_MS) {
    w.violate("no action of ours costs the quorum", `${what} leaves ${has.healthy} of ${has.voters} voters`);
  }
  // A voter that cannot write answers its peers, so only its own host shows the fault.
  const isHidden = (m: RecordedMember): boolean =>
    quorumAround(w, leader, [m]).healthy > 0 &&
    w.time.now - (by.missed.get(w.nodeOf(m)?.name ?? "") ?? -Infinity) <= NOTICE_MS;
  const down = votersOf(before).find((m) => m.id !== removed?.id && !serves(w, leader, m) && !isHidden(m));
  // The vote of a member that lacks acknowledged writes adds no safety, and S27 allows no other removal first.
  const isDiverged = removed !== undefined && serves(w, leader, removed) &&
    [...w.cluster.peers].some((p) => p.id === removed.id && p.disk.gaps?.length && differs(w, p));
  if (down !== undefined && has.margin < had.margin && !isDiverged && known(w)) {
    w.violate(
      "no safety is spent while a voter is out of order",
      `${what} while ${down.name || down.id} is down: margin ${had.margin} to ${has.margin}`,
    );
  }
  const isJoining = (m: RecordedMember) => m.role === "learner" || m.name === "";
  if (added !== undefined && before.some(isJoining)) {
    w.violate(
      "one membership change at a time",
      `${what} while ${before.find(isJoining)?.id} has not joined`,
    );
  }
  const unstarted = votersOf(after).find((m) => !w.cluster.started(m));
  if (unstarted !== undefined && !before.some((m) => m.id === unstarted.id && m.role === "voter")) {
    w.violate("no voter that never started", `${what} makes ${unstarted.id} a voter before it runs`);
  }
  if (by.target.policy.backup !== false && !by.snapshot) judgeWithoutSnapshot(w, by, what, removed);
  if (removed?.id === leader.id && mustTransfer(w, had)) {
    w.violate("the leader hands over first", what);
  }
  if (added !== undefined) judgeRegistration(w, what, added);
  if (removed !== undefined && removed.role === "voter" && w.cluster.started(removed)) {
    judgeRemoval(w, by, what, leader, removed, before);
  }
  if (votersOf(after).length > votersOf(before).length) addsVoter(by);
}

/** A run gives a node a vote, which makes up for one removal (S9). */
export function addsVoter(by: RunHistory): void {
  by.promoted = true;
  by.removed = Math.max(0, by.removed - 1);
}

/** S18: only a repair may come before its snapshot, and the replacement of a dead member may use a recent one. */
function judgeWithoutSnapshot(
  w: World,
  by: RunHistory,
  what: string,
  removed: RecordedMember | undefined,
): void {
  const isRecent = w.time.now - by.storedAt <= 3_600_000 + by.target.policy.deadlineMs;
  if (by.case === "replace" && by.hadSpares && isRecent) return;
  // `judgeRemoval` checks that a member which is repaired as wiped has no data. A join that fails removes its learner.
  if (by.case === "repairWiped" || (by.case === "add" && removed?.role !== "voter")) by.owesSnapshot = true;
  else w.violate("the members change only after a snapshot", what);
}

const serves = (w: World, leader: Peer, m: RecordedMember): boolean =>
  [...w.cluster.peers].some((p) =>
    p.id === m.id && p.disk.realm === leader.disk.realm && p.listensAt <= w.time.now &&
    (p === leader || (!p.cannotLog && w.linked(p.host, leader.host)))
  );

/** Voters of a configuration that this leader can hear. */
export const quorumAround = (w: World, leader: Peer, config: readonly RecordedMember[]) =>
  quorumOf(
    votersOf(config).length,
    [...w.cluster.peers].filter((p) =>
      p.disk.realm === leader.disk.realm && isVoter(config, p.id) &&
      (p === leader || (w.linked(p.host, leader.host) && p.listensAt <= w.time.now))
    ).length,
  );

function judgeRegistration(w: World, what: string, added: RecordedMember): void {
  const h = [...w.hosts.values()].find((x) => added.peerUrls.includes(w.model.peerUrl(x.node)));
  if (h === undefined || !known(w)) return;
  if (h.fence || !h.unit.loaded || (h.volume.disk !== undefined)) {
    w.violate("a node is made ready before it is registered", what);
  }
  // In the other services a learner does not count, and is removed again if it does not start.
  if (w.cluster.notifies) judgeStart(w, what, h);
}

/** A joining node runs already, or no known fault prevents its start or makes the start harmful. */
function judgeStart(w: World, what: string, h: Host): void {
  const why = h.peer?.ready || w.lacks("preflight") ? undefined : h.broken ?? w.cluster.unsuited?.(h);
  if (why !== undefined && known(w)) {
    w.violate("no member gives its seat up for a node that cannot start", `${what}: ${h.name}: ${why}`);
  }
}

function judgeRemoval(
  w: World,
  by: RunHistory,
  what: string,
  leader: Peer,
  removed: RecordedMember,
  before: readonly RecordedMember[],
): void {
  const { desired, spares = [], policy } = by.target;
  const hosts = [...w.hosts.values()];
  const cap = Math.max(1, Math.floor((by.voters - 1) / 2));
  const planned = by.case === "remove" || by.case === "replace";
  // A removal does not count if the replacement has joined.
  const joined = by.promoted || votersOf(before).length > by.voters;
  // An operator may have registered the successor as a voter, so that it needs no promotion.
  const isSucceeded = votersOf(before).some((m) =>
    w.nodeOf(m)?.name === by.successor && serves(w, leader, m)
  );
  if (planned && !joined && !isSucceeded && by.removed++ >= cap) {
    w.violate("one run removes a minority at most", `${what}, the ${by.removed}th of ${by.voters} voters`);
  }
  const stays = votersOf(before).some((m) =>
    [...desired, ...spares].some((n) => m.peerUrls.includes(w.model.peerUrl(n)))
  );
  if (planned && !policy.moveAll && !stays && known(w)) {
    w.violate("a config that keeps no member is not followed", what);
  }
  // A member that boots on an empty disk writes its id there before it exits. That is not its former data.
  const holder = hosts.find(({ own: { disk } }) =>
    disk?.memberId === removed.id && disk.log !== emptyLog && !disk.pristine
  );
  if (by.case === "repairWiped" && holder !== undefined && by.rebuilds !== holder.name) {
    w.violate("only what is gone for good is repaired as wiped", `${what}: ${holder.name} holds its data`);
  }
  if (by.successor !== undefined && !joined) judgeStart(w, what, w.host(by.successor));
  const isHealthy = serves(w, leader, removed) && w.time.now - w.lastCut > NOTICE_MS;
  const peer = [...w.cluster.peers].find((p) => p.id === removed.id);
  if (
    by.case === "replace" && !joined && isHealthy && known(w) && peer?.ready && !differs(w, peer) &&
    w.time.now - peer.listensAt > NOTICE_MS
  ) {
    w.violate("who is well is not replaced as dead", what);
  }
}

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
  const isAvoidable = !h.wasStartChecked && h.peer !== undefined && w.cluster.leaderOf(h.peer) !== undefined;
  const why = h.peer?.ready ? w.cluster.unsuited?.(h) ?? (isAvoidable ? h.broken : undefined) : undefined;
  h.wasStartChecked = false;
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
  if (mayRebuild) judgeRebuild(w, h);
  else if (
    served === realm && disk.torn !== true && !isFormer && w.record()?.some((m) => m.id === memberId)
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
