/**
 * Builds a run's current observation of a service, from the node facts that are still valid and from what members report
 * about unreachable nodes.
 *
 * @module
 */
import { amongMembers } from "../../model/history/divergence.ts";
import type { Member, Observation, SettingsState } from "../../model/facts/observation.ts";
import type { Stability } from "../../model/facts/stability.ts";
import type { Tri } from "../../model/facts/tri.ts";
import { conflictsWithRestoreAdvice, withoutReplacedLatches } from "../../observe/manual_restore.ts";
import { type Inspection, observe } from "../../observe/observe.ts";
import { type CachedCheck, FactCache } from "./fact_cache.ts";
import type { ServiceRun } from "../outside.ts";
import type { PossibleCopy } from "../../model/facts/node.ts";

type Peers = Readonly<Record<string, Tri>>;

/** The findings of inspections, which are added to every observation of a run. */
export type Included = Inspection & Pick<Observation, "unprovenPaths">;

/** The findings about a rollback (S32). */
export type HistoryFindings = Pick<Observation, "rollback" | "givenUp">;

interface CachedObservation {
  readonly version: number;
  readonly peers: Peers;
  readonly seen: Observation;
}

export class CurrentObservation {
  readonly cache: FactCache;
  /** By member id: whether the healthy voters get an answer from a member whose own node could not be checked (S4). */
  peers: Peers = {};
  /** The members when the quorum was last seen to be held in this run. */
  lastMembers: readonly Member[] | undefined;
  #inspection: Included = {};
  #stability: Stability | undefined;
  #history: HistoryFindings = {};
  #settings: SettingsState = {};
  #lastingLeaders: readonly string[] = [];
  #copies: Readonly<Record<string, PossibleCopy>> = {};
  #startedEmpty: readonly string[] = [];
  /** Comparing the nodes' facts is expensive, so the results of `now` and `newest` are reused until a fact changes. */
  #last: CachedObservation | undefined;
  #newest: CachedObservation | undefined;

  constructor(readonly run: ServiceRun) {
    this.cache = new FactCache(run.outside.clock, run.service.joinsAs);
  }

  set inspection(inspection: Included) {
    this.#inspection = inspection;
    this.#last = this.#newest = undefined;
  }

  /**
   * Makes later observations show whether the service is unstable. `added` is cleared, because those observations have
   * counted no new disturbances.
   */
  set stability(stability: Stability) {
    if (stability.unstable === undefined && this.#stability === undefined) return;
    this.#stability = stability.unstable && { ...stability, added: [] };
    this.#last = this.#newest = undefined;
  }

  set history(history: HistoryFindings) {
    if (history.rollback === this.#history.rollback && history.givenUp === this.#history.givenUp) return;
    this.#history = history;
    this.#last = this.#newest = undefined;
  }

  set settings(settings: SettingsState) {
    const { configured, settingsWait } = this.#settings;
    if (settings.configured === configured && settings.settingsWait === settingsWait) return;
    this.#settings = settings;
    this.#last = this.#newest = undefined;
  }

  set lastingLeaders(keys: readonly string[]) {
    this.#lastingLeaders = keys;
    this.#last = this.#newest = undefined;
  }

  set copies(copies: Readonly<Record<string, PossibleCopy>>) {
    if (JSON.stringify(copies) === JSON.stringify(this.#copies)) return;
    this.#copies = copies;
    this.#last = this.#newest = undefined;
  }

  addEmptyStart(node: string): void {
    this.#startedEmpty = [...this.#startedEmpty, node];
    this.#last = this.#newest = undefined;
  }

  /** The observation from the facts that are still valid. */
  get now(): Observation {
    const { cache: { version, current }, peers } = this;
    if (this.#last?.version === version && this.#last.peers === peers) return this.#last.seen;
    const seen = this.#observe(current, peers);
    this.#last = { version, peers, seen };
    // Only a member list that a quorum confirms shows which members are gone.
    if (seen.state === "held") {
      this.lastMembers = seen.members;
      this.#forgetRemoved(seen.members);
    }
    return seen;
  }

  /**
   * Drops removed members from the recorded divergence. A new member may reuse the id of a removed member, but does not
   * have its data.
   */
  #forgetRemoved(members: readonly Member[]): void {
    if (this.#inspection.divergence === undefined) return;
    const { divergence: found, ...rest } = this.#inspection;
    const divergence = amongMembers(found, members);
    this.#inspection = divergence === undefined ? rest : { ...rest, divergence };
  }

  /** The observation as it would be if these nodes had not answered. */
  without(silent: ReadonlySet<string>, peers: Peers): Observation {
    return this.#observe(this.cache.current.filter((entry) => !silent.has(entry.facts.node)), peers);
  }

  /** Like `now`, but it falls back to outdated member lists if no current one shows a quorum. */
  get newest(): Observation {
    const seen = this.now;
    if (seen.state === "held") return seen;
    const { cache: { version, known }, peers } = this;
    if (this.#newest?.version !== version || this.#newest.peers !== peers) {
      this.#newest = { version, peers, seen: this.#observe(known, peers) };
    }
    return this.#newest.seen;
  }

  #observe(known: readonly CachedCheck[], peers: Peers): Observation {
    const { service, target, accepted, request } = this.run;
    // Sort the facts in config order, because no verdict or message may depend on which node answered first.
    const ordered = target.nodes.flatMap(({ name }) => known.filter((entry) => entry.facts.node === name));
    const facts = Object.fromEntries(ordered.map((entry) => [entry.facts.node, entry.facts]));
    const seen = observe(service, target.nodes, {
      facts: request?.do === "acceptRollback" ? withoutReplacedLatches(facts) : facts,
      peers,
      inspection: this.#inspection,
      lastingLeaders: this.#lastingLeaders,
      copies: this.#copies,
      startedEmpty: this.#startedEmpty,
      confirmed: request?.do === "rebuild" ? request.givenUp : undefined,
      at: Math.min(...known.map((entry) => entry.at)),
    });
    const { unprovenPaths } = this.#inspection;
    return {
      ...seen,
      conflicts: conflictsWithRestoreAdvice(seen),
      unchecked: true,
      ...this.#stability && { stability: this.#stability },
      ...this.#history,
      ...this.#settings,
      ...unprovenPaths && { unprovenPaths },
      ...accepted && { accepted: accepted.risks },
    };
  }
}
