/**
 * What the inspections of one run have found since its last change. Each inspection is made once between two changes, and again
 * if other voters serve by then (S27, S28).
 *
 * @module
 */
import { disturbs } from "../../model/change.ts";
import type { Happening } from "../../model/event.ts";
import type { HostNode } from "../../model/node.ts";
import type { Observation } from "../../model/observation.ts";
import type { Inspection } from "../../observe/observe.ts";
import { isFirstLatch, needsComparison } from "../../rules/s27_diverged.ts";
import type { ServiceRun } from "../outside.ts";
import type { RunMemory } from "../run_memory.ts";
import { afterComparison } from "../stored_memory.ts";
import { stopsVoter } from "../../rules/s28_network.ts";
import type { Candidate, DataAndNetworkResult } from "../inspections.ts";
import { checkNetwork, compareData, coverageOf, together, withIdentity } from "./data_and_network_checks.ts";
import type { View } from "./view.ts";

export class Findings {
  /** Which voters the last comparison covered, and which nodes the last network check. */
  #data: string | undefined;
  #network: string | undefined;
  #found: Inspection = {};
  #unprovenPaths: Observation["unprovenPaths"];
  /** Which voters were last found without a difference. It outlasts changes, so that the first latches share one comparison. */
  #equal: string | undefined;

  constructor(
    readonly view: View,
    readonly emit: (h: Happening) => void,
    readonly stored: RunMemory,
  ) {}

  /** Compares the members' data thoroughly, and returns the observation with the result. */
  async compare(run: ServiceRun, seen: Observation): Promise<Observation> {
    const voting = coverageOf(run, seen);
    if (this.#data === voting) return seen;
    const found = withIdentity(await compareData(run, this.view, seen));
    const { divergence: _outdated, ...rest } = this.#found;
    this.#data = voting;
    this.#equal = found.divergence === undefined ? voting : undefined;
    this.#found = rest;
    // The member that differed may just be down.
    if (found.divergence !== undefined || found.complete) {
      await this.stored.write(afterComparison(this.stored.now, found.divergence !== undefined));
    }
    return this.#include(found);
  }

  /** Compares the data and tests the network, if the change depends on that and no earlier result applies. */
  async inspect(
    { run, change, seen, steps }: Candidate,
    joiners: readonly HostNode[],
  ): Promise<DataAndNetworkResult> {
    const beforeStop = steps.some(({ effect }) => stopsVoter(seen, effect));
    const joining = joiners.map((node) => node.name).join();
    const voting = coverageOf(run, seen);
    const key = `${joining} ${voting} ${beforeStop}`;
    const comparing = needsComparison(change, seen) && this.#data !== voting &&
      !(isFirstLatch(change, seen) && this.#equal === voting);
    const checking = this.#network !== key && disturbs(change) && change.case !== "restart" &&
      change.case !== "repairCrashed";
    const [compared, network] = await Promise.all([
      comparing ? this.compare(run, seen) : undefined,
      checking ? checkNetwork(run, seen, joiners, true, beforeStop) : undefined,
    ]);
    if (network !== undefined) {
      this.#network = key;
      if (beforeStop) this.#unprovenPaths = network.unprovenPaths;
      this.#include(network);
    }
    const finding = compared?.divergence ?? network?.blocked ?? network?.unprovenPaths;
    return { refusal: network?.refusal, hasNewFindings: finding !== undefined };
  }

  /** A change has made all findings obsolete. */
  clear(): void {
    this.#data = this.#network = this.#unprovenPaths = undefined;
    this.view.include(this.#found = {});
  }

  #include(found: Inspection): Observation {
    for (const { text } of found.notices ?? []) this.emit({ event: "warned", text });
    this.#found = together(this.#found, found);
    return this.view.include({
      ...this.#found,
      ...this.#unprovenPaths && { unprovenPaths: this.#unprovenPaths },
    });
  }
}
