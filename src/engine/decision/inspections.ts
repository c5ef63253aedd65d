/**
 * The inspections that a change must pass before its first step. They are too expensive for every check of the nodes, so they
 * are made only for the change that is next. `apply` and the read-only check both use this list.
 *
 * @module
 */
import type { Change } from "../../model/runs/change.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { badOrder } from "../../rules/steps/order.ts";
import { adopts } from "../../rules/identity/s03_other_quorum.ts";
import { joinsTooEarly } from "../../rules/data/s27_diverged.ts";
import { joinersOf, mayOpenPorts, stopsVoter } from "../../rules/quorum/s28_network.ts";
import { backupsForbid } from "../probes/backups_check.ts";
import { unresolvableAddress } from "../probes/dns_check.ts";
import { afterOwnSteps, lackingFor } from "../probes/join_needs.ts";
import { playbookObjection } from "../probes/not_now.ts";
import { findOtherQuorum } from "../probes/other_quorums.ts";
import { testSettings } from "../probes/settings_preflight.ts";
import { unfitToRestart } from "../probes/stored_data.ts";
import type { ServiceRun } from "../outside.ts";
import type { Inspector } from "./inspector.ts";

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
  return result.kind === "passed" ? await inspectDataAndNetwork(candidate, inspector, true) : result;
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
  const refusal = await playbookObjection({ ...candidate, change }, {
    memory: inspector.stored.now,
    ask: (probe) => inspector.view.ask(probe),
    warn: (text) => inspector.warn({ code: "tool", certainty: "proven", text }),
  });
  if (refusal === undefined) return PASSED;
  inspector.exclude(change, refusal);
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
  inspector: Inspector,
): Promise<InspectionResult> {
  if (!adopts(change, steps, seen)) return PASSED;
  inspector.adoption ??= await findOtherQuorum(run, seen);
  if (inspector.adoption === undefined) return PASSED;
  inspector.exclude(change, inspector.adoption);
  return CLASSIFY_AGAIN;
}

/** S12: the other hosts must be able to resolve the address of a member. */
async function inspectAddresses(
  { run, change, seen }: NextChange,
  inspector: Inspector,
): Promise<InspectionResult> {
  const refusal = await unresolvableAddress(run, change, seen);
  if (refusal === undefined) return PASSED;
  return inspector.excludeForNode(change, refusal) ? CLASSIFY_AGAIN : { kind: "refused", refusal };
}

/**
 * S12: a joining node must meet all its requirements. If custom steps of the playbook may supply what it lacks, the
 * test runs after those steps.
 */
async function inspectNeeds(
  { run, change, seen, steps }: NextChange,
  inspector: Inspector,
): Promise<InspectionResult> {
  // A survey has tested every node that will join, but not a member that an operator asks to rebuild.
  const isSurveyed = inspector.exclusions.lacking !== undefined &&
    !(change.case === "rebuild" && change.requested);
  if (isSurveyed || afterOwnSteps(steps) !== undefined) return PASSED;
  const refusal = await lackingFor(run, change, seen);
  if (refusal === undefined) return PASSED;
  if (!inspector.excludeForNode(change, refusal)) return { kind: "refused", refusal };
  return { kind: "classifyAgain", unmetNeeds: refusal };
}

/** S12: the service must accept the settings that the change writes. */
async function inspectSettings(
  { run, change, seen }: NextChange,
  inspector: Inspector,
): Promise<InspectionResult> {
  const { refusal, warning } = await testSettings(run, change, seen);
  if (refusal !== undefined) {
    inspector.excludeEverywhere(change, refusal);
    return CLASSIFY_AGAIN;
  }
  if (warning !== undefined) inspector.warn({ code: "tool", certainty: "unknown", text: warning });
  return PASSED;
}

/** S12: a member that the change interrupts must find the same data in its files. Other changes continue. */
async function inspectStoredData(
  { run, change, seen, steps }: NextChange,
  inspector: Inspector,
): Promise<InspectionResult> {
  const refusal = await unfitToRestart(run, seen, steps);
  if (refusal === undefined) return PASSED;
  inspector.exclude(change, refusal);
  return CLASSIFY_AGAIN;
}

/**
 * S27, S28: the members must hold the same data, and reach each other. The two tests run in parallel. `listen`: see
 * `PathQuery`.
 */
export async function inspectDataAndNetwork(
  { run, change, seen, steps }: NextChange,
  inspector: Inspector,
  listen: boolean,
): Promise<InspectionResult> {
  const isLate = checksNetworkLate(change, steps);
  const { refusal, hasNewFindings } = await inspector.testFor(run, seen, change, {
    joiners: isLate && !inspector.isReadOnly ? [] : joinersOf(change),
    listen,
    beforeStop: steps.some(({ effect }) => stopsVoter(seen, effect)),
  });
  if (refusal !== undefined && !isLate) {
    inspector.exclude(change, refusal);
    return CLASSIFY_AGAIN;
  }
  if (refusal !== undefined) {
    const text = `${refusal.evidence}. \`apply\` checks this again after the steps of your playbook`;
    inspector.warn({ code: "network", certainty: "proven", text });
  }
  return hasNewFindings ? CLASSIFY_AGAIN : PASSED;
}

/**
 * S28: whether the network of a joining node is tested only after the playbook's custom steps, which may open its
 * ports.
 */
export const checksNetworkLate = (change: Change, steps: readonly Step[]): boolean =>
  joinersOf(change).length > 0 && mayOpenPorts(steps);
