/**
 * The inspections that a change must pass before its first step. They are too expensive for every check of the nodes, so they
 * are made only for the change that is next. `apply` and the read-only check both use this list.
 *
 * @module
 */
import { type Change, subjectOf } from "../model/change.ts";
import type { HostNode } from "../model/node.ts";
import type { Memory, Observation } from "../model/observation.ts";
import type { Refusal } from "../model/refusal.ts";
import type { Tri } from "../model/tri.ts";
import type { Probe } from "../playbook/dsl/probe.ts";
import type { Step } from "../playbook/dsl/step.ts";
import { badOrder } from "../rules/order.ts";
import { adopts } from "../rules/s03_other_quorum.ts";
import { joinsTooEarly } from "../rules/s27_diverged.ts";
import { joinersOf, mayOpenPorts } from "../rules/s28_network.ts";
import { backupsForbid } from "./probes/backups_check.ts";
import { unresolvableAddress } from "./probes/dns_check.ts";
import { afterOwnSteps } from "./probes/join_needs.ts";
import { playbookObjection } from "./probes/not_now.ts";
import { findOtherQuorum } from "./probes/other_quorums.ts";
import { refuseWherever, testSettings } from "./probes/settings_preflight.ts";
import { unfitToRestart } from "./probes/stored_data.ts";
import type { ServiceRun } from "./outside.ts";
import type { FailedPreflights } from "./steps/failed_preflight.ts";

/** The next change, and the state in which it was chosen. */
export interface NextChange {
  readonly run: ServiceRun;
  readonly change: Change;
  readonly seen: Observation;
  /** The steps in the order of the playbook. */
  readonly listedSteps: readonly Step[];
  /** The steps in the order in which they run (S18). */
  readonly steps: readonly Step[];
}

export interface DataAndNetworkResult {
  /** Why the joining nodes must not get a vote. */
  readonly refusal?: Refusal | undefined;
  /** The observation now has a finding, such as diverged data, that the rules have not judged yet. */
  readonly hasNewFindings: boolean;
}

/**
 * The parts of the inspections that differ between `apply` and a read-only check. They cache results differently, and
 * only `apply` may open test ports on a node.
 */
export interface Inspector {
  /** Collects the excluded changes, so that the next classification chooses another one. */
  readonly unable: FailedPreflights;
  readonly memory: Memory;
  ask(probe: Probe): Promise<Tri>;
  warn(text: string): void;
  testNeeds(candidate: NextChange): Promise<Refusal | undefined>;
  testDataAndNetwork(candidate: NextChange, joiners: readonly HostNode[]): Promise<DataAndNetworkResult>;
}

export type InspectionResult =
  | { readonly kind: "passed" }
  /** The change is excluded, or the observation has new findings. Another change may be possible. */
  | { readonly kind: "classifyAgain"; readonly unmetNeeds?: Refusal }
  /** The change is refused, and no other change may be made instead. */
  | { readonly kind: "refused"; readonly refusal: Refusal };

type Inspect = (candidate: NextChange, inspector: Inspector) => InspectionResult | Promise<InspectionResult>;

const PASSED: InspectionResult = { kind: "passed" };
const CLASSIFY_AGAIN: InspectionResult = { kind: "classifyAgain" };

/** Runs all inspections, and returns the result of the first one that the change fails. */
export async function inspectChange(candidate: NextChange, inspector: Inspector): Promise<InspectionResult> {
  const result = await inspectPrerequisites(candidate, inspector);
  return result.kind === "passed" ? await inspectDataAndNetwork(candidate, inspector) : result;
}

const PREREQUISITES: readonly Inspect[] = [
  inspectStepOrder,
  inspectTiming,
  inspectBackups,
  inspectAdoption,
  inspectAddresses,
  inspectNeeds,
  inspectSettings,
  inspectStoredData,
];

/**
 * Runs the cheap inspections. They come first, so that a node which is not ready does not make the voters hash their
 * data in every run.
 */
export async function inspectPrerequisites(
  candidate: NextChange,
  inspector: Inspector,
): Promise<InspectionResult> {
  for (const inspect of PREREQUISITES) {
    const result = await inspect(candidate, inspector);
    if (result.kind !== "passed") return result;
  }
  return PASSED;
}

function inspectStepOrder({ run, seen, listedSteps, steps }: NextChange): InspectionResult {
  const needsSnapshot = run.target.policy.backup !== false && seen.state === "held";
  const effects = steps.map((step) => step.effect);
  const refusal = badOrder(listedSteps, needsSnapshot) ?? joinsTooEarly(seen, effects);
  return refusal === undefined ? PASSED : { kind: "refused", refusal };
}

