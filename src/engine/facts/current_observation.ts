/**
 * Builds a run's current observation of a service, from the node facts that are still valid and from what members report
 * about unreachable nodes.
 *
 * @module
 */
import { amongMembers } from "../../model/divergence.ts";
import type { Member, Observation } from "../../model/observation.ts";
import type { Tri } from "../../model/tri.ts";
import { type Inspection, observe } from "../../observe/observe.ts";
import { FactCache, type Known } from "./fact_cache.ts";
import type { ServiceRun } from "../outside.ts";

type Peers = Readonly<Record<string, Tri>>;

/** What every observation of a run includes. */
export type Included = Inspection & Pick<Observation, "unprovenPaths">;

interface Compared {
  readonly turn: number;
  readonly peers: Peers;
  readonly seen: Observation;
}

export class Seen {
  readonly ledger: FactCache;
  /** What those who hold the quorum said of members whose own nodes could not be asked (S4). */
  peers: Peers = {};
  /** The members when the quorum was last seen to be held in this run. */
  served: readonly Member[] | undefined;
  #inspection: Included = {};
  #lastingLeaders: readonly string[] = [];
  /** To compare all vantages is most of the work between two looks, and is asked for again and again. */
  #last: Compared | undefined;
  #newest: Compared | undefined;

  constructor(readonly run: ServiceRun) {
    this.ledger = new FactCache(run.outside.clock, run.service.joinsAs);
  }

  set inspection(inspection: Included) {
    this.#inspection = inspection;
    this.#last = this.#newest = undefined;
  }

  set lastingLeaders(keys: readonly string[]) {
    this.#lastingLeaders = keys;
    this.#last = this.#newest = undefined;
  }

  /** All that is known and still counts. */
  get now(): Observation {
    const { ledger: { turn, current }, peers } = this;
    if (this.#last?.turn === turn && this.#last.peers === peers) return this.#last.seen;
    const seen = this.#compared(current, peers);
    this.#last = { turn, peers, seen };
    // Who was removed by a step is gone, whatever the facts still say that were read before it.
    if (seen.state === "held") {
      this.served = seen.members;
      this.#forgetRemoved(seen.members);
    }
    return seen;
  }

  /** A new member may take over the id of a diverged one that was removed. It does not have that one's data. */
  #forgetRemoved(members: readonly Member[]): void {
    if (this.#inspection.divergence === undefined) return;
    const { divergence: found, ...rest } = this.#inspection;
    const divergence = amongMembers(found, members);
    this.#inspection = divergence === undefined ? rest : { ...rest, divergence };
  }

  /** The same as if these nodes had not answered. */
  without(silent: ReadonlySet<string>, peers: Peers): Observation {
    return this.#compared(this.ledger.current.filter((k) => !silent.has(k.facts.node)), peers);
  }

  /** What is known, however old. */
  get newest(): Observation {
    const seen = this.now;
    if (seen.state === "held") return seen;
    const { ledger: { turn, known }, peers } = this;
    if (this.#newest?.turn !== turn || this.#newest.peers !== peers) {
      this.#newest = { turn, peers, seen: this.#compared(known, peers) };
    }
    return this.#newest.seen;
  }

  #compared(known: readonly Known[], peers: Peers): Observation {
    const { service, target, accepted } = this.run;
    // In the config's order, whoever answered first: what is judged and told must not depend on that.
    const ordered = target.nodes.flatMap(({ name }) => known.filter((k) => k.facts.node === name));
    const seen = observe(service, target.nodes, {
      facts: Object.fromEntries(ordered.map((k) => [k.facts.node, k.facts])),
      peers,
      inspection: this.#inspection,
      lastingLeaders: this.#lastingLeaders,
      at: Math.min(...known.map((k) => k.at)),
    });
    const { unprovenPaths } = this.#inspection;
    return { ...seen, ...unprovenPaths && { unprovenPaths }, ...accepted && { accepted: accepted.risks } };
  }
}
