/**
 * The part of a plan that is about certificates: their steps, and the restarts that members need to load the new files.
 *
 * @module
 */
import { type Observation, showsNoQuorum } from "../../model/facts/observation.ts";
import type { CheckResult, PlannedStep, ServicePlan } from "../../model/runs/plan.ts";
import { eachOf, keyOf } from "../../model/problems/refusal.ts";
import { planStep } from "../../plan/steps.ts";
import { CERTIFICATES } from "../../playbook/certificates.ts";
import type { ShownPlan } from "../../report/impact.ts";
import { type DueCertificates, dueOn, dueText } from "./due.ts";
import { needsRestart } from "./due_files.ts";
import { restartStep } from "./expired_restart.ts";
import { installation } from "./installation.ts";
import { loadedUntil } from "./inventory.ts";
import { objectionToInstallation } from "./objection.ts";
import { amended, type ManagedRun } from "./situation.ts";
import { imagine } from "../../classify/imagine.ts";
import { decide } from "../../classify/decide.ts";

export async function planWithCertificates(
  run: ManagedRun,
  checked: CheckResult,
  planOf: (checked: CheckResult) => ShownPlan,
): Promise<ShownPlan> {
  const due = dueOn(run, checked.seen);
  const lines = dueText(due);
  const input = imagine({ ...checked, target: run.target, judge: run.service, request: run.request });
  const objection = lines.length === 0
    ? undefined
    : objectionToInstallation(input, due.situation?.inventories ?? []);
  const refusals = [...eachOf(objection), ...due.refusals];
  const plan = planOf(afterInstallation(run, due, checked));
  return {
    ...plan,
    ...plan.case === "steady" && refusals.length > 0 && { case: "refused" },
    refusals: [
      ...refusals,
      ...plan.refusals.filter((other) => objection === undefined || keyOf(other) !== keyOf(objection)),
    ],
    ...lines.length > 0 && {
      certificates: [...lines, ...laterRestarts(plan)],
      certificateSteps: await plannedSteps(run, due, checked.seen),
      // The plan is incomplete, because new certificates may restore the quorum, and further changes may follow.
      ...showsNoQuorum(plan.seen) && { isPartial: true },
    },
  };
}

/**
 * The steps for the plan. Each expired member gets its own restart step here, because a joint restart is decided only
 * after the installation.
 */
export async function plannedSteps(
  run: ManagedRun,
  due: DueCertificates,
  seen: Observation,
): Promise<readonly PlannedStep[]> {
  const { situation, marks, nodes, expired } = due;
  const steps = [...amended(run, seen, situation?.inventories.map(({ node }) => node) ?? [], marks)];
  for (const work of nodes) {
    if (situation) {
      steps.push(
        ...amended(run, seen, [work.on.node], (await installation(run, situation, work, seen)).steps),
      );
    }
  }
  steps.push(...expired.flatMap((n) => amended(run, seen, [n], [restartStep(run, [n])])));
  return steps.map((step) => ({ ...planStep(step, seen, run.service, run.target), skip: false }));
}

/** The result of a check, as it will be after the installation and the restarts of expired members. */
function afterInstallation(
  run: ManagedRun,
  { situation, nodes: work, expired }: DueCertificates,
  checked: CheckResult,
): CheckResult {
  const certificates = run.service.certificates;
  const nodes = { ...checked.seen.nodes };
  for (const on of situation?.inventories ?? []) {
    const facts = nodes[on.node.name];
    const output = facts?.tasks?.[CERTIFICATES] ?? "";
    if (facts === undefined || !needsRestart(certificates, work, on)) continue;
    const unmarked = output.replaceAll(/^restart(ed)?=.*$/gm, "");
    const isRestarted = expired.includes(on.node);
    const next = isRestarted ? unmarked : `${unmarked}\nrestart=${loadedUntil(certificates, on)}`;
    // A restart resets the count of failed starts. Otherwise the plan would show a second restart because of that
    // count.
    const unit = isRestarted ? { ...facts.unit, restarts: 0 } : facts.unit;
    nodes[on.node.name] = { ...facts, unit, tasks: { ...facts.tasks, [CERTIFICATES]: next } };
  }
  const seen = { ...checked.seen, nodes };
  const { verdict, target = run.target } = checked;
  // Only three verdicts can change with the new files: steady, a task, and a start of the cluster if expired members
  // are restarted.
  const planned = verdict.kind === "change" ? verdict.change.case : verdict.kind;
  const isOpen = planned === "steady" || planned === "task" || (planned === "restart" && expired.length > 0);
  const after = imagine({ ...checked, target, seen, judge: run.service, request: run.request });
  return { ...checked, seen, ...isOpen && { verdict: decide(after).verdict } };
}

/**
 * One line for each member that needs a restart which the plan does not list. The installation may remove the obstacle
 * to that restart, such as another member's expired certificate.
 */
function laterRestarts({ seen, changes }: ServicePlan): readonly string[] {
  const planned = changes.flatMap(({ steps }) => steps.flatMap((step) => step.restarts ? step.on : []));
  return Object.values(seen.nodes).filter(({ node, tasks }) => {
    const output = tasks?.[CERTIFICATES] ?? "";
    return /^restart=/m.test(output) && !/^restarted=/m.test(output) && !planned.includes(node);
  }).map(({ node }) =>
    `restart the service on ${node} once all members are healthy: it must load its new TLS files`
  );
}
