/**
 * Runs the steps of one change in order, and cleans up after an add that failed (S13).
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import type { Failure } from "../../model/runs/event.ts";
import { hookText } from "../../model/runs/failed_hook.ts";
import type { HookCall } from "../../model/runs/hook_call.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { type Observation, stepContext } from "../../model/facts/observation.ts";
import { ELECTION_AFTER_UNDO_MS, PLANNED_ELECTION_MS } from "../../observe/election_limits.ts";
import { STEP_CHECKS } from "../../plan/additions.ts";
import { stepsFor } from "../../plan/requests.ts";
import { viewOf } from "../view/view.ts";
import { isActing, type Step } from "../../playbook/dsl/step.ts";
import { CheckAhead } from "./check_ahead.ts";
import { runCommandStep } from "./command_step.ts";
import { DrainRecord } from "./drain_record.ts";
import {
  followsChange,
  isChangeComplete,
  mayRepeat,
  recordAhead,
  recordHooks,
  recordJoiners,
  recordProgress,
} from "./hook_results.ts";
import { excused, reportSkipped } from "./optional_step.ts";
import { runWaitStep } from "./wait_step.ts";
import { lanesOf, type NamedStep, stagesOf } from "./parallel_lanes.ts";
import {
  type EarlyEnd,
  type Execution,
  outdated,
  type StepChecks,
  type StepEnd,
  whyInterrupted,
} from "./step_context.ts";
import { Monitor } from "./monitor.ts";
import { rollsBack, stallLimitMs } from "./waiting.ts";
import { PreflightRenewal } from "./preflight_renewal.ts";
import { followCatchUp, followCopies } from "./progress.ts";
import { undo } from "./undo.ts";
import { changesMembership } from "../../playbook/dsl/effect_traits.ts";

export type ChangeEnd =
  & {
    /** At least one step has changed something on a node, or may have. */
    readonly acted: boolean;
    /** The ids of the members that were removed from the member list. */
    readonly removed: readonly string[];
    /** The change itself is complete, but a hook after it has failed. */
    readonly onlyHookFailed?: true;
  }
  & ({ readonly kind: "done" } | EarlyEnd);

/** Runs the steps of one change. */
export async function runSteps(given: Execution, steps: readonly Step[]): Promise<ChangeEnd> {
  await using monitor = monitorOf(given, steps);
  const execution = {
    ...given,
    monitor,
    checkAhead: new CheckAhead(given.view, steps),
    formerLeaders: steps.flatMap(({ effect }) => effect.does === "movesLeaderFrom" ? effect.member : []),
    stallLimitMs: stallLimitMs(given.run.target.policy, steps),
  };
  const runner = new Runner(execution, steps);
  await recordJoiners(execution, steps);
  if (steps.every(({ hook }) => hook === undefined)) return await runner.run();
  const before = execution.view.newest;
  const end = await runner.run();
  await recordHooks(execution, steps, runner.ends, before);
  return end;
}

/** The progress of one stage: a group of steps that run in parallel. */
interface Stage {
  readonly begun: Step[];
  /** The begun steps of each lane that has failed. Other lanes are not undone, so the next run continues from their result. */
  readonly inFailedLanes: Step[];
  earlyEnd?: EarlyEnd | undefined;
}

class Runner {
  readonly ends = new Map<Step, StepEnd>();
  readonly #preflights: PreflightRenewal;
  readonly #drains: DrainRecord;
  /** The steps of the stages that are complete. */
  readonly #completed: Step[] = [];
  readonly #removed: string[] = [];
  #acted = false;
  #downloadMs = 0;
  /** The node that this change has started as a new member. */
  #joiner: string | undefined;

  constructor(readonly execution: Execution, readonly steps: readonly Step[]) {
    this.#preflights = new PreflightRenewal(execution);
    this.#drains = new DrainRecord(execution, steps);
  }

