/**
 * Caches the facts of each node, and decides whether a decision may still use them. Only these make facts stale:
 *
 * - age, beyond what the query allows;
 * - a step on the same host, for its processes and data;
 * - a step that other members notice, for the health of all. Stopping or removing a dead member, or a process that is not
 *   a member, goes unnoticed. Only the leader notices that a learner starts, because it sends the log;
 * - a membership change, for the member list (S2).
 *
 * Each such event begins a new "epoch". A fact is valid if its check began in or after the epoch of the last event that affects it.
 *
 * What a command's result proves needs no new check: the member list after a membership change, a mark that was synced
 * before the command exited, a fence that succeeds only when nothing runs, and data that was set aside.
 *
 * @module
 */
import type { HostNode, NodeFacts, RecordedMember } from "../../model/facts/node.ts";
import {
  type Member,
  memberById,
  memberOn,
  type Observation,
  takesPart,
} from "../../model/facts/observation.ts";
import { unreached } from "../../node/parse.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import {
  changesRecord,
  hostOf,
  keepsMarks,
  putsAway,
  quiet,
  writes,
  type Written,
} from "../../playbook/dsl/effect_traits.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import { project } from "../../playbook/projection.ts";
import type { Clock } from "../outside.ts";

/** The result of one check of one node. */
export interface CachedCheck {
  readonly facts: NodeFacts;
  /** When the check began and ended, by the monotonic clock. */
  readonly at: number;
  readonly endedAt: number;
  /** The epoch in which the check began. */
  readonly epoch: number;
  /** The place of the check's beginning among all checks, writes and proofs. */
  readonly order: number;
}

/** The effect of a step, with the result of its command. */
export interface AppliedEffect {
  readonly effect: Effect;
  /** The node on which the step's command ran. */
  readonly on: string;
  /** False if the command was sent, but it is unknown whether it took effect. */
  readonly succeeded: boolean;
  /** The command succeeds only after it has verified its effect on the node. */
  readonly proven?: boolean;
  /** The member list with which the service answered the change. */
  readonly record?: readonly RecordedMember[] | undefined;
}

type Patch = Partial<NodeFacts>;

/**
 * An epoch before all real epochs. It forces a new check of a host that is cached as unreachable, but has answered
 * since.
 */
const OUTDATED = -1;

export class FactCache {
  readonly #known = new Map<string, CachedCheck>();
  #epoch = 0;
  /** The epoch of the last event that can affect the health of other members. */
  #lastNoticed = 0;
  /** The epoch of the last event that may have changed the member list. */
  #lastListChange = 0;
  #lastInvalidation = 0;
  /** By node: the epoch of the last event on that host. */
  readonly #lastOn = new Map<string, number>();
  /** By node: the facts that Quorate has changed by writing files. Only a check that begins later shows them. */
  readonly #writes = new Map<
    string,
    readonly { readonly order: number; readonly facts: readonly Written[] }[]
  >();
  /** By node: the facts that commands have proven. They override the result of a check that began earlier. */
  readonly #patches = new Map<string, readonly { readonly order: number; readonly patch: Patch }[]>();
  /** Counts the checks, writes and proofs, which may happen at the same time by the clock. */
  #order = 0;
  /** For each node without a member: when commands proved that it runs no process and has no data. */
  readonly #emptied = new Map<string, number>();
  /** The member list in the reply to the last membership change. */
  #record:
    | { readonly on: string; readonly members: readonly RecordedMember[]; at: number; epoch: number }
    | undefined;

  /** Increases with each update of the cache, so that an observation can be reused until the next update. */
  #version = 0;

  /** `joinsAs`: a voter joins as soon as it runs, but a learner only after Quorate has registered it. */
  constructor(readonly clock: Pick<Clock, "now">, readonly joinsAs: Service["joinsAs"] = "learner") {}

  get version(): number {
    return this.#version;
  }

