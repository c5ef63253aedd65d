/**
 * The safety invariants of a run, checked against the true state of the simulated fleet instead of the run's observation.
 * Each is implemented independently of the rule that enforces it. This file has those of changes and steps as a whole;
 * member_changes.ts and node_changes.ts have those of single commands.
 *
 * A manager's facts always lag, so it is not held responsible for events within the last `NOTICE_MS`.
 *
 * @module
 */
import type { Case } from "../../model/runs/change.ts";
import type { Target } from "../../model/facts/observation.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import { changesMembership, irreversible } from "../../playbook/dsl/effect_traits.ts";
import { CheckLog } from "./fresh_facts.ts";
import { type InitialState, initialStateOf, judgeProgress } from "./hazards.ts";
import { type Disk, votersOf } from "../peer.ts";
import type { World } from "../world.ts";
import { NOTICE_MS } from "../time.ts";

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
  /** The change only stops an empty cluster that has started in place of a member. That needs no majority of the locks. */
  fencesImpostor = false;
  /** Whether this change has fetched a snapshot, and whether it has promoted a member. */
  snapshot = false;
  promoted = false;
  /** In this change the members were changed without a snapshot, so one has to follow. */
  owesSnapshot = false;
  /** The run has started a new cluster. */
  recovered = false;
  /** When its manager last stored a snapshot, in this run or an earlier one. */
  storedAt = -Infinity;
  /** The change for which it stored that snapshot, and the present change. A replacement counts as its addition. */
  storedFor: string | undefined;
  change: string | undefined;
  removed = 0;
  /** The id of the voter whose removal the run last requested, unless the run has added a voter since. */
  lastRemoved: string | undefined;
  voters = 0;
  /** When the run last checked a host. */
  checkedAt = -Infinity;
  readonly checks = new CheckLog();
  /** By host: when the run last got no answer from that host. */
  readonly missed = new Map<string, number>();
  /** The hosts whose lock the run has asked for. */
  readonly triedLocks = new Set<string>();
  /** At one of the run's steps, some host had a latch. */
  latched = false;
  /** Most of the desired nodes were members when the current change began. */
  beganOnOwnCluster = false;
  /** The node whose member an operator has asked to rebuild. */
  rebuilds: string | undefined;
  /** The hosts whose data an operator has given up with `--gone`. */
  gone: readonly string[] = [];
  /** When the last change that affected serving members was completed. */
  disturbed = -Infinity;
  /** The members whose lines the config has lost by a fault. */
  lostLines: readonly string[] = [];
  /** The config has spares, or had them before an edit. */
  hadSpares: boolean;

  constructor(readonly who: string, readonly target: Target) {
    this.hadSpares = target.spares !== undefined;
  }

  /** Notes that the run has given a node a vote, which permits one more removal (S9). */
  addsVoter(): void {
    this.promoted = true;
    this.lastRemoved = undefined;
    this.removed = Math.max(0, this.removed - 1);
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

/** Whether a manager can know the true state, because no fault or repair is so recent that it could have been missed. */
export const known = (world: World): boolean =>
  world.time.now - Math.max(world.lastFault, world.lastRepair) > NOTICE_MS;

/** Is called when a run begins a change. `subject` names the nodes; a joining node is the last one. */
export function begins(world: World, by: RunHistory, kind: Case, subject: string): void {
  // To start a member that has stopped takes no vote away, and must not wait.
  const isStart = kind === "restart" || kind === "repairCrashed";
  const ownCluster = kind === "retire" ? world.hosts.get(subject)?.ownCluster?.disk : undefined;
  if (!isStart && ownCluster === undefined && world.time.now - by.disturbed < by.target.policy.stabilizeMs) {
    world.violate(
      "the cluster comes to rest between two changes",
      `${kind} begins ${world.time.now - by.disturbed} ms after`,
    );
  }
  if (
    by.target.policy.cutOff !== undefined && (kind === "bootstrap" || isEditOfLostLine(by, kind, subject))
  ) {
    world.violate("an unconfirmed config is not followed", `${kind} ${subject}`);
  }
  by.case = kind;
  by.recovered ||= kind === "recover" || kind === "restore";
  by.successor = kind === "replace" || kind === "repairWiped" ? subject.split("→").at(-1) : undefined;
  by.joiner = kind === "add" ? subject : by.successor;
  // The snapshot that a refused join has postponed belongs to that join, so its next try may use it (S18).
  const isPostponedSnapshot = by.recovered && kind === "task" && subject === "snapshot of the new cluster";
  if (!isPostponedSnapshot) {
    by.change = kind === "add" || kind === "replace" ? `add ${by.joiner}` : `${kind} ${subject}`;
  }
  by.initial = initialStateOf(world, by);
  // A host outside the config may be in another world.
  const retired = kind === "retire" ? world.hosts.get(subject)?.volume.disk : undefined;
  const isOwnCluster = retired !== undefined && retired === ownCluster;
  by.fencesImpostor = isOwnCluster || (retired?.pristine === true && world.cluster.isImpostor !== undefined);
  by.retires = by.fencesImpostor ? undefined : retired;
  by.snapshot = by.promoted = by.owesSnapshot = false;
  by.beganOnOwnCluster = 2 * desiredMembers(world, by) > by.target.desired.length;
  by.voters = Math.max(by.voters, votersOf(world.record() ?? []).length);
}

/** How many of the desired nodes are members. */
const desiredMembers = (world: World, { target }: RunHistory): number =>
  target.desired.filter(({ name }) => world.record()?.some((member) => world.nodeOf(member)?.name === name))
    .length;

const isEditOfLostLine = ({ lostLines }: RunHistory, kind: Case, subject: string): boolean =>
  (kind === "remove" || kind === "replace") && lostLines.includes(subject.split("→")[0] ?? "");

/** Is called when a run has completed a change. */
export function completes(world: World, by: RunHistory): void {
  if (by.case !== undefined && disturbing.includes(by.case)) by.disturbed = world.time.now;
  judgeProgress(world, by, `the change ${by.case}`);
  const members = (world.record() ?? []).map((member) => world.nodeOf(member)?.name);
  // A Ceph monitor may add itself, without a command of the run.
  const voters = votersOf(world.record() ?? []).map((member) => world.nodeOf(member)?.name);
  if (by.case === "replace" && !by.promoted && voters.includes(by.successor)) by.addsVoter();
  const isLeftToLaterJoin = by.recovered && by.target.desired.some(({ name }) => !members.includes(name));
  if (by.owesSnapshot && !by.snapshot && !isLeftToLaterJoin) {
    world.violate("a postponed snapshot is taken", `${by.case} ends without one`);
  }
  const left = by.retires && [...world.hosts.values()].find((host) => host.volume.disk === by.retires);
  if (left !== undefined && known(world)) {
    world.violate("who was removed does not come back", `${left.name} is retired, and still holds its data`);
  }
  by.case = by.initial = undefined;
}

/** A run needs the locks of most members. Exactly half is enough with most voters, if the run could not lock a learner. */
function hasEnoughLocks(world: World, by: RunHistory): boolean {
  const members = (world.record() ?? []).flatMap((member) => {
    const node = world.nodeOf(member);
    return node === undefined
      ? []
      : { ...member, host: world.host(node.name), isLocked: world.host(node.name).lock?.by === by };
  });
  const surplus = (some: typeof members): number =>
    2 * some.filter(({ isLocked }) => isLocked).length - some.length;
  if (surplus(members) !== 0) return surplus(members) > 0;
  const lacksLearner = members.some(({ role, host, isLocked }) =>
    role === "learner" && !isLocked && (by.missed.has(host.name) || by.triedLocks.has(host.name))
  );
  return lacksLearner && surplus(members.filter(({ role }) => role === "voter")) > 0;
}

/**
 * Whether the effect fences the member that this run has just removed, with the locks that permitted the removal. They
 * intersect every majority of the new list, because the two lists differ by one member.
 */
function fencesRemoved(world: World, by: RunHistory, effect: Effect): boolean {
  if (effect.does !== "fences" || by.lastRemoved === undefined) return false;
  if (world.host(effect.node).volume.disk?.memberId !== by.lastRemoved) return false;
  const members = (world.record() ?? []).flatMap((member) => world.nodeOf(member)?.name ?? []);
  const former = [...new Set([...members, effect.node])];
  return 2 * former.filter((name) => world.host(name).lock?.by === by).length > former.length;
}

/** Is called when a step with an effect starts on a node. */
export function acts(world: World, by: RunHistory, step: string, effect: Effect): void {
  if (effect.does === "nothing") return;
  const { paused, readOnly } = by.target.policy;
  if (paused || readOnly !== undefined) world.violate("nothing is changed while it is paused", step);
  const nodes = (world.record() ?? []).flatMap((member) => world.nodeOf(member) ?? []);
  const locked = nodes.filter((node) => world.host(node.name).lock?.by === by).length;
  if (
    (irreversible(effect) || changesMembership(effect)) && !hasEnoughLocks(world, by) && nodes.length > 0 &&
    known(world) && !by.fencesImpostor && !fencesRemoved(world, by, effect) &&
    // Work on a host in maintenance needs no locks, because the maintenance mark protects it. Its cost for the quorum is
    // judged when the command runs.
    effect.does !== "maintains"
  ) {
    world.violate(
      "one manager at a time",
      `${by.who} begins ${step} with the lock on ${locked} of ${nodes.length} nodes`,
    );
  }
  // Once a host has a latch, the cluster belongs to this service.
  by.latched ||= [...world.hosts.values()].some((host) => host.marks.has("latch"));
  const mine = nodes.filter((node) => by.target.desired.some((stored) => stored.name === node.name)).length;
  // A bootstrap may found the cluster on one node, and add the others later.
  const isFounded = by.case === "bootstrap" && mine === nodes.length &&
    nodes.every((node) => world.host(node.name).marks.has("started"));
  if (
    effect.does === "latches" && !by.latched && !isFounded && !by.beganOnOwnCluster && nodes.length > 0 &&
    2 * mine <= by.target.desired.length &&
    known(world)
  ) {
    world.violate(
      "another's service is left alone",
      `${by.who} takes that on ${nodes.map((node) => node.name).join(", ")}`,
    );
  }
}