  async run(): Promise<ChangeEnd> {
    for (const steps of stagesOf(this.steps)) {
      const stage: Stage = { begun: [], inFailedLanes: [] };
      await Promise.all(lanesOf(steps, this.execution.view.newest).map((lane) => this.#runLane(lane, stage)));
      if (stage.earlyEnd !== undefined) return await this.#endEarly(stage, stage.earlyEnd);
      this.#completed.push(...stage.begun);
      await recordProgress(this.execution, stage.begun, this.steps, this.ends);
    }
    return { kind: "done", acted: this.#acted, removed: this.#removed };
  }

  /** Runs the steps of a lane in order, until a step of any lane ends the stage. */
  async #runLane(lane: readonly NamedStep[], stage: Stage): Promise<void> {
    const begun: Step[] = [];
    for (const named of lane) {
      if (this.#hasEnded(stage)) return;
      const checked = await this.#checkBefore(named);
      if (checked === "skipped") continue;
      stage.earlyEnd ??= checked;
      // Test again whether the stage has ended, because the checks before the step may have taken minutes.
      if (this.#hasEnded(stage)) return;
      begun.push(named.step);
      stage.begun.push(named.step);
      const end = await this.#runAndRecord(named);
      if (end.kind === "failed") {
        // A failure takes precedence over any other result of the stage, because it has to be undone.
        stage.earlyEnd = end;
        stage.inFailedLanes.push(...begun);
      } else if (end.kind !== "done" && end.kind !== "skipped") {
        stage.earlyEnd ??= end;
      }
    }
  }

  /** Whether another lane, a signal or the deadline has ended the stage. */
  #hasEnded(stage: Stage): boolean {
    const why = whyInterrupted(this.execution);
    if (why !== undefined) {
      stage.earlyEnd ??= { kind: "interrupted", why: why + deadlineAdvice(this.execution, this.#downloadMs) };
    }
    return stage.earlyEnd !== undefined;
  }

  /** Runs the checks of `src/plan/additions.ts` before a step, and returns the result of the first check that stops it. */
  async #checkBefore({ step, name }: NamedStep): Promise<EarlyEnd | "skipped" | undefined> {
    const checks: StepChecks = { ...this.execution.stepChecks, drainRecord: () => this.#drains.before(step) };
    for (const check of STEP_CHECKS) {
      const end = await checks[check]?.(step);
      if (end === undefined) continue;
      this.ends.set(step, end);
      await this.#drains.after(step, end);
      if (end.kind !== "skipped") return end;
      reportSkipped(this.execution, step, name, end);
      return "skipped";
    }
    return undefined;
  }

  async #runAndRecord(named: NamedStep): Promise<StepEnd> {
    const { execution, steps } = this;
    const { clock } = execution.run.outside;
    const { effect, action } = named.step;
    const position = named.name.index - 1;
    const startedAt = clock.now();
    const joins = effect.does === "starts" && effect.as === "existing";
    if (joins) this.#joiner = effect.node;
    using _progress = this.#joiner !== undefined && (joins || action.do === "wait")
      ? followCatchUp(execution, named.name, this.#joiner)
      : followCopies(execution, named.name, named.step);
    // A command without a declared effect may still change the condition that the following wait tests, so discard the
    // cached facts.
    if (action.do === "wait" && isPlainCommand(steps[position - 1])) execution.view.invalidate();

    if (changesMembership(effect)) await recordAhead(execution, named.step, steps);
    const end = await runStep(execution, named, steps, this.#preflights);

    this.ends.set(named.step, end);
    await this.#drains.after(named.step, end);
    if (action.do === "fetch") this.#downloadMs += clock.now() - startedAt;
    if (end.kind === "done" || end.kind === "failed") this.#acted ||= effect.does !== "nothing";
    if ("sent" in end && end.sent) this.#acted = true;
    if (end.kind === "done") {
      this.#preflights.done(named);
      if (effect.does === "removes") this.#removed.push(effect.member);
    }
    return end;
  }

  async #endEarly(stage: Stage, earlyEnd: EarlyEnd): Promise<ChangeEnd> {
    await this.#undo(stage, earlyEnd);
    // If a new fault has caused the refusal, classify again instead of ending the run, because this run may be able to
    // repair that fault.
    const end = earlyEnd.kind === "refused" ? outdated(this.execution) ?? earlyEnd : earlyEnd;
    if (end.kind === "outdated" && end.why !== undefined) {
      const begun = [...this.#completed, ...stage.begun];
      const missedHooks = this.steps.filter((step) =>
        step.afterChange && step.hook !== undefined && !mayRepeat(step.hook, this.steps) &&
        !begun.includes(step)
      );
      this.execution.emit({ event: "warned", text: interruptionText(end.why, missedHooks) });
    }
    const onlyHookFailed = end.kind === "failed" && end.failure.cause !== "undeclaredEffect" &&
      isChangeComplete(this.steps, this.ends);
    return { ...end, acted: this.#acted, removed: this.#removed, ...onlyHookFailed && { onlyHookFailed } };
  }

  /**
   * Undoes the steps of an unfinished change. A failure undoes all steps. An interruption or a refusal undoes only those
   * whose confirming step (`undo.until`) has not completed.
   */
  async #undo(stage: Stage, end: EarlyEnd): Promise<void> {
    const { execution } = this;
    const confirms = (steps: readonly Step[], step: Step): boolean =>
      steps.some(({ id }) => id === step.undo?.until);
    const all = [...this.#completed, ...stage.inFailedLanes];
    let undoable = all.filter((step) => !confirms(this.#completed, step));
    // The stage should have confirmed that the cluster serves without a stopped member, but the quorum is lost.
    const isOutage = undoable.some((step) => confirms(stage.begun, step)) &&
      execution.view.newest.state !== "held";

    if (end.kind === "failed") {
      // After an undeclared effect, do not undo membership changes. The undo of a join may use the same command that
      // has just affected the wrong member.
      if (end.failure.cause === "undeclaredEffect") {
        undoable = undoable.filter(({ effect }) => !changesMembership(effect));
      }
      // These hooks run after the member is back, or after the change is complete. Their failure is no reason to undo
      // the change.
      const failedHook = stage.inFailedLanes.at(-1)?.hook?.hook;
      if (failedHook === "afterStart" || failedHook === "afterChange") {
        undoable = undoable.filter(({ hook }) => hook?.hook === failedHook);
      }
      // A stalled learner may still catch up, so its join is not undone. Only the installation of a new binary is
      // rolled back.
      if (end.failure.stalled) undoable = undoable.filter(rollsBack);
      await undo(execution, undoable, isOutage ? ELECTION_AFTER_UNDO_MS : undefined);
    } else if (end.kind === "outdated" || end.kind === "interrupted") {
      // The run goes on to repair a new fault, so it waits for one election at most.
      const outageMs = isOutage && end.kind === "outdated" ? PLANNED_ELECTION_MS : undefined;
      await undo(execution, undoable.filter((step) => step.undo?.until !== undefined), outageMs);
    } else if (end.kind === "refused") {
      await undo(execution, undoable.filter((step) => step.undo?.until !== undefined));
    }
  }
}

const interruptionText = (why: string, hooks: readonly Step[]): string =>
  `${why}, so Quorate interrupts this change and checks the service again` +
  (hooks.length === 0
    ? ""
    : `. If the change is complete by then, run these steps by hand: ${
      hooks.map((step) => step.id).join(", ")
    }`);

/** Starts a monitor that keeps checking the service while these steps run, until it is disposed. */
export const monitorOf = (execution: Execution, steps: readonly Step[]): Monitor | undefined =>
  execution.monitored &&
  new Monitor(execution, execution.monitored, steps, (nodes, seen) => startBeside(execution, nodes, seen));

/** Starts stopped members while a command of another change runs. monitor.ts says why that is safe. */
async function startBeside(
  execution: Execution,
  nodes: readonly HostNode[],
  seen: Observation,
): Promise<void> {
  const { run, locks, lease, emit, stop, deadlineAt } = execution;
  const { service, target } = run;
  // This start is part of the running change, which has its own hooks.
  const steps = stepsFor(service, target, { case: "restart", nodes }, stepContext(target, seen))
    .filter(({ hook }) => hook === undefined);
  const names = nodes.map((node) => node.name);
  const isHarmless = ({ effect }: Step): boolean =>
    effect.does === "nothing" ||
    (effect.does === "starts" && effect.as === "itself" && names.includes(effect.node));
  if (!steps.every(isHarmless)) return;
  emit({
    event: "warned",
    text: `the quorum is lost, so Quorate starts ${names.join(", ")} while this step runs`,
  });
  await runSteps({ run, view: viewOf(run), locks, lease, emit, stop, deadlineAt }, steps);
}

const isPlainCommand = (step: Step | undefined): boolean =>
  step?.action.do === "run" && step.effect.does === "nothing";

/**
 * The advice to raise `policy.deadline` if the snapshot took most of it. Each run takes its own snapshot before it
 * changes members, so no run would ever get further.
 */
const deadlineAdvice = ({ stop, run: { target } }: Execution, downloadMs: number): string =>
  !stop.aborted && 2 * downloadMs > target.policy.deadlineMs
    ? `, and the snapshot took ${Math.round(downloadMs / 1000)} s of that time: raise policy.deadline`
    : "";

async function runStep(
  execution: Execution,
  { step, name }: NamedStep,
  steps: readonly Step[],
  preflights: PreflightRenewal,
): Promise<StepEnd> {
  const { clock } = execution.run.outside;
  const startedAt = clock.now();
  const { action } = step;
  const renewal = preflights.renewalBefore(step.effect);
  const end = isActing(action)
    ? await runCommandStep(execution, step, action, name, renewal)
    : await runWaitStep(execution, step, action, name, steps);
  const skipped = excused(step, end);
  if (skipped !== undefined) {
    reportSkipped(execution, step, name, skipped);
    return skipped;
  }
  if (end.kind !== "failed") return end;
  const { hook } = step;
  const failure = hook !== undefined && followsChange(step) && end.failure.cause !== "undeclaredEffect"
    ? { ...end.failure, hook: hookText(hook), next: adviceAfterHook(hook, steps) }
    : end.failure;
  const ms = clock.now() - startedAt - (renewal?.spentMs ?? 0);
  execution.emit({ event: "stepFailed", step: name, ms, failure });
  return { ...end, failure };
}

const adviceAfterHook = (call: HookCall, steps: readonly Step[]): AdviceText =>
  call.hook === "afterStart" || mayRepeat(call, steps)
    ? advise({ fix: "the error" }, { note: "each later run repeats the hook" })
    : advise(
      { fix: "the error" },
      "and",
      { run: "quorate apply --retry" },
      ".",
      { note: "Quorate does not repeat this hook automatically" },
    );

/** Describes a failure for the last line of the run. */
export function failureText({ hook, what, on }: Failure): string {
  const text = `${what}${on === "everywhere" ? "" : ` (on ${on})`}`;
  return hook === undefined ? text : `the hook ${hook} failed: ${text}`;
}
