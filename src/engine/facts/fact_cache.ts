/**
 * Caches the facts of each node, and decides whether a decision may still use them. Only these make facts stale:
 *
 * - age, beyond what the query allows;
 * - a step on the same host, for its processes and data;
 * - a step that other members notice, for the health of all. Stopping or removing a dead member, or a process that is not
 *   a member, goes unnoticed. Only the leader notices that a learner starts, because it sends the log;
 * - a membership change, for the member list (S2).
 *
 * What a command's result proves needs no new check: the member list after a membership change, a mark that was synced
 * before the command exited, a fence that succeeds only when nothing runs, and data that was set aside.
 *
 * @module
 */
import type { HostNode, NodeFacts, RecordedMember } from "../../model/node.ts";
import { memberById, memberOn, type Observation, takesPart } from "../../model/observation.ts";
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

/** One look at one node. */
export interface Known {
  readonly facts: NodeFacts;
  /** When it began. */
  readonly at: number;
  readonly ended: number;
  /** How many deeds had been done by then. */
  readonly after: number;
}

/** A deed as its command left it. */
export interface AppliedEffect {
  readonly effect: Effect;
  /** Where its command ran. */
  readonly on: string;
  /** It ended well; otherwise it was tried, and what became of it is not known. */
  readonly ended: boolean;
  /** The command proves its effect on the node before it ends well. */
  readonly proven?: boolean;
  /** The members as the service answered with them after the change. */
  readonly record?: readonly RecordedMember[] | undefined;
}

type Patch = Partial<NodeFacts>;

/** Older than any deed: a host that was taken for silent has answered since. */
const OUTDATED = -1;

export class FactCache {
  readonly #known = new Map<string, Known>();
  #deeds = 0;
  /** The last deed that members notice, the last that concerns the record, and the last on each host. */
  #lastNoticed = 0;
  #lastChange = 0;
  #lastTouch = 0;
  readonly #lastOn = new Map<string, number>();
  /** What our own files say anew since each node was looked at. */
  readonly #written = new Map<string, ReadonlySet<Written>>();
  /** What was proven on a node, newer than a look that has begun and not ended. */
  readonly #patches = new Map<string, readonly { readonly at: number; readonly patch: Patch }[]>();
  #proofs = 0;
  /** Since when hosts without a member have been empty, by the commands that stopped all there and put its data away. */
  readonly #emptied = new Map<string, number>();
  #record:
    | { readonly on: string; readonly members: readonly RecordedMember[]; at: number; after: number }
    | undefined;

  /** Counts what was learnt and done: as long as it stays, all that follows from it does. */
  #turn = 0;

  /** `joinsAs`: a voter joins by itself, a learner only once it was registered. */
  constructor(readonly clock: Pick<Clock, "now">, readonly joinsAs: Service["joinsAs"] = "learner") {}

