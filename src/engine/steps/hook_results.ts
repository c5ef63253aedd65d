/**
 * Records which hooks of a change are still outstanding at its end.
 *
 * @module
 */
import { type FailedHook, hookText, memberOfHook } from "../../model/failed_hook.ts";
import type { HookCall } from "../../model/hook_call.ts";
import type { Observation } from "../../model/observation.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { messageOf } from "../../state/state_error.ts";
import { shortError } from "./optional_step.ts";
import type { Execution, StepEnd } from "./step_context.ts";

export const hasSucceeded = (end: StepEnd | undefined): boolean =>
  end?.kind === "done" || (end?.kind === "skipped" && !end.unfinished);

/** Whether only hooks that follow the change itself remain. `ends` has the steps that have begun. */
export const isChangeComplete = (steps: readonly Step[], ends: ReadonlyMap<Step, StepEnd>): boolean =>
  steps.every((step) => followsChange(step) || ["done", "skipped"].includes(ends.get(step)?.kind ?? ""));

export const followsChange = ({ hook }: Step): boolean => hook !== undefined && hook.hook !== "beforeStop";

/** `before` is the observation at the start of the change. drain_record.ts records `afterStart`. */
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

/** A replacement may end between its join and its removal. The change that completes it has only the other hook. */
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

/** An unusable record must not stop a run, so it counts as empty after a warning. */
export function storedHooks({ run, emit }: Reporting): readonly FailedHook[] {
  try {
    return run.outside.failedHooks?.read() ?? [];
  } catch (error) {
    emit({ event: "warned", text: `the earlier failures of hooks are unknown: ${messageOf(error)}` });
    return [];
  }
}

/** Records why a hook has not succeeded. Without a reason, the hook is no longer outstanding. Returns whether that is stored. */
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
