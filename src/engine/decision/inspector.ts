/**
 * Tests the members' data and the network (S27, S28), and keeps what the inspections of one run or report have found. Each test
 * is made once between two changes, and again if other voters serve by then.
 *
 * @module
 */
import { type Change, disturbs } from "../../model/runs/change.ts";
import { excluding, type Exclusions, unfitNodeIn } from "../../model/runs/exclusions.ts";
import type { HostNode, Notice } from "../../model/facts/node.ts";
import { memberById, type Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Inspection } from "../../observe/observe.ts";
import { isFirstLatch, needsComparison } from "../../rules/data/s27_diverged.ts";
import { joinersOf } from "../../rules/quorum/s28_network.ts";
import type { ServiceRun } from "../outside.ts";
import {
  checkNetwork,
  compareData,
  coverageOf,
  mergeFindings,
  type NetworkFindings,
  withIdentity,
} from "../probes/data_and_network_checks.ts";
import { lackingNodes } from "../probes/join_needs.ts";
import type { RunMemory } from "../memory/run_memory.ts";
import { afterComparison } from "../memory/stored_memory.ts";
import type { View } from "../view/view.ts";

/** An older test of the network does not justify a removal. */
const RECENT_NETWORK_MS = 10_000;

/** The arguments of `checkNetwork`. */
interface NetworkTest {
  readonly joiners: readonly HostNode[];
  readonly listen: boolean;
  readonly beforeStop: boolean;
}

interface TestResult {
  /** Why the joining nodes must not get a vote. */
  readonly refusal: Refusal | undefined;
  /** The observation now has a finding, such as diverged data, that the rules have not judged yet. */
  readonly hasNewFindings: boolean;
}

export class Inspector {
  /** What has failed a test, so that the next decision chooses another change. */
  exclusions: Exclusions = {};
  /** Set once this run has refused to adopt the cluster (S3). */
  adoption: Refusal | undefined;
  /** The last test of the network. */
  network: NetworkFindings | undefined;
  /** The observation with the findings. Undefined while there are none. */
  newest: Observation | undefined;
  /** Keys for the voters that the last data comparison covered, and for what the last network test covered. */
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
    readonly stored: RunMemory,
    readonly isReadOnly: boolean,
    readonly warn: (notice: Notice) => void,
  ) {}

  /** Excludes the change for the rest of this run. */
  exclude(change: Change, refusal: Refusal): void {
    this.exclusions = excluding(this.exclusions, change, refusal);
  }

  /** Excludes the change if the refusal concerns a single node (S12). Returns whether it does. */
  excludeForNode(change: Change, refusal: Refusal): boolean {
    const node = unfitNodeIn(refusal);
    if (node !== undefined) this.exclusions = excluding(this.exclusions, change, refusal, node);
    return node !== undefined;
  }

  /** Excludes the change, and the same reconfiguration of every other member. */
  excludeEverywhere(change: Change, refusal: Refusal): void {
    if (change.case !== "repairConfig") return this.exclude(change, refusal);
    for (const node of this.view.run.target.nodes) this.exclude({ ...change, node }, refusal);
  }

  /** Tests in parallel what every report shows, and what the likely next `change` depends on. */
  async survey(run: ServiceRun, seen: Observation, change: Change | undefined): Promise<void> {
    const joiners = change === undefined ? [] : joinersOf(change);
    const hasPaths = seen.state === "held" || joiners.length > 0;
    const [lacking] = await Promise.all([
      lackingNodes(run, seen),
      this.#test(run, seen, change, hasPaths ? { joiners, listen: false, beforeStop: false } : undefined),
    ]);
    this.exclusions = { ...this.exclusions, lacking };
  }

  /** Compares the data and tests the network, if the change depends on that and no earlier result applies. */
  testFor(run: ServiceRun, seen: Observation, change: Change, wanted: NetworkTest): Promise<TestResult> {
    // The start of a stopped member takes no vote away, so it does not wait for a test of the network.
    const onlyStarts = change.case === "restart" || change.case === "repairCrashed";
    const network = this.isReadOnly ? { ...wanted, listen: false, beforeStop: false } : wanted;
    return this.#test(run, seen, change, disturbs(change) && !onlyStarts ? network : undefined);
  }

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

  /** Forgets the findings about the data and the network, because a change has made them obsolete. */
  clear(): void {
    this.#comparedVoters =
      this.#testedNetwork =
      this.#unprovenPaths =
      this.network =
      this.newest =
        undefined;
    this.#found = {};
    this.view.include({});
  }

  async #test(run: ServiceRun, seen: Observation, change?: Change, test?: NetworkTest): Promise<TestResult> {
    const voting = coverageOf(run, seen);
    const mustCompare = change !== undefined && needsComparison(change, seen) &&
      this.#comparedVoters !== voting && !(isFirstLatch(change, seen) && this.#equalVoters === voting);
    const key = test &&
      [test.joiners.map(({ name }) => name), voting, test.beforeStop, test.listen].join(" ");
    const mustTestNetwork = test !== undefined && key !== this.#testedNetwork;
    const [compared, network] = await Promise.all([
      mustCompare ? this.compare(run, seen) : undefined,
      mustTestNetwork ? checkNetwork(run, seen, test.joiners, test.listen, test.beforeStop) : undefined,
    ]);
    if (network !== undefined) {
      this.network = network;
      this.#testedNetwork = key;
      this.#networkTestedAt = run.outside.clock.now();
      if (test?.beforeStop) this.#unprovenPaths = network.unprovenPaths;
      this.#include(network);
    }
    const finding = compared?.divergence ?? network?.blocked ?? network?.unprovenPaths;
    return { refusal: test && this.network?.refusal, hasNewFindings: finding !== undefined };
  }

  #include(found: Inspection): Observation {
    // A report shows these notices with the observation.
    if (!this.isReadOnly) found.notices?.forEach((notice) => this.warn(notice));
    this.#found = mergeFindings(this.#found, found);
    const seen = this.view.include({
      ...this.#found,
      ...this.#unprovenPaths && { unprovenPaths: this.#unprovenPaths },
    });
    this.newest = Object.keys(this.#found).length > 0 ? seen : undefined;
    return seen;
  }
}
