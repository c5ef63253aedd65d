/**
 * Checks a service without locks or changes: what `plan`, `status` and `hosts` start from.
 *
 * @module
 */
import { classify } from "../classify/classify.ts";
import type { Input } from "../classify/input.ts";
import { withLacking, withMore } from "../classify/missing_needs.ts";
import { tasksBeside } from "../classify/tasks.ts";
import type { Verdict } from "../model/change.ts";
import { tryKey } from "../model/change_key.ts";
import type { BlockedPath } from "../model/network.ts";
import type { Notice } from "../model/node.ts";
import { memberOn, type Memory, type Observation, stepContext, voters } from "../model/observation.ts";
import type { CheckResult } from "../model/plan.ts";
import { flappingNotices, withFlapping } from "../rules/quorum/s06_recent_outage.ts";
import { arranged } from "../plan/additions.ts";
import { afterElection } from "./election.ts";
import { backupStatusOf } from "./probes/backups_check.ts";
import { withConfigured } from "./probes/configured_settings.ts";
import { withCutOffMembers } from "./probes/cut_off_members.ts";
import { checkNetwork } from "./probes/data_and_network_checks.ts";
import { withAllMissing } from "./probes/join_needs.ts";
import { newestBackupOf } from "./newest_backup.ts";
import { withRollback } from "./view/position_tracker.ts";
import { withStability } from "./probes/stability.ts";
import { inspectChange } from "./inspections.ts";
import { tooFewToLock } from "./node_locks.ts";
import type { ServiceRun } from "./outside.ts";
import { ReadOnlyInspector } from "./read_only_inspector.ts";
import { readReturns } from "./shared_returns.ts";
import { viewOf } from "./view/view.ts";
import { withSpares } from "../classify/spares/desired.ts";
import { stepsFor } from "../plan/requests.ts";
import { changedSettingsNotices } from "../rules/reports/changed_settings.ts";
import { zoneNotices } from "../rules/reports/zones.ts";
import { holdText } from "../model/maintenance.ts";
import { beginClientSurvey } from "./probes/client_survey.ts";
import type { TestedNetwork } from "../model/path_matrix.ts";

/**
 * Builds the input of `classify` and `assess`. `mayWait`: a temporary condition may still give the verdict `wait`
 * instead of a refusal.
 */
export const inputOf = (
  { service, target, outside, request }: ServiceRun,
  seen: Observation,
  memory: Memory,
  mayWait: boolean,
  removals = { done: 0, votersAtStart: voters(seen).length },
): Input => ({
  target,
  seen,
  memory,
  judge: service,
  tasks: tasksBeside(request, service),
  wallMs: outside.clock.wall(),
  token: outside.token(),
  removals,
  mayWait,
  request,
});

/** The result of a read-only check. */
export interface Checked extends CheckResult {
  /** The input that gave the verdict. Its judge knows the failed inspections. */
  readonly input: Input;
  readonly tested?: TestedNetwork | undefined;
}

/** Called before the network test if all members are healthy, so that further probes can run beside it. */
export type OnHealthy = (seen: Observation) => void;

/** One check of all nodes and of the network between the voters, with the inspections that the next change needs. */
export const checkReadOnly = (run: ServiceRun): Promise<Checked> => check(run, true);

/** Like `checkReadOnly`, for the examination behind `plan`. */
export const checkForPlan = (run: ServiceRun, onHealthy: OnHealthy): Promise<Checked> =>
  check(run, true, onHealthy);

/**
 * Like `checkReadOnly`, but for a caller that polls. It does not wait for an election, which may then look like a lost
 * quorum.
 */
export const checkWithoutWaiting = (run: ServiceRun, onHealthy?: OnHealthy): Promise<Checked> =>
  check(run, false, onHealthy);

async function check(run: ServiceRun, awaitsElection: boolean, onHealthy?: OnHealthy): Promise<Checked> {
  const view = viewOf(run);
  const stored = await run.outside.store.readMemory();
  const first = await view.observe();
  const mayBeElection = first.state === "lost" && awaitsElection;
  const settled = mayBeElection ? await afterElection(view, inputOf(run, first, stored, true)) : first;
  const observed = withConfigured(view, await withRollback(view, settled, stored), stored);
  const { seen: checked } = await withStability(view, observed, stored);
  // Like `apply`, reset the downtime of members that another manager has seen come back.
  const { memory: remembered, warnings } = run.target.spares === undefined
    ? { memory: stored, warnings: [] }
    : await readReturns(run, checked, stored, stored);
  const wallMs = run.outside.clock.wall();

  if (checked.state === "held" && checked.members.every(({ health }) => health === "healthy")) {
    onHealthy?.(checked);
  }
  const clientSurvey = await beginClientSurvey(run, checked, remembered);
  const inspector = new ReadOnlyInspector(view, clientSurvey.early, checked);
  const inspected = await classifyAndInspect(run, inspector);
  const { input, verdict, spareNotices } = await withFullAdvice(run, inspector, inspected);
  const memory = await clientSurvey.complete;
  const backups = await backupStatusOf(run, verdict);
  const notices: readonly Notice[] = [
    ...maintenanceNotices(input.seen),
    ...flappingNotices(input),
    ...changedSettingsNotices(memory, input.seen, wallMs),
    ...inspector.notices,
    ...spareNotices,
    ...warnings.map((text): Notice => ({ code: "spare", certainty: "proven", text })),
    ...zoneNotices(input.target, input.seen),
    ...input.seen.notices ?? [],
    ...(backups?.problems ?? []).map(({ evidence, unblock }): Notice => ({
      code: "backup",
      certainty: "proven",
      text: `${evidence}. ${unblock}`,
    })),
  ];
  const additions = {
    ...notices.length > 0 && { notices },
    ...backups && { backups },
    ...await newestBackupOf(run, input),
  };
  const { lacking, network } = inspector;
  const seen = { ...withFlapping(input), ...additions };
  return {
    seen,
    memory,
    wallMs,
    target: input.target,
    verdict,
    input: { ...input, seen, memory },
    tested: network?.tested,
    ...Object.keys(lacking).length > 0 && { lacking },
  };
}