/** The playbook may make a planned change wait. Other changes continue. */
async function inspectTiming(candidate: NextChange, inspector: Inspector): Promise<InspectionResult> {
  // A restart that another change needs first is the beginning of that change.
  const change = (candidate.change.case === "repairConfig" && candidate.change.neededBy) || candidate.change;
  const refusal = await playbookObjection({ ...candidate, change }, inspector);
  if (refusal === undefined) return PASSED;
  inspector.unable.refuse(change, joinersOf(change).map(({ name }) => name).join(), refusal);
  return CLASSIFY_AGAIN;
}

/** S1: a backup proves that a cluster has existed, so an empty one must not be created in its place. */
async function inspectBackups({ run, change, seen }: NextChange): Promise<InspectionResult> {
  const refusal = await backupsForbid(run, change, seen);
  return refusal === undefined ? PASSED : { kind: "refused", refusal };
}

/** S3: no second quorum with the cluster's id may serve when the cluster is adopted. Repairs continue in any case. */
async function inspectAdoption(
  { run, change, seen, steps }: NextChange,
  { unable }: Inspector,
): Promise<InspectionResult> {
  if (!adopts(change, steps, seen)) return PASSED;
  unable.adoption ??= await findOtherQuorum(run, seen);
  if (unable.adoption === undefined) return PASSED;
  unable.refuse(change, subjectOf(change), unable.adoption);
  return CLASSIFY_AGAIN;
}

/** S12: the other hosts must be able to resolve the address of a member. */
async function inspectAddresses(
  { run, change, seen }: NextChange,
  { unable }: Inspector,
): Promise<InspectionResult> {
  const refusal = await unresolvableAddress(run, change, seen);
  if (refusal === undefined) return PASSED;
  return unable.note(change, refusal) ? CLASSIFY_AGAIN : { kind: "refused", refusal };
}

/**
 * S12: a joining node must meet all its requirements. If custom steps of the playbook may supply what it lacks, the
 * test runs after those steps.
 */
async function inspectNeeds(candidate: NextChange, inspector: Inspector): Promise<InspectionResult> {
  if (afterOwnSteps(candidate.steps) !== undefined) return PASSED;
  const refusal = await inspector.testNeeds(candidate);
  if (refusal === undefined) return PASSED;
  if (!inspector.unable.note(candidate.change, refusal)) return { kind: "refused", refusal };
  return { kind: "classifyAgain", unmetNeeds: refusal };
}

/** S12: the service must accept the settings that the change writes. */
async function inspectSettings(
  { run, change, seen }: NextChange,
  inspector: Inspector,
): Promise<InspectionResult> {
  const { refusal, warning } = await testSettings(run, change, seen);
  if (refusal !== undefined) {
    refuseWherever(inspector.unable, run, change, refusal);
    return CLASSIFY_AGAIN;
  }
  if (warning !== undefined) inspector.warn(warning);
  return PASSED;
}

/** S12: a member that the change interrupts must find the same data in its files. Other changes continue. */
async function inspectStoredData(
  { run, change, seen, steps }: NextChange,
  { unable }: Inspector,
): Promise<InspectionResult> {
  const refusal = await unfitToRestart(run, seen, steps);
  if (refusal === undefined) return PASSED;
  unable.refuse(change, joinersOf(change).map(({ name }) => name).join(), refusal);
  return CLASSIFY_AGAIN;
}

/** S27, S28: the members must hold the same data, and reach each other. The two tests run in parallel. */
export async function inspectDataAndNetwork(
  candidate: NextChange,
  inspector: Inspector,
): Promise<InspectionResult> {
  const { change, steps } = candidate;
  const joiners = checksNetworkLate(change, steps) ? [] : joinersOf(change);
  const { refusal, hasNewFindings } = await inspector.testDataAndNetwork(candidate, joiners);
  if (refusal === undefined) return hasNewFindings ? CLASSIFY_AGAIN : PASSED;
  inspector.unable.refuse(change, joiners.map((node) => node.name).join(), refusal);
  return CLASSIFY_AGAIN;
}

/**
 * S28: whether the network of a joining node is tested only after the playbook's custom steps, which may open its
 * ports.
 */
export const checksNetworkLate = (change: Change, steps: readonly Step[]): boolean =>
  joinersOf(change).length > 0 && mayOpenPorts(steps);
