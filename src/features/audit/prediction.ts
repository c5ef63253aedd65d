/**
 * Plans what `apply` would do after a failure that has not happened. It uses the same assessment and playbook as a
 * real run. Pure.
 *
 * @module
 */
import type { Problem } from "../../model/problems/problem.ts";
import type { Input } from "../../classify/input.ts";
import { assessChange, assessVerdict } from "../../classify/assessment/assess.ts";
import { approving } from "../../model/policy/allowed_work.ts";
import type { Change } from "../../model/runs/change.ts";
import type { Observation, Target } from "../../model/facts/observation.ts";
import type { ServicePlan } from "../../model/runs/plan.ts";
import { planService } from "../../plan/plan.ts";
import type { ServiceTask } from "../../playbook/dsl/task.ts";
import type { AuditInput } from "./situation.ts";
import { imagine } from "../../classify/imagine.ts";
import { decide } from "../../classify/decide.ts";

interface Assumed {
  /**
   * The spares that may replace the member. Setting this assumes that the member has been down long enough to be
   * replaced.
   */
  readonly spares?: NonNullable<Target["spares"]>;
  readonly tasks?: readonly ServiceTask[];
}

/**
 * Builds the input for assessing a hypothetical observation. It ignores the policy's switches, which `cannotAct`
 * reports, and other pending work, which comes after repairs.
 */
function unhindered(
  { run, checked }: AuditInput,
  seen: Observation,
  { spares, tasks = [] }: Assumed = {},
): Input {
  const { version: _version, policy: { readOnly: _readOnly, ...policy }, ...rest } = run.target;
  const target: Target = {
    ...rest,
    ...spares && { spares },
    policy: approving({ ...policy, paused: false, ...spares && { replaceAfterMs: 0 } }),
  };
  const { replaced = [] } = checked.memory;
  return imagine({
    target,
    judge: run.service,
    tasks,
    seen,
    memory: { attempts: {}, replaced },
    wallMs: run.outside.clock.wall(),
  });
}

/** The limitation of the service that forbids this change on every host. */
export const limitOf = (situation: AuditInput, change: Change): Problem | undefined =>
  assessChange(unhindered(situation, situation.checked.seen), change).find(({ isLimit }) => isLimit);

/** The plan for a hypothetical observation. */
export function planAfter(situation: AuditInput, seen: Observation, assumed: Assumed = {}): ServicePlan {
  const { input, verdict } = decide(unhindered(situation, seen, assumed));
  const service = { ...situation.run.service, tasks: assumed.tasks ?? [] };
  const assessment = assessVerdict(input, verdict);
  return planService(service, input.target, { ...input, verdict: assessment.verdict, assessment });
}

/** Why the plan lacks the wanted change. */
export function lacks(
  { changes, refusals: [first] }: ServicePlan,
  isWanted: (change: Change) => boolean,
): Problem | undefined {
  if (changes.some(({ change }) => isWanted(change))) return undefined;
  return first ?? { evidence: "the playbook has no change for it", unblock: "see `quorate plan`" };
}
