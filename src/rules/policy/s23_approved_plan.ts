/**
 * S23: a run with `--plan` makes no planned change that the approved plan does not list.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { planOfRun } from "../../model/policy/approved_plan.ts";
import { type Change, changeTitle, namedChange } from "../../model/runs/change.ts";
import { deferral } from "../../model/policy/deferral.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { isInApprovedPlan } from "./approved_work.ts";
import { isPlannedWork } from "./planned_work.ts";
import type { RuleInput } from "../rule.ts";

export function outsidePlan(input: RuleInput, change: Change): Refusal | undefined {
  const { seen, target } = input;
  if (target.policy.planId === undefined) return undefined;
  if (!isPlannedWork(input, change) || isInApprovedPlan(input, change)) return undefined;
  if (change.case !== "task" || planOfRun(seen, target) === undefined) return planDiffers(input);
  // A task becomes due as time passes. That does not outdate the plan.
  return deferral(
    { work: changeTitle(namedChange(change)), by: "plan" },
    "for another run, because the approved plan does not list it",
    advise({ run: ["plan", target.service] }),
  );
}

/** The refusal of the id in `--plan`. It sends no alert, because the caller gets the exit code. */
export function planDiffers({ seen, target }: Pick<RuleInput, "seen" | "target">): Refusal {
  const { service, policy: { planId: id = "" } } = target;
  const { isFinished, withdrawnBy } = planOfRun(seen, target) ?? {};
  const why = isFinished
    ? `${withdrawnBy ? `was withdrawn by ${withdrawnBy}` : "is finished"}, and approves no further change`
    : "does not match: the cluster, the config, the playbook or the list of changes differs";
  return {
    rule: "S23",
    evidence: `the plan ${id} ${why}. Quorate makes no planned change without a matching plan`,
    unblock: advise({ to: "review the present plan, and get its id", run: ["plan", service] }),
    reason: { kind: "planDiffers", id },
    actionable: false,
  };
}
