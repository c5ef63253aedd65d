/**
 * Follows the committed position of a cluster through the checks of one run, and finds a rollback (S32).
 *
 * @module
 */
import { lacks } from "../../classify/input.ts";
import { clusterObjections } from "../../classify/objections.ts";
import type { Memory, Observation } from "../../model/facts/observation.ts";
import type { PositionRecord } from "../../model/history/position.ts";
import { wasRestoredByHand } from "../../observe/manual_restore.ts";
import {
  isSuperseded,
  laterPosition,
  newestAcceptance,
  readPosition,
  rollbackOfCluster,
  rollbackOfCounters,
  withClusterId,
} from "../../observe/position.ts";
import { unrelatedCluster } from "../../rules/identity/s01_bootstrap.ts";
import { LaterHistoryFinder } from "../probes/later_history_finder.ts";
import { rollbackInLogs } from "../probes/log_search.ts";
import type { View } from "./view.ts";

const SEARCH_RETRIES = 5;

interface Tracked {
  /** The observation with its rollback, if there is one. */
  readonly seen: Observation;
  /** The updated record. It is the same object as the stored record if nothing has to be written. */
  readonly record: PositionRecord | undefined;
}

export class PositionTracker {
  /**
   * When this run last recorded a position, by the monotonic clock. Facts that were cached before then may show an
   * earlier position.
   */
  #recordedAt = -Infinity;
  /** Set after a log search has failed. Only the next run repeats the search, so that it delays a repair only once. */
  #isSearchPostponed = false;

  readonly #finder: LaterHistoryFinder;

  constructor(readonly view: View) {
    this.#finder = new LaterHistoryFinder(view);
  }

  async track(checked: Observation, memory: Memory): Promise<Tracked> {
    const { record, givenUp } = await this.#finder.addTo(
      await this.#nextRecord(checked, memory),
      checked,
      memory,
    );
    const hasBackups = !lacks(this.view.run.service, "cannotRestore");
    const rollback = record?.rollback && { ...record.rollback, hasBackups };
    const findings = { ...rollback && { rollback }, ...givenUp.length > 0 && { givenUp } };
    this.view.includeHistory(findings);
    const { rollback: _earlierRollback, givenUp: _earlierGivenUp, ...seen } = checked;
    return { record, seen: { ...seen, ...findings } };
  }

  async #nextRecord(seen: Observation, memory: Memory): Promise<PositionRecord | undefined> {
    const { service, target, request, outside: { clock } } = this.view.run;
    const { clusterId } = seen;
    const stored = memory.committed;
    if (seen.state !== "held" || clusterId === undefined) return stored;
    const wallMs = clock.wall();
    const isInDoubt = clusterObjections({ target, seen, memory, judge: service, wallMs }).length > 0;
    if (isInDoubt && clusterId !== stored?.clusterId && !wasRestoredByHand(seen.nodes)) return stored;

    // Quorate writes no mark on the nodes of a read-only service, so there `accept-rollback` resets the manager's
    // record directly.
    const isAcceptedHere = request?.do === "acceptRollback" && target.policy.readOnly !== undefined;
    const startsOver = stored === undefined || isAcceptedHere || isSuperseded(stored, seen);
    const earlierIds = stored && withClusterId(stored, clusterId).earlierIds;
    const acceptance = newestAcceptance(seen, stored);
    const record: PositionRecord = startsOver
      ? { clusterId, position: {}, atMs: wallMs, acceptance, ...earlierIds && { earlierIds } }
      : stored;
    if (record.rollback !== undefined) return withClusterId(record, clusterId);

    // A stray member without a latch causes no conflict while the other members cannot be reached. S1 doubts it then.
    const isContested = seen.conflicts.length > 0 || unrelatedCluster(target, seen).length > 0;
    const reading = readPosition(
      seen,
      (node) => this.view.checkBeganAt(node) >= this.#recordedAt,
      isContested,
    );
    if (reading === undefined) return stored && record;
    const rollback = rollbackOfCluster(record, seen, wallMs) ??
      rollbackOfCounters(record, reading.highest, wallMs);
    if (rollback !== undefined) return { ...withClusterId(record, clusterId), rollback };
    if (this.#isSearchPostponed) return record;

    const { failedSearches = 0, ...next } = withClusterId(record, clusterId);
    const inLogs = await rollbackInLogs(this.view, record, reading, wallMs);
    if (typeof inLogs === "object") return { ...next, rollback: inLogs };
    // Keep the recorded position, and search again in the next run. Hosts that have just booted from an image are slow
    // to answer, and recording a later position would hide their rollback permanently.
    if (inLogs === "unanswered" && failedSearches < SEARCH_RETRIES) {
      this.#isSearchPostponed = true;
      return { ...record, failedSearches: failedSearches + 1 };
    }

    const position = laterPosition(record.position, reading.lowest);
    if (isInDoubt || position === record.position) return record;
    this.#recordedAt = clock.now();
    return { ...next, position, atMs: wallMs };
  }
}
