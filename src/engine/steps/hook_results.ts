/**
 * Records which hooks of a change are outstanding, and which of their steps have succeeded.
 *
 * @module
 */
import { type FailedHook, hookText, memberOfHook, type Repeat } from "../../model/runs/failed_hook.ts";
import type { HookCall } from "../../model/runs/hook_call.ts";
import { type Observation, stepContext } from "../../model/facts/observation.ts";
import { hookSteps } from "../../plan/hook_steps.ts";
import { quiet, votesByItself } from "../../playbook/dsl/effect_traits.ts";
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

const stepsOfHook = (call: HookCall, steps: readonly Step[]): readonly Step[] =>
  steps.filter(({ hook }) => hook !== undefined && hookText(hook) === hookText(call));

/**
 * Whether later runs may repeat this hook among `steps`. A hook that interrupts a member or changes the members would do
 * so again and again, without the rules that judge a whole change.
 */
export const mayRepeat = (call: HookCall, steps: readonly Step[]): boolean =>
  (call.hook === "afterJoin" || call.hook === "afterLeave") &&
  stepsOfHook(call, steps).every(({ effect }) => quiet(effect));

/**
 * Records `afterJoin` before `beforeJoin` begins, which may take the node out of a load balancer. If the join is then
 * given up, and the member returns with its own data, no change would put it back.
 */
export async function recordJoiners(execution: Execution, steps: readonly Step[]): Promise<void> {
  const { run: { service, target }, view } = execution;
  for (const node of new Set(steps.flatMap(({ beforeJoinOf }) => beforeJoinOf ?? []))) {
    const call: HookCall = { hook: "afterJoin", node };
    const own = hookSteps({ service, target, context: stepContext(target, view.newest) }, call);
    if (own.length === 0 || !mayRepeat(call, own)) continue;
    await storeHook(execution, call, "it has not run since beforeJoin", { done: [], tries: 0 });
  }
}

/**
 * Records `afterJoin` before the step that gives its member the vote, and `afterLeave` before the removal. No later run
 * repeats a completed change, so a killed run would otherwise lose the hook.
 */
export async function recordAhead(
  execution: Execution,
  { id, effect }: Step,
  steps: readonly Step[],
): Promise<void> {
  const joiner = effect.does === "promotes" || votesByItself(effect) ? effect.node : undefined;
  const member = effect.does === "removes" ? effect.member : undefined;
  const follows = (call: HookCall): boolean =>
    call.hook === "afterLeave"
      ? member !== undefined && memberOfHook(call, execution.view.newest)?.id === member
      : call.hook === "afterJoin" && call.node === joiner;
  const call = steps.flatMap(({ hook }) => hook ?? []).find(follows);
  if (call === undefined) return;
  const repeat = mayRepeat(call, steps) ? { done: [], tries: 0, member } : undefined;
  await storeHook(execution, call, `it has not finished since the step ${id}`, repeat);
}

/** Records the steps of `afterJoin` and `afterLeave` that have succeeded in `stage`, in case the run is killed. */
export async function recordProgress(
  execution: Execution,
  stage: readonly Step[],
  steps: readonly Step[],
  ends: ReadonlyMap<Step, StepEnd>,
): Promise<void> {
  for (const { id, hook } of stage) {
    const repeat = hook && progressOf(execution, hook, steps, ends);
    if (hook === undefined || repeat === undefined) continue;
    await storeHook(execution, hook, `it has not finished since the step ${id}`, repeat);
  }
}

/** What a later run needs to continue the hook. Undefined if only an operator may repeat it. */
function progressOf(
  execution: Execution,
  call: HookCall,
  steps: readonly Step[],
  ends: ReadonlyMap<Step, StepEnd>,
): Repeat | undefined {
  const own = stepsOfHook(call, steps);
  // S13: after an undeclared effect, an operator has to decide.
  const hasUndeclaredEffect = own.map((step) => ends.get(step))
    .some((end) => end?.kind === "failed" && end.failure.cause === "undeclaredEffect");
  if (!mayRepeat(call, own) || hasUndeclaredEffect) return undefined;
  const before = storedHooks(execution).find((entry) => hookText(entry) === hookText(call))?.repeat;
  // A repetition leaves out the steps that have succeeded before.
  const leftOut = before?.done.filter((id) => own.every((step) => step.id !== id)) ?? [];
  const succeeded = own.filter((step) => hasSucceeded(ends.get(step))).map(({ id }) => id);
  return { tries: 0, ...before, done: [...leftOut, ...succeeded] };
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
      const repeat = progressOf(execution, call, steps, ends);
      const why = `its step ${step.id} ${resultText(ends.get(step))}`;
      await storeHook(execution, call, why, repeat && { ...repeat, tries: repeat.tries + 1 });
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
  repeat?: Repeat,
): Promise<boolean> {
  const others = storedHooks(reporting).filter((hook) => hookText(hook) !== hookText(call));
  const own = why === undefined ? [] : [{ ...call, why, atMs: reporting.run.outside.clock.wall(), repeat }];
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
