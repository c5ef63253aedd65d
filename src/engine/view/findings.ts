/**
 * What the inspections of one run have found since its last change. Each inspection is made once between two changes, and again
 * if other voters serve by then (S27, S28).
 *
 * @module
 */
import { disturbs } from "../../model/change.ts";
import type { Happening } from "../../model/event.ts";
import type { HostNode } from "../../model/node.ts";
import { memberById, type Observation } from "../../model/observation.ts";
import type { Inspection } from "../../observe/observe.ts";
import { isFirstLatch, needsComparison } from "../../rules/s27_diverged.ts";
import type { ServiceRun } from "../outside.ts";
import type { RunMemory } from "../run_memory.ts";
import { afterComparison } from "../stored_memory.ts";
import { stopsVoter } from "../../rules/s28_network.ts";
import type { DataAndNetworkResult, NextChange } from "../inspections.ts";
import {
  checkNetwork,
  compareData,
  coverageOf,
  mergeFindings,
  withIdentity,
} from "../probes/data_and_network_checks.ts";
import type { View } from "./view.ts";

/** An older test of the network does not justify a removal. */
const RECENT_NETWORK_MS = 10_000;

export class Findings {
  /** Keys for the voters that the last data comparison covered, and for the nodes that the last network test covered. */
  #comparedVoters: string | undefined;
  #testedNetwork: string | undefined;
  #networkTestedAt = -Infinity;
  #found: Inspection = {};
  #unprovenPaths: Observation["unprovenPaths"];
  /**
   * The voters whose data was last found to be equal. It is kept across changes, so that writing the first latches
   * needs only one comparison.
   */
  #equalVoters: string | undefined;

  constructor(
    readonly view: View,
    readonly emit: (event: Happening) => void,
    readonly stored: RunMemory,
  ) {}

  /** Compares the members' data thoroughly, and returns the observation with the result. */
  async compare(run: ServiceRun, seen: Observation): Promise<Observation> {
    const voting = coverageOf(run, seen);
    if (this.#comparedVoters === voting) return seen;
    const found = withIdentity(await compareData(run, this.view, seen));
    const { divergence: _outdated, uncompared: _earlier, ...rest } = this.#found;
    this.#comparedVoters = voting;
    this.#equalVoters = found.divergence === undefined ? voting : undefined;
    this.#found = rest;
    // An incomplete comparison does not clear an earlier finding: the member that differed may just be down.
    if (found.divergence !== undefined || found.complete) {
      await this.stored.write(afterComparison(this.stored.now, found.divergence !== undefined));
    }
    return this.#include(found);
  }

  /** Compares the data and tests the network, if the change depends on that and no earlier result applies. `listen`: see `PathQuery`. */
  async inspect(
    { run, change, seen, steps }: NextChange,
    joiners: readonly HostNode[],
    listen: boolean,
  ): Promise<DataAndNetworkResult> {
    const beforeStop = steps.some(({ effect }) => stopsVoter(seen, effect));
    const joining = joiners.map((node) => node.name).join();
    const voting = coverageOf(run, seen);
    const key = `${joining} ${voting} ${beforeStop} ${listen}`;
    const isCompared = this.#comparedVoters === voting ||
      (isFirstLatch(change, seen) && this.#equalVoters === voting);
    const mustCompare = needsComparison(change, seen) && !isCompared;
    // The start of a stopped member takes no vote away, so it does not wait for a test of the network.
    const onlyStarts = change.case === "restart" || change.case === "repairCrashed";
    const mustTestNetwork = this.#testedNetwork !== key && disturbs(change) && !onlyStarts;
    const [compared, network] = await Promise.all([
      mustCompare ? this.compare(run, seen) : undefined,
      mustTestNetwork ? checkNetwork(run, seen, joiners, listen, beforeStop) : undefined,
    ]);
    if (network !== undefined) {
      this.#testedNetwork = key;
      this.#networkTestedAt = run.outside.clock.now();
      if (beforeStop) this.#unprovenPaths = network.unprovenPaths;
      this.#include(network);
    }
    const finding = compared?.divergence ?? network?.blocked ?? network?.unprovenPaths;
    return { refusal: network?.refusal, hasNewFindings: finding !== undefined };
  }

  /**
   * Tests the paths between the voters that stay, unless the last test is recent. A snapshot or a join may have taken minutes,
   * and only a quorum could undo the removal. The rules of that step then judge the result.
   */
  async renewNetwork(run: ServiceRun, leavingId: string): Promise<void> {
    if (run.outside.clock.now() - this.#networkTestedAt <= RECENT_NETWORK_MS) return;
    const seen = this.view.newest;
    const staying = { ...seen, members: seen.members.filter(({ id }) => id !== leavingId) };
    const { blocked } = await checkNetwork(run, staying, [], false);
    if (blocked === undefined) return;
    const leaving = memberById(seen, leavingId)?.node;
    const ofLeaving = this.#found.blocked?.filter(({ from, to }) => from === leaving || to === leaving) ?? [];
    this.#include({ blocked: [...ofLeaving, ...blocked] });
  }

  /** Forgets the findings, because a change has made them obsolete. */
  clear(): void {
    this.#comparedVoters = this.#testedNetwork = this.#unprovenPaths = undefined;
    this.#found = {};
    this.view.include({});
  }

  #include(found: Inspection): Observation {
    for (const { text } of found.notices ?? []) this.emit({ event: "warned", text });
    this.#found = mergeFindings(this.#found, found);
    return this.view.include({
      ...this.#found,
      ...this.#unprovenPaths && { unprovenPaths: this.#unprovenPaths },
    });
  }
}