interface Classified {
  /** The input of the classification. Its `target` has spares in place of the members that they replace. */
  readonly input: Input;
  readonly verdict: Verdict;
  readonly spareNotices: readonly Notice[];
}

/** Classifies the service with all that the inspector has found so far. */
function classifyWith(run: ServiceRun, inspector: ReadOnlyInspector, seen = inspector.seen): Classified {
  const judge = withLacking(inspector.unable.judge(run.service), inspector.lacking);
  const { input, notices, explained } = withSpares({ ...inputOf(run, seen, inspector.memory, false), judge });
  return { input, verdict: explained(classify(input)), spareNotices: notices };
}

/** Does what `apply` does before its first step: if a change fails an inspection, the next possible change is inspected. */
async function classifyAndInspect(configured: ServiceRun, inspector: ReadOnlyInspector): Promise<Classified> {
  const first = classifyWith(configured, inspector);
  const likelyChange = first.verdict.kind === "change" ? first.verdict.change : undefined;
  await inspector.survey({ ...configured, target: first.input.target }, likelyChange);

  const inspected = new Set<string>();
  while (true) {
    const classified = classifyWith(configured, inspector);
    const { verdict, input: { target, seen } } = classified;
    if (verdict.kind !== "change" || inspected.has(tryKey(verdict.change))) return classified;
    const { change } = verdict;
    const unlocked = seen.state === "held" ? tooFewToLock(target, seen) : undefined;
    if (unlocked !== undefined) return { ...classified, verdict: { kind: "refused", refusals: [unlocked] } };
    inspected.add(tryKey(change));
    const run = { ...configured, target };
    const context = stepContext(target, seen);
    const listedSteps = stepsFor(run.service, target, change, context);
    const steps = arranged(listedSteps, { service: run.service, target, change, context });
    const result = await inspectChange({ run, change, seen, listedSteps, steps }, inspector);
    if (result.kind === "passed") return classified;
    if (result.kind === "refused") {
      return { ...classified, verdict: { kind: "refused", refusals: [result.refusal] } };
    }
  }
}

/** Runs the extra tests that complete the advice of a refusal, so that an operator can fix everything at once. */
async function withFullAdvice(
  configured: ServiceRun,
  inspector: ReadOnlyInspector,
  classified: Classified,
): Promise<Classified> {
  const run = { ...configured, target: classified.input.target };
  const { seen, lacking, network } = inspector;
  const withBlockedPaths = await withCutOffMembers(run, seen, classified.verdict);
  const revised = withBlockedPaths ? classifyWith(configured, inspector, withBlockedPaths) : classified;
  if (revised.verdict.kind !== "refused") return revised;
  const refusals = await withAllMissing(run, seen, revised.verdict.refusals, lacking);
  // The inspections stop at a node's first unmet requirement. But `survey` has already tested that node's network, so
  // report that result too.
  const blocked = Object.keys(lacking).length > 0 && network?.refusal ? [network.refusal] : [];
  return { ...revised, verdict: { kind: "refused", refusals: withMore(refusals, blocked) } };
}

const maintenanceNotices = ({ nodes }: Observation): readonly Notice[] =>
  Object.values(nodes).flatMap(({ node, hold }) =>
    hold === undefined ? [] : [{ code: "maintenance", certainty: "proven", text: holdText(node, hold) }]
  );

/** One check of all nodes, and the blocked paths between the voters and the desired nodes that have not joined yet. */
export async function checkHosts(
  run: ServiceRun,
): Promise<{ readonly seen: Observation; readonly blocked: readonly BlockedPath[] }> {
  const seen = await viewOf(run).observe();
  const joiners = run.target.desired.filter((node) =>
    seen.nodes[node.name]?.reached === true && memberOn(seen, node.name) === undefined
  );
  return { seen, blocked: (await checkNetwork(run, seen, joiners, false)).all ?? [] };
}