  get known(): readonly CachedCheck[] {
    return [...this.#known.values()];
  }

  /** The facts of all nodes, without the member lists that were read before the last membership change. */
  get current(): readonly CachedCheck[] {
    return this.known.map((known) => ({ ...known, facts: this.#current(known) }));
  }

  /** Makes all facts stale, because anything may have changed. */
  invalidate(): void {
    this.#version++;
    this.#emptied.clear();
    this.#lastInvalidation = this.#lastListChange = this.#lastNoticed = ++this.#epoch;
  }

  /** Makes all member lists stale, and all facts of the nodes that are not `spared`. */
  invalidateExcept(spared: readonly string[]): void {
    this.#version++;
    this.#emptied.clear();
    this.#lastListChange = ++this.#epoch;
    for (const node of this.#known.keys()) {
      if (!spared.includes(node)) this.#lastOn.set(node, this.#epoch);
    }
  }

  /** Makes the facts of one host stale. */
  recheck(node: string): void {
    this.#version++;
    this.#lastOn.set(node, ++this.#epoch);
    this.#emptied.delete(node);
  }

  /** Makes the facts stale that a step may have changed. `seen` is the newest observation before the step. */
  recordEffect({ effect, on, succeeded, proven, record }: AppliedEffect, seen: Observation): void {
    this.#version++;
    if (effect.does === "nothing") return;
    if (succeeded && keepsMarks(effect) && this.#applyProof(effect, seen)) return;
    const host = hostOf(effect);
    if (quiet(effect)) {
      const earlier = this.#writes.get(host ?? on) ?? [];
      this.#writes.set(host ?? on, [...earlier, { order: ++this.#order, facts: writes(effect) }]);
      return;
    }
    this.#epoch++;
    this.#expireClusterFacts(effect, seen);
    if (record !== undefined) {
      this.#record = { on, members: record, at: this.clock.now(), epoch: this.#epoch };
    }
    if (host !== undefined) this.#updateHostFacts(host, effect, succeeded && proven === true, seen);
  }

  #expireClusterFacts(effect: Effect, seen: Observation): void {
    const others = this.othersAffectedBy(effect, seen);
    if (others === "all") this.#lastNoticed = this.#epoch;
    else for (const node of others) this.#lastOn.set(node, this.#epoch);
    if (changesRecord(effect) || this.#mayHaveJoined(effect, seen)) this.#lastListChange = this.#epoch;
  }

  /** The nodes whose members may notice this effect, besides the host on which it happens. */
  othersAffectedBy(effect: Effect, seen: Observation): "all" | readonly string[] {
    if (quiet(effect)) return [];
    const leader = seen.members.find((member) => member.leader)?.node;
    if (leader !== undefined && startsLearner(effect, seen)) return [leader];
    return isNoticed(effect, seen) || this.#mayHaveJoined(effect, seen) ? "all" : [];
  }

  #mayHaveJoined(effect: Effect, seen: Observation): boolean {
    return this.joinsAs === "voter" && effect.does === "fences" && mayRun(seen.nodes[effect.node]);
  }

  #updateHostFacts(host: string, effect: Effect, isProven: boolean, seen: Observation): void {
    // The disk of a current member is always checked again before a decision depends on it. So is the disk of an
    // impostor (a node that runs a separate cluster), because only a check that follows the fence reports whose data it
    // holds.
    const needsNoCheck = isProven && putsAway(effect) && memberOn(seen, effect.node) === undefined &&
      seen.nodes[effect.node]?.impostor === undefined;
    if (!needsNoCheck || !this.#applyProof(effect, seen)) {
      this.#lastOn.set(host, this.#epoch);
      this.#emptied.delete(host);
      return;
    }
    if (effect.does === "setsAside" && isFenced(this.#known.get(host)?.facts)) {
      this.#emptied.set(host, this.clock.now());
    }
  }

  /** Writes what a command has proven into the cached facts. Returns false if the node has to be checked instead. */
  #applyProof(effect: Effect & { readonly node: string }, seen: Observation): boolean {
    const known = this.#known.get(effect.node);
    const facts = project(seen, effect).nodes[effect.node];
    // A latch lists the voters, so its content is known only while the member list can be read.
    if (known === undefined || facts === undefined || (effect.does === "latches" && seen.state !== "held")) {
      return false;
    }
    const patch = changedFacts(effect, facts);
    this.#known.set(effect.node, { ...known, facts: { ...known.facts, ...patch } });
    this.#patches.set(effect.node, [...this.#patches.get(effect.node) ?? [], {
      order: ++this.#order,
      patch,
    }]);
    return true;
  }

