/**
 * Runs the inspections of a read-only check. It opens no port on a node, and makes each test at most once.
 *
 * @module
 */
import type { Change } from "../model/change.ts";
import type { HostNode, Notice } from "../model/node.ts";
import type { Memory, Observation } from "../model/observation.ts";
import type { Refusal } from "../model/refusal.ts";
import type { Inspection } from "../observe/observe.ts";
import { needsComparison } from "../rules/s27_diverged.ts";
import { joinersOf } from "../rules/s28_network.ts";
import {
  checkNetwork,
  compareData,
  isInDoubt,
  mergeFindings,
  type NetworkFindings,
  withIdentity,
} from "./probes/data_and_network_checks.ts";
import { lackingFor, lackingNodes } from "./probes/join_needs.ts";
import type { Tri } from "../model/tri.ts";
import type { Probe } from "../playbook/dsl/probe.ts";
import type { View } from "./view/view.ts";
import type { DataAndNetworkResult, Inspector, NextChange } from "./inspections.ts";
import type { ServiceRun } from "./outside.ts";
import { FailedPreflights } from "./steps/failed_preflight.ts";

export class ReadOnlyInspector implements Inspector {
  readonly unable = new FailedPreflights();
  readonly notices: Notice[] = [];
  /** By node: why the node cannot join yet. */
  lacking: Readonly<Record<string, Refusal>> = {};
  /** The newest test of the network. */
  network: NetworkFindings | undefined;
  /** The names of the joining nodes that the newest network test covered. */
  #testedJoiners = "";
  #data: Inspection | undefined;

  /** `seen` is updated with each finding. */
  constructor(readonly view: View, readonly memory: Memory, public seen: Observation) {}

  /** Tests in parallel what every report shows, and what the likely next `change` depends on. */
  async survey(run: ServiceRun, change: Change | undefined): Promise<void> {
    [this.lacking] = await Promise.all([lackingNodes(run, this.seen), this.#testWhatIsMissing(run, change)]);
  }

  ask(probe: Probe): Promise<Tri> {
    return this.view.ask(probe);
  }

  warn(text: string): void {
    this.notices.push({ code: "tool", certainty: "unknown", text });
  }

  /**
   * Tests the requirements of the change's node. `survey` has already tested every node that will join, but not a
   * member that an operator asks to rebuild.
   */
  async testNeeds({ run, change, seen }: NextChange): Promise<Refusal | undefined> {
    return change.case === "rebuild" && change.requested ? await lackingFor(run, change, seen) : undefined;
  }

  async testDataAndNetwork(
    { run, change }: NextChange,
    joiners: readonly HostNode[],
  ): Promise<DataAndNetworkResult> {
    const before = this.seen;
    await this.#testWhatIsMissing(run, change);
    const hasNewFindings = this.seen !== before;
    const refusal = this.network?.refusal;
    if (refusal === undefined || joinersOf(change).length === 0) return { hasNewFindings };
    if (joiners.length > 0) return { refusal, hasNewFindings };
    // This is only a warning, because custom steps of the playbook may still open the joining nodes' ports.
    const text = `${refusal.evidence}. \`apply\` checks this again after the steps of your playbook`;
    this.notices.push({ code: "network", certainty: "proven", text });
    return { hasNewFindings };
  }

  async #testWhatIsMissing(run: ServiceRun, change: Change | undefined): Promise<void> {
    const tested = await Promise.all([
      this.#compareData(run, change),
      this.#checkNetwork(run, change === undefined ? [] : joinersOf(change)),
    ]);
    if (!tested.includes(true)) return;
    const findings = mergeFindings(this.#data ?? {}, this.network ?? {});
    if (Object.keys(findings).length > 0) this.seen = this.view.include(findings);
  }

  /** Compares the members' data if that is needed, and returns whether it did. */
  async #compareData(run: ServiceRun, change: Change | undefined): Promise<boolean> {
    const { seen, memory, view } = this;
    const isNeeded = isInDoubt(seen, memory) || (change !== undefined && needsComparison(change, seen));
    if (!isNeeded || this.#data !== undefined) return false;
    this.#data = withIdentity(await compareData(run, view, seen));
    return true;
  }

  /** Tests the network if that is needed, and returns whether it did. Every test covers the paths between the voters. */
  async #checkNetwork(run: ServiceRun, joiners: readonly HostNode[]): Promise<boolean> {
    const names = joiners.map((node) => node.name).join();
    const hasNewJoiners = joiners.length > 0 && names !== this.#testedJoiners;
    const hasUntestedVoters = this.network === undefined && this.seen.state === "held";
    if (!hasNewJoiners && !hasUntestedVoters) return false;
    this.network = await checkNetwork(run, this.seen, joiners, false);
    this.#testedJoiners = names;
    return true;
  }
}
