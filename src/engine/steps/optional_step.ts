/**
 * Lets a change continue after an optional step has failed.
 *
 * @module
 */
import type { Failure, StepName } from "../../model/runs/event.ts";
import { errorOf } from "../../model/runs/failure.ts";
import { shortened } from "../../node/last_error.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import type { Execution, Skipped, StepEnd } from "./step_context.ts";

/** Converts the failure or refusal of an optional step to a skip. Undefined if the step's result stays as it is. */
export function excused(step: Step, end: StepEnd): Skipped | undefined {
  if (!step.optional) return undefined;
  // An optional step may be refused, for example if its node is unreachable. Skipping it is safe, because the rules
  // judge the next step separately.
  if (end.kind === "refused") return { kind: "skipped", why: end.refusal.evidence, unfinished: true };
  // S13: an undeclared effect is never excused, because the step has changed the cluster.
  if (end.kind !== "failed" || end.failure.cause === "undeclaredEffect") return undefined;
  return { kind: "skipped", why: shortError(end.failure), unfinished: true };
}

export const shortError = (failure: Failure): string => shortened(errorOf(failure) ?? failure.what);

/** Reports a skipped step. The alert about the change also names an optional step that has not succeeded. */
export function reportSkipped({ emit }: Execution, step: Step, name: StepName, end: Skipped): void {
  emit({ event: "stepSkipped", step: name, why: end.why, ...end.unfinished && { unfinished: true } });
  if (end.unfinished && step.optional && !end.isPostponed) {
    emit({
      event: "warned",
      text: `the optional step ${step.id} did not succeed: ${end.why}`,
      unplanned: true,
    });
  }
}
