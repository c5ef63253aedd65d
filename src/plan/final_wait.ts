/**
 * Waits until all members are healthy after a task or a requested restart, so that no playbook can omit that wait.
 *
 * @module
 */
import type { Step } from "../playbook/dsl/step.ts";
import { waitSettled } from "../playbook/standard/fence_latch_steps.ts";
import { type ChangeToPlan, refusesAtOnce } from "./change_to_plan.ts";

export function withFinalWait(
  steps: readonly Step[],
  { change, context }: Pick<ChangeToPlan, "change" | "context">,
): readonly Step[] {
  if (change.case !== "task" || refusesAtOnce(steps)) return steps;
  const { requested, disturbs, node } = change;
  const needsWait = requested === undefined ? disturbs : ["restart", "transfer"].includes(requested.do);
  return needsWait ? [...steps, waitSettled("wait-all", [node], context.seen)] : steps;
}
