/**
 * Checks a service without locks or changes: what `plan`, `status` and `hosts` start from.
 *
 * @module
 */
import type { Input } from "../../classify/input.ts";
import { tryKey } from "../../model/runs/change_key.ts";
import type { BlockedPath } from "../../model/network/network.ts";
import type { Notice } from "../../model/facts/node.ts";
import { memberOn, type Observation, stepContext } from "../../model/facts/observation.ts";
import type { CheckResult } from "../../model/runs/plan.ts";
import { flappingNotices, withFlapping } from "../../rules/quorum/s06_recent_outage.ts";
import { arranged } from "../../plan/additions.ts";
import { backupStatusOf } from "../probes/backups_check.ts";
import { checkNetwork } from "../probes/data_and_network_checks.ts";
import { newestBackupOf } from "../recovery/newest_backup.ts";
import { inspectChange } from "./inspections.ts";
import { tooFewToLock } from "../locks/node_locks.ts";
import type { ServiceRun } from "../outside.ts";
import { viewOf } from "../view/view.ts";
import { stepsFor } from "../../plan/requests.ts";
import { changedSettingsNotices } from "../../rules/reports/changed_settings.ts";
import { zoneNotices } from "../../rules/reports/zones.ts";
import { holdText } from "../../model/policy/maintenance.ts";
import { beginClientSurvey, withRecord } from "../probes/client_survey.ts";
import type { TestedNetwork } from "../../model/network/path_matrix.ts";
import { Decider } from "./decider.ts";
import type { DecisionResult } from "../../classify/decide.ts";

/** The result of a read-only check. */
export interface Checked extends CheckResult {
  /** The input that gave the verdict. */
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
  const decider = await Decider.readOnly(view);
  const { stored, inspector } = decider;
  const gathered = await decider.gather(await view.observe(), { awaitsElection });
  const wallMs = run.outside.clock.wall();
  if (gathered.state === "held" && gathered.members.every(({ health }) => health === "healthy")) {
    onHealthy?.(gathered);
  }
  const clientSurvey = await beginClientSurvey(run, gathered, stored.now);
  await stored.write(clientSurvey.early);
  const decision = await decider.withFullAdvice(await decideAndInspect(decider, gathered));
  const { input, verdict } = decision;
  const memory = withRecord(stored.now, (await clientSurvey.complete).clients);
  const backups = await backupStatusOf(run, verdict);
  const notices: readonly Notice[] = [
    ...maintenanceNotices(input.seen),
    ...flappingNotices(input),
    ...changedSettingsNotices(memory, input.seen, wallMs),
    ...decider.notices,
    ...decision.notices,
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
  const seen = { ...withFlapping(input), ...additions };
  return {
    seen,
    memory,
    wallMs,
    target: input.target,
    verdict,
    input: { ...input, seen, memory },
    tested: inspector.network?.tested,
    exclusions: inspector.exclusions,
  };
}

/** Does what `apply` does before its first step: if a change fails an inspection, the next possible change is inspected. */
async function decideAndInspect(decider: Decider, gathered: Observation): Promise<DecisionResult> {
  const { inspector } = decider;
  const { verdict: likely } = decider.decide(gathered);
  await inspector.survey(decider.run, gathered, likely.kind === "change" ? likely.change : undefined);

  const inspected = new Set<string>();
  while (true) {
    const decision = decider.decide(decider.withFindings(gathered));
    const { verdict, input: { target, seen } } = decision;
    if (verdict.kind !== "change" || inspected.has(tryKey(verdict.change))) return decision;
    const { change } = verdict;
    const unlocked = seen.state === "held" ? tooFewToLock(target, seen) : undefined;
    if (unlocked !== undefined) return { ...decision, verdict: { kind: "refused", refusals: [unlocked] } };
    inspected.add(tryKey(change));
    const { run } = decider;
    const context = stepContext(target, seen);
    const listedSteps = stepsFor(run.service, target, change, context);
    const steps = arranged(listedSteps, { service: run.service, target, change, context });
    const result = await inspectChange({ run, change, seen, listedSteps, steps }, inspector);
    if (result.kind === "passed") return decision;
    if (result.kind === "refused") {
      return { ...decision, verdict: { kind: "refused", refusals: [result.refusal] } };
    }
  }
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
