/**
 * Records which hooks of a change are still outstanding at its end.
 *
 * @module
 */
import { type FailedHook, hookText, memberOfHook } from "../../model/failed_hook.ts";
import type { HookCall } from "../../model/hook_call.ts";
import type { Observation } from "../../model/observation.ts";
import { votesByItself } from "../../playbook/dsl/effect_traits.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { messageOf } from "../../state/state_error.ts";
import { shortError } from "./optional_step.ts";
import type { Execution, StepEnd } from "./step_context.ts";

export const hasSucceeded = (end: StepEnd | undefined): boolean =>
  end?.kind === "done" || (end?.kind === "skipped" && !end.unfinished);

/**
 * Whether the change itself is complete, and only the hooks after it remain. `ends` has the results of the steps that
 * have begun.
 */
export const isChangeComplete = (steps: readonly Step[], ends: ReadonlyMap<Step, StepEnd>): boolean =>
  steps.every((step) => followsChange(step) || ["done", "skipped"].includes(ends.get(step)?.kind ?? ""));

export const followsChange = ({ hook }: Step): boolean => hook !== undefined && hook.hook !== "beforeStop";

/**
 * Records `afterJoin` as outstanding before the step that gives its member the vote. No later run repeats a completed
 * join, so a killed run would otherwise leave the member out of its load balancer unnoticed. If the step fails, the
 * change that completes the join runs the hook, and deletes the entry.
 */
export async function recordJoinAhead(
  execution: Execution,
  { id, effect }: Step,
  steps: readonly Step[],
): Promise<void> {
  if (effect.does !== "promotes" && !votesByItself(effect)) return;
  const call = steps.find(({ hook }) => hook?.hook === "afterJoin" && hook.node === effect.node)?.hook;
  if (call !== undefined) await storeHook(execution, call, `it has not finished since the step ${id}`);
}

/**
 * Records the hooks that the change has not completed. `before` is the observation at its start. `afterStart` is
 * recorded in drain_record.ts instead.
 */
export async function recordHooks(
  execution: Execution,
  steps: readonly Step[],
  ends: ReadonlyMap<Step, StepEnd>,
  before: Observation,
): Promise<void> {
  const open = steps.filter((step) => !hasSucceeded(ends.get(step)));
  const calls = new Map(
    steps.flatMap(({ hook, afterChange }) =>
      hook !== undefined && afterChange ? [[hookText(hook), hook]] : []
    ),
  );
  for (const [name, call] of calls) {
    const step = open.find(({ hook }) => hook !== undefined && hookText(hook) === name);
    if (step === undefined) {
      await storeHook(execution, call, undefined);
    } else if (isChangeComplete(steps, ends) || hasHappened(call, before, execution.view.newest)) {
      await storeHook(execution, call, `its step ${step.id} ${resultText(ends.get(step))}`);
    }
  }
}

/**
 * Whether the join or removal that this hook reports has taken place. A replacement may be interrupted between the two,
 * and the change that completes it runs only the remaining hook.
 */
function hasHappened(call: HookCall, before: Observation, now: Observation): boolean {
  if (now.state !== "held" || call.hook === "afterChange") return false;
  const former = memberOfHook(call, before);
  const member = memberOfHook(call, now);
  if (call.hook === "afterLeave") return former !== undefined && member === undefined;
  const isActiveVoter = member?.role === "voter" && member.health === "healthy";
  return isActiveVoter && (former?.role !== "voter" || former.id !== member.id);
}

export function resultText(end: StepEnd | undefined): string {
  if (end === undefined) return "did not run, because the change ended before it";
  if (end.kind === "failed") return `failed: ${shortError(end.failure)}`;
  if (end.kind === "skipped") return `${end.isPostponed ? "was postponed" : "failed"}: ${end.why}`;
  return end.kind === "refused" ? `was refused: ${end.refusal.evidence}` : "was interrupted";
}

type Reporting = Pick<Execution, "run" | "emit">;

/** Reads the failed hooks. If the record is unusable, it warns and returns an empty list, so that the run continues. */
export function storedHooks({ run, emit }: Reporting): readonly FailedHook[] {
  try {
    return run.outside.failedHooks?.read() ?? [];
  } catch (error) {
    emit({ event: "warned", text: `the earlier failures of hooks are unknown: ${messageOf(error)}` });
    return [];
  }
}

/**
 * Records why a hook has not succeeded, or deletes its entry if `why` is undefined. Returns whether the write has
 * succeeded.
 */
export async function storeHook(
  reporting: Reporting,
  call: HookCall,
  why: string | undefined,
): Promise<boolean> {
  const others = storedHooks(reporting).filter((hook) => hookText(hook) !== hookText(call));
  const own = why === undefined ? [] : [{ ...call, why, atMs: reporting.run.outside.clock.wall() }];
  return await storeHooks(reporting, [...others, ...own]);
}

/** Replaces the whole record, and returns whether that has succeeded. */
export async function storeHooks({ run, emit }: Reporting, hooks: readonly FailedHook[]): Promise<boolean> {
  try {
    await run.outside.failedHooks?.write(hooks);
    return true;
  } catch (error) {
    emit({ event: "warned", text: `the state of the hooks was not saved: ${messageOf(error)}` });
    return false;
  }
}
