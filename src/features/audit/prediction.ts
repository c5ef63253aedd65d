/**
 * Plans what `apply` would do after a failure that has not happened. It uses the same assessment and playbook as a
 * real run. Pure.
 *
 * @module
 */
import type { Problem } from "../../model/problem.ts";
import type { Input } from "../../classify/input.ts";
import { assess, assessChange } from "../../classify/assess.ts";
import { inputOf } from "../../engine/read_only_check.ts";
import { approving } from "../../model/allowed_work.ts";
import type { Change } from "../../model/change.ts";
import type { Observation, Target } from "../../model/observation.ts";
import type { ServicePlan } from "../../model/plan.ts";
import { planService } from "../../plan/plan.ts";
import type { ServiceTask } from "../../playbook/dsl/task.ts";
import { withSpares } from "../../classify/spares/desired.ts";
import type { AuditInput } from "./situation.ts";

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
function imagine(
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
  const service = { ...run.service, tasks };
  const { replaced = [] } = checked.memory;
  return inputOf({ ...run, service, target }, seen, { attempts: {}, replaced }, false);
}

/** The limitation of the service that forbids this change on every host. */
export const limitOf = (situation: AuditInput, change: Change): Problem | undefined =>
  assessChange(imagine(situation, situation.checked.seen), change).find(({ isLimit }) => isLimit);

/** The plan for a hypothetical observation. */
export function planAfter(situation: AuditInput, seen: Observation, assumed: Assumed = {}): ServicePlan {
  const imagined = imagine(situation, seen, assumed);
  const service = { ...situation.run.service, tasks: assumed.tasks ?? [] };
  const assessment = assess(imagined);
  return planService(service, imagined.target, {
    ...withSpares(imagined).input,
    verdict: assessment.verdict,
    assessment,
  });
}

/** Why the plan lacks the wanted change. */
export function lacks(
  { changes, refusals: [first] }: ServicePlan,
  isWanted: (change: Change) => boolean,
): Problem | undefined {
  if (changes.some(({ change }) => isWanted(change))) return undefined;
  return first ?? { evidence: "the playbook has no change for it", unblock: "see `quorate plan`" };
}
