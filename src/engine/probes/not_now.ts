/**
 * Asks the playbook's hook `beforeChange` whether a planned change may begin. A repair is never asked about.
 * An operator's command passes the veto, with a warning.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { type Change, changeTitle, disturbs, namedChange, subjectOf } from "../../model/runs/change.ts";
import { deferral } from "../../model/policy/deferral.ts";
import { type Memory, type Observation, stepContext } from "../../model/facts/observation.ts";
import { allObjections, needsOperator, type Refusal } from "../../model/problems/refusal.ts";
import type { Tri } from "../../model/facts/tri.ts";
import { isUnconfirmedCopy } from "../../model/policy/unconfirmed_copy.ts";
import { hookSteps } from "../../plan/hook_steps.ts";
import { subjectNodeOf } from "../../playbook/contract/per_node_steps.ts";
import type { Probe } from "../../playbook/dsl/probe.ts";
import { refusalOf, unmetCondition } from "../../playbook/dsl/refused.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { isPlannedWork } from "../../rules/policy/planned_work.ts";
import type { ServiceRun } from "../outside.ts";
import { notKnown } from "../steps/guard_and_rules.ts";

interface Questioner {
  readonly memory: Memory;
  ask(probe: Probe): Promise<Tri>;
  warn(text: string): void;
}

/** Whether a command such as `maintain` has asked for this interruption of a member, or for this election. */
function isRequested({ request }: ServiceRun, change: Change): boolean {
  if (request === undefined) return false;
  if (change.case === "rebuild") return change.requested === true;
  return change.case === "task" && (disturbs(change) || change.requested?.do === "transfer");
}

/**
 * The first refusal of the hook that applies. One that needs no operator becomes a wait. Any other comes with a wait, so that
 * urgent tasks do not queue behind the change.
 */
export async function playbookObjection(
  { run, change, seen }: {
    readonly run: ServiceRun;
    readonly change: Change;
    readonly seen: Observation;
  },
  inspector: Questioner,
): Promise<Refusal | undefined> {
  const { service, target, outside } = run;
  // S33: the hooks of a copy would ask about the original.
  if (!service.hooks?.includes("beforeChange") || isUnconfirmedCopy(target, seen)) return undefined;
  const { memory } = inspector;
  const isPlanned = isPlannedWork({ target, seen, memory, wallMs: outside.clock.wall() }, change);
  if (!isPlanned && !isRequested(run, change)) return undefined;

  const title = changeTitle(namedChange(change));
  const steps = hookSteps({ service, target, context: stepContext(target, seen) }, {
    hook: "beforeChange",
    node: subjectNodeOf(change) ?? subjectOf(change),
    change: { case: change.case, title },
  });
  for (const step of steps) {
    const refusal = await refusalBy(step, inspector);
    if (refusal === undefined) continue;
    if (!isPlanned) {
      inspector.warn(`${title} was requested, so it passes the playbook's veto: ${refusal.evidence}`);
      return undefined;
    }
    const cause = { work: title, by: "playbook" } as const;
    if (!needsOperator(refusal)) {
      return deferral(cause, `for the playbook: ${refusal.evidence}`, refusal.unblock);
    }
    const unblock = advise({ nothing: "the next run asks again" });
    return allObjections([refusal, deferral(cause, "for the playbook's hook beforeChange", unblock)]);
  }
  return undefined;
}

async function refusalBy(
  { id, action }: Step,
  inspector: Questioner,
): Promise<Refusal | undefined> {
  if (action.do === "refuse") return refusalOf(action);
  if (action.do !== "must") return undefined;
  const answer = await inspector.ask(action.hold);
  if (answer === "unknown") return notKnown(id, action.hold);
  return answer === "no" ? unmetCondition(id, action) : undefined;
}