  /**
   * Call this when a check of the node begins. Pass its result to the returned function. `isOvertaken`: another check has
   * been sent to the node since. Its failure then stands, whereas the placeholder `stillSilent` gives way to an answer.
   */
  beginCheck(node: string): (facts: NodeFacts, isOvertaken?: boolean) => void {
    const at = this.clock.now();
    const epoch = this.#epoch;
    const order = ++this.#order;
    return (facts, isOvertaken = false) => {
      const before = this.#known.get(node);
      if (before !== undefined && (before.epoch > epoch || (isOvertaken && before.order > order))) {
        // A newer result is already cached. If that result says "unreachable", this answer contradicts it, but is too
        // old to replace it. So the node has to be checked again.
        if (facts.reached && !before.facts.reached) this.#known.set(node, { ...before, epoch: OUTDATED });
        return;
      }
      // Checks may overlap, and an answer must not replace one that was read later.
      if (before !== undefined && before.order > order && before.facts.reached) return;
      // Reapply what commands have proven since the check began, because that is newer than what the check read.
      this.#version++;
      const newer = (this.#patches.get(node) ?? []).filter((one) => one.order > order).map((one) =>
        one.patch
      );
      this.#known.set(node, {
        facts: Object.assign({ ...facts }, ...newer),
        at,
        endedAt: this.clock.now(),
        epoch,
        order,
      });
    };
  }

  /** The place of the newest check, write or proof. */
  get order(): number {
    return this.#order;
  }

  /** The epoch of a check that begins now. */
  get epoch(): number {
    return this.#epoch;
  }

  /** The earliest epoch whose checks still show the health of the member on this node. */
  healthEpoch(node: string): number {
    return Math.max(this.#lastNoticed, this.#lastOn.get(node) ?? 0);
  }

  /** Whether the last check reached the node. Undefined if there was none, or if the node answered too late. */
  reached(node: string): boolean | undefined {
    const known = this.#known.get(node);
    return known?.epoch === OUTDATED ? undefined : known?.facts.reached;
  }

  age(node: string): number {
    const known = this.#known.get(node);
    return known === undefined || known.epoch === OUTDATED ? Infinity : this.clock.now() - known.at;
  }

  /** How long the cached check of the node took. */
  durationMs(node: string): number {
    const known = this.#known.get(node);
    return known === undefined ? Infinity : known.endedAt - known.at;
  }

  /** Whether the health of the member on this node is still known. */
  knowsService(node: string, maxAgeMs: number): boolean {
    return this.#isValid(node, this.healthEpoch(node), maxAgeMs);
  }

  /** Whether a host without a member is known to be empty. Changes to other members do not affect that. */
  knowsEmpty(node: string, maxAgeMs: number): boolean {
    return this.clock.now() - (this.#emptied.get(node) ?? -Infinity) <= maxAgeMs;
  }

  /** Whether a check has reached the node, and ended at most `withinMs` ago. */
  hasAnswered(node: string, withinMs: number): boolean {
    return this.reached(node) === true &&
      this.clock.now() - (this.#known.get(node)?.endedAt ?? -Infinity) <= withinMs;
  }

  /** Whether the processes and the data on this host are still known. */
  knowsHost(node: string, maxAgeMs: number): boolean {
    return this.#isValid(node, Math.max(this.#lastInvalidation, this.#lastOn.get(node) ?? 0), maxAgeMs);
  }

  /** Whether the member list of this node is still known. */
  knowsRecord(node: string, maxAgeMs: number): boolean {
    const replied = this.#listRepliedBy(node);
    return (replied !== undefined && this.clock.now() - replied.at <= maxAgeMs) ||
      this.#isValid(node, this.#lastListChange, maxAgeMs);
  }

  /**
   * Whether Quorate has changed this fact by writing a file since the cached check began. Without `fact`: whether it
   * has written any file.
   */
  wrote(node: string, fact?: Written): boolean {
    return this.wroteAfter(this.#known.get(node)?.order ?? 0, node, fact);
  }

  /** Like `wrote`, for the check that has this place in the order. */
  wroteAfter(order: number, node: string, fact?: Written): boolean {
    const later = this.#writes.get(node)?.filter((write) => write.order > order) ?? [];
    return later.some((write) => fact === undefined || write.facts.includes(fact));
  }

  #isValid(node: string, earliestEpoch: number, maxAgeMs: number): boolean {
    const known = this.#known.get(node);
    return known !== undefined && known.epoch >= earliestEpoch && this.age(node) <= maxAgeMs;
  }

  #listRepliedBy(node: string) {
    return this.#record?.on === node && this.#record.epoch >= this.#lastListChange ? this.#record : undefined;
  }

  #current({ facts, epoch }: CachedCheck): NodeFacts {
    if (facts.view === undefined) return facts;
    const replied = this.#listRepliedBy(facts.node);
    if (replied !== undefined && epoch < replied.epoch) {
      return { ...facts, view: { ...facts.view, members: replied.members } };
    }
    return epoch >= this.#lastListChange ? facts : { ...facts, view: { ...facts.view, members: undefined } };
  }
}