  get turn(): number {
    return this.#turn;
  }
  get known(): readonly Known[] {
    return [...this.#known.values()];
  }
  /** The facts that still count; of a record that is older than its last change nothing is left. */
  get current(): readonly Known[] {
    return this.known.map((k) => ({ ...k, facts: this.#current(k) }));
  }

  // ---- deeds -------------------------------------------------------------------------------------------------------

  /** All that was seen before is old: what it is may have changed without us. */
  invalidate(): void {
    this.#turn++;
    this.#emptied.clear();
    this.#lastTouch = this.#lastChange = this.#lastNoticed = ++this.#deeds;
  }

  /** What becomes of this host may have changed without us. */
  recheck(node: string): void {
    this.#turn++;
    this.#lastOn.set(node, ++this.#deeds);
    this.#emptied.delete(node);
  }

  /** `seen`: the newest observation before it. */
  recordEffect({ effect, on, ended, proven, record }: AppliedEffect, seen: Observation): void {
    this.#turn++;
    if (effect.does === "nothing" || (ended && keepsMarks(effect) && this.#prove(effect, seen))) return;
    const host = hostOf(effect);
    if (quiet(effect)) {
      const written = this.#written.get(host ?? on) ?? new Set();
      this.#written.set(host ?? on, new Set([...written, ...writes(effect)]));
      return;
    }
    this.#deeds++;
    const mayHaveJoined = this.joinsAs === "voter" && effect.does === "fences" &&
      mayRun(seen.nodes[effect.node]);
    const leader = learns(effect, seen) ? seen.members.find((m) => m.leader)?.node : undefined;
    if (leader !== undefined) this.#lastOn.set(leader, this.#deeds);
    else if (isNoticed(effect, seen) || mayHaveJoined) this.#lastNoticed = this.#deeds;
    if (changesRecord(effect) || mayHaveJoined) this.#lastChange = this.#deeds;
    if (record !== undefined) {
      this.#record = { on, members: record, at: this.clock.now(), after: this.#deeds };
    }
    // What lies on the disk of a current member is seen anew before anything is decided by it.
    // So is the disk of an impostor: the check reports whose data it holds only after the fence.
    const isProven = ended && proven && putsAway(effect) && memberOn(seen, effect.node) === undefined &&
      seen.nodes[effect.node]?.impostor === undefined;
    if (host === undefined) return;
    if (!(isProven && this.#prove(effect, seen))) {
      this.#lastOn.set(host, this.#deeds);
      this.#emptied.delete(host);
    } else if (effect.does === "setsAside" && isPutAway(this.#known.get(host)?.facts)) {
      this.#emptied.set(host, this.clock.now());
    }
  }

  /** Takes what a command has proven for seen; false where that takes an observation that there is not. */
  #prove(effect: Effect & { readonly node: string }, seen: Observation): boolean {
    const known = this.#known.get(effect.node);
    const facts = project(seen, effect).nodes[effect.node];
    // A latch names what the record says: without one in sight it has to be looked at.
    if (known === undefined || facts === undefined || (effect.does === "latches" && seen.state !== "held")) {
      return false;
    }
    const patch = changed(effect, facts);
    this.#known.set(effect.node, { ...known, facts: { ...known.facts, ...patch } });
    this.#patches.set(effect.node, [...this.#patches.get(effect.node) ?? [], { at: ++this.#proofs, patch }]);
    return true;
  }

  // ---- looks -------------------------------------------------------------------------------------------------------

  /** Call this when a look at the node begins, and the function that it returns when the facts are there. */
  looking(node: string): (facts: NodeFacts) => void {
    const at = this.clock.now();
    const after = this.#deeds;
    this.#written.delete(node);
    const proofs = this.#proofs;
    return (facts) => {
      const before = this.#known.get(node);
      if (before !== undefined && before.after > after) {
        // It answers after all. What it said is old by now, but so is that it did not: it counts as not reached until it is
        // looked at anew.
        if (facts.reached && !before.facts.reached) this.#known.set(node, { ...before, after: OUTDATED });
        return;
      }
      // What was proven meanwhile is newer than what the look may have read.
      this.#turn++;
      const newer = (this.#patches.get(node) ?? []).filter((one) => one.at > proofs).map((one) => one.patch);
      this.#known.set(node, {
        facts: Object.assign({ ...facts }, ...newer),
        at,
        ended: this.clock.now(),
        after,
      });
    };
  }

  /** How many deeds were done: a look that begins now sees them all. */
  get deeds(): number {
    return this.#deeds;
  }
  /** The deed after which a look tells how the service on this node is. */
  noticed(node: string): number {
    return Math.max(this.#lastNoticed, this.#lastOn.get(node) ?? 0);
  }

  /** Whether the node let us in when it was last looked at; undefined before that, and where it has answered too late. */
  reached(node: string): boolean | undefined {
    const known = this.#known.get(node);
    return known?.after === OUTDATED ? undefined : known?.facts.reached;
  }

  // ---- how old is it? ----------------------------------------------------------------------------------------------

  age(node: string): number {
    const known = this.#known.get(node);
    return known === undefined || known.after === OUTDATED ? Infinity : this.clock.now() - known.at;
  }
  /** How the service on this node is, is known. */
  knowsService(node: string, maxAgeMs: number): boolean {
    return this.#since(node, this.noticed(node), maxAgeMs);
  }
  /** A host without a member is known to be empty: what becomes of members does not change that. */
  knowsEmpty(node: string, maxAgeMs: number): boolean {
    return this.clock.now() - (this.#emptied.get(node) ?? -Infinity) <= maxAgeMs;
  }
  /** It let us in, and a look at it has ended just now. */
  hasAnswered(node: string, withinMs: number): boolean {
    return this.reached(node) === true &&
      this.clock.now() - (this.#known.get(node)?.ended ?? -Infinity) <= withinMs;
  }
  /** What runs and lies on this host is known. */
  knowsHost(node: string, maxAgeMs: number): boolean {
    return this.#since(node, Math.max(this.#lastTouch, this.#lastOn.get(node) ?? 0), maxAgeMs);
  }
  /** The record that this node reads is known. */
  knowsRecord(node: string, maxAgeMs: number): boolean {
    const told = this.#toldBy(node);
    return (told !== undefined && this.clock.now() - told.at <= maxAgeMs) ||
      this.#since(node, this.#lastChange, maxAgeMs);
  }
  /** Files of ours were written there since the look, these among them; or any, without `fact`. */
  wrote(node: string, fact?: Written): boolean {
    const written = this.#written.get(node);
    return fact === undefined ? written !== undefined : written?.has(fact) === true;
  }

  #since(node: string, deed: number, maxAgeMs: number): boolean {
    const after = this.#known.get(node)?.after;
    return after !== undefined && after >= deed && this.age(node) <= maxAgeMs;
  }
  #toldBy(node: string) {
    return this.#record?.on === node && this.#record.after >= this.#lastChange ? this.#record : undefined;
  }
  #current({ facts, after }: Known): NodeFacts {
    if (facts.view === undefined) return facts;
    const told = this.#toldBy(facts.node);
    if (told !== undefined && after < told.after) {
      return { ...facts, view: { ...facts.view, members: told.members } };
    }
    return after >= this.#lastChange ? facts : { ...facts, view: { ...facts.view, members: undefined } };
  }
}

/** Of a host that has not answered the last look the rest is still to be seen. */
const isPutAway = (f: NodeFacts | undefined): boolean => f?.reached === true && f.fenced === "yes";

/** What ran on a host, or was about to be started by systemd, may have joined by itself before it was stopped. */
const mayRun = (f: NodeFacts | undefined): boolean =>
  f !== undefined && (f.process !== "no" || f.unit.active === "activating");

/** What an effect leaves otherwise than it was, of the facts as they are after it. */
function changed(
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

/** A learner starts, which has no vote. */
export const learns = (effect: Effect, seen: Observation): boolean =>
  effect.does === "starts" && seen.state === "held" && memberOn(seen, effect.node)?.role === "learner";

/**
 * Whether members notice: not when one goes, or is stopped, that was seen dead, or that belongs to none. Without a quorum
 * nobody can tell who counts.
 */
function isNoticed(effect: Effect, seen: Observation): boolean {
  if (seen.state !== "held") return true;
  const member = effect.does === "removes"
    ? memberById(seen, effect.member)
    : putsAway(effect)
    ? memberOn(seen, effect.node)
    : "any";
  return member === "any" ||
    (member !== undefined && (member.health !== "unhealthy" || member.leader || takesPart(member)));
}

/** What is known of a host that was left out while it had not answered. */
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
