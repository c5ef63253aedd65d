/**
 * Compares the disks and latches of the nodes with the serving cluster, and adds what they prove to the manager's record
 * (S32). The argument is in docs/design/rollbacks.md.
 *
 * @module
 */
import { clusterObjections } from "../../classify/objections.ts";
import { hasAcceptedHistory } from "../../model/history/latch_history.ts";
import type { Memory, Observation } from "../../model/facts/observation.ts";
import type { PositionRecord, Rollback } from "../../model/history/position.ts";
import {
  isServing,
  markedAsGivenUp,
  rollbackOfHistory,
  storedHistories,
  type StoredHistory,
} from "../../observe/later_history.ts";
import { newestAcceptance, readPosition } from "../../observe/position.ts";
import { mayHaveData } from "../../rules/data/s32_rollback.ts";
import { rollbackInLogs } from "./log_search.ts";
import type { View } from "../view/view.ts";

/** How often the position is read. A check yields no position if the leader changes during it. */
const READING_TRIES = 3;

/** By node: the rollback that the node's disk or latch proves. */
type Proofs = ReadonlyMap<string, Rollback>;

interface Result {
  /** The updated record. It is the same object as the stored record if nothing has to be written. */
  readonly record: PositionRecord | undefined;
  /** The nodes whose later history an operator has discarded by accepting a rollback. */
  readonly givenUp: readonly string[];
}

export class LaterHistoryFinder {
  /** Caches the result of searching the members' logs for each stored position, so that a run searches for it only once. */
  readonly #searches = new Map<string, ReturnType<typeof rollbackInLogs>>();

  constructor(readonly view: View) {}

  async addTo(record: PositionRecord | undefined, seen: Observation, memory: Memory): Promise<Result> {
    const marked = markedAsGivenUp(seen);
    const decided = [...marked, ...record?.rollback?.holders ?? []];
    const stored = this.#historiesToCompare(seen, memory).filter(({ node }) => !decided.includes(node));
    const proofs = new Map([
      ...await this.#provenByLogs(stored, seen),
      ...await this.#provenByReading(stored, seen),
    ]);

    const isUndecided = (node: string): boolean => {
      const facts = seen.nodes[node];
      return facts !== undefined && hasAcceptedHistory(facts, seen);
    };
    const undecided = new Map([...proofs].filter(([node]) => isUndecided(node)));
    const givenUp = [...marked, ...[...proofs.keys()].filter((node) => !undecided.has(node))];
    return { record: this.#withProofs(record, undecided, seen), givenUp };
  }

  #historiesToCompare(seen: Observation, memory: Memory): readonly StoredHistory[] {
    const { service, target, outside: { clock } } = this.view.run;
    // A read-only service is skipped: Quorate cannot write the mark `accepted` on its nodes, so an operator could never
    // clear the finding.
    if (seen.state !== "held" || target.policy.readOnly !== undefined) return [];
    if (clusterObjections({ target, seen, memory, judge: service, wallMs: clock.wall() }).length > 0) {
      return [];
    }
    // The counters of a member with diverged data may be too high, so they prove no rollback. S27 already protects that
    // data.
    const isDiverged = memory.diverged === true || seen.divergence !== undefined;
    return storedHistories(seen, service.newIds?.(seen) === "always")
      .filter(({ source }) => source === "latch" || !isDiverged);
  }

  /**
   * Finds the nodes whose stored history is ahead of the cluster's position. A node may have been read later than the
   * cluster, so a finding counts only if a new reading of the cluster confirms it.
   */
  async #provenByReading(stored: readonly StoredHistory[], seen: Observation): Promise<Proofs> {
    const { clock } = this.view.run.outside;
    const first = readPosition(seen, () => true)?.highest ?? {};
    let suspects = stored.filter((history) => rollbackOfHistory(history, seen, first, clock.wall()));
    const proofs = new Map<string, Rollback>();
    for (let tries = 0; tries < READING_TRIES && suspects.length > 0; tries++) {
      const startedAt = clock.now();
      this.view.invalidate();
      const later = await this.view.observe(true);
      if (later.state !== "held" || later.clusterId !== seen.clusterId) continue;
      const current = readPosition(later, (node) => this.view.checkBeganAt(node) >= startedAt)?.highest ?? {};
      for (const history of suspects) {
        const rollback = rollbackOfHistory(history, later, current, clock.wall());
        if (rollback !== undefined && !proofs.has(history.node)) proofs.set(history.node, rollback);
      }
      const lacksCounter = ({ position }: StoredHistory): boolean =>
        Object.keys(position).some((counter) => counter in first && !(counter in current));
      suspects = suspects.filter((history) => !proofs.has(history.node) && lacksCounter(history));
    }
    return proofs;
  }

  /**
   * Finds the nodes whose stored position is missing from the members' logs. A search costs a command on each voter, so
   * it covers only data that Quorate might start or set aside.
   */
  async #provenByLogs(stored: readonly StoredHistory[], seen: Observation): Promise<Proofs> {
    const reading = readPosition(seen, () => true);
    if (reading === undefined) return new Map();
    const wallMs = this.view.run.outside.clock.wall();
    const unused = stored.filter(({ node }) => !isServing(seen, node) && mayHaveData(seen.nodes[node]));
    const proofs = await Promise.all(unused.map(async ({ node, source, position, atMs = wallMs }) => {
      const found = await this.#searches.getOrInsertComputed(
        JSON.stringify([seen.clusterId, position]),
        () => rollbackInLogs(this.view, { position, atMs }, reading, wallMs),
      );
      return typeof found === "object" ? [[node, { ...found, shownBy: { node, source } }] as const] : [];
    }));
    return new Map(proofs.flat());
  }

  #withProofs(
    record: PositionRecord | undefined,
    proofs: Proofs,
    seen: Observation,
  ): PositionRecord | undefined {
    const [firstProof] = proofs.values();
    const found = record?.rollback ?? firstProof;
    if (found === undefined) return record;
    const { holders: earlier = [], ...rollback } = found;

    // An unreachable node may still have its data.
    const stillHolds = (node: string): boolean =>
      !isServing(seen, node) && (seen.nodes[node]?.reached !== true || mayHaveData(seen.nodes[node]));
    const holders = [...earlier, ...proofs.keys()].filter(stillHolds);
    if (record?.rollback !== undefined && holders.join() === earlier.join()) return record;
    const base = record ??
      {
        clusterId: seen.clusterId ?? "",
        position: {},
        atMs: rollback.foundMs,
        acceptance: newestAcceptance(seen, record),
      };
    return { ...base, rollback: { ...rollback, ...holders.length > 0 && { holders } } };
  }
}