/**
 * Whether the node is known to be fenced. If the last check did not reach the host, that is unknown, whatever a command
 * has proven.
 */
const isFenced = (facts: NodeFacts | undefined): boolean => facts?.reached === true && facts.fenced === "yes";

/**
 * Whether a process may be running, or systemd is about to start one. Such a voter may have joined right before it was
 * stopped.
 */
const mayRun = (facts: NodeFacts | undefined): boolean =>
  facts !== undefined && (facts.process !== "no" || facts.unit.active === "activating");

/** Selects the facts that this effect changes. */
function changedFacts(
  effect: Effect,
  { latch, intent, started, fenced, process, view, unit, data }: NodeFacts,
): Patch {
  switch (effect.does) {
    case "fences":
      return { fenced, process, view, unit };
    case "setsAside":
      return { data, latch, started };
    case "intends":
    case "formed":
      return { intent };
    default:
      return { latch };
  }
}

/** Whether the effect starts a member that has no vote. */
const startsLearner = (effect: Effect, seen: Observation): boolean =>
  effect.does === "starts" && seen.state === "held" && memberOn(seen, effect.node)?.role === "learner";

/**
 * Whether an effect can change the health of other members. Stopping or removing a dead member cannot, and neither can
 * stopping a node without a member. Without a quorum it is unknown which nodes are members, so every effect can.
 */
function isNoticed(effect: Effect, seen: Observation): boolean {
  if (seen.state !== "held") return true;
  if (effect.does === "removes") return mayBeActive(memberById(seen, effect.member));
  if (putsAway(effect)) return mayBeActive(memberOn(seen, effect.node));
  return true;
}

const mayBeActive = (member: Member | undefined): boolean =>
  member !== undefined && (member.health !== "unhealthy" || member.leader || takesPart(member));

/** The placeholder facts for a host that the run has stopped waiting for. */
export const stillSilent = (node: HostNode): NodeFacts =>
  unreached(node, {
    kind: "unreachable",
    trouble: {
      code: "unreachable",
      detail:
        `${node.name} does not answer over SSH, and the other members cannot reach the member on that host`,
      unblock: "check that the host is up and its SSH port is not filtered",
    },
  });
