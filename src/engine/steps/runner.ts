/**
 * Runs the steps of one change in order, and cleans up after an add that failed (S13).
 *
 * @module
 */
import type { Failure } from "../../model/event.ts";
import type { HostNode } from "../../model/node.ts";
import { type Observation, stepContext } from "../../model/observation.ts";
import { ELECTION_GRACE_MS } from "../../observe/baseline.ts";
import { stepsFor } from "../../plan/requests.ts";
import { viewOf } from "../facts/view.ts";
import { isActing, type Step } from "../../playbook/dsl/step.ts";
import { needsNetwork } from "../../rules/s28_network.ts";
import { act } from "./command_step.ts";
import { ask } from "./wait_step.ts";
import { lanesOf, type Named, stretchesOf } from "./parallel_lanes.ts";
import { type Execution, outdated, type StepEnd, whyInterrupted } from "./step_context.ts";
import { Monitor } from "./monitor.ts";
import { rollsBack, stallLimitMs } from "./waiting.ts";
import { PreflightRenewal } from "./preflight_renewal.ts";
import { followCatchUp } from "./progress.ts";
import { undo } from "./undo.ts";
import { changesMembership } from "../../playbook/dsl/effect_traits.ts";

/**
 * A member that votes, but cannot follow the winner, can spoil elections for minutes. Only an operator can end that, with the
 * diagnosis that follows the run, so the wait is short.
 */
const WRITES_RETURN_MS = 2 * ELECTION_GRACE_MS;

export type ChangeEnd =
  & {
    /** Something on a node was changed, if only by an earlier step than the one that ended it. */
    readonly acted: boolean;
    /** Member ids that were removed from the record. */
    readonly removed: readonly string[];
  }
  & ({ readonly kind: "done" } | Broken);

/** Runs the steps of one change. */
export async function runSteps(given: Execution, steps: readonly Step[]): Promise<ChangeEnd> {
  await using monitor = monitorOf(given, steps);
  const execution = { ...given, monitor, stallLimitMs: stallLimitMs(given.run.target.policy, steps) };
  const tried: Step[] = [];
  const preflights = new PreflightRenewal(execution);
  const removed: string[] = [];
  let acted = false;
  let fetchingMs = 0;
  let joiner: string | undefined;
  for (const stretch of stretchesOf(steps)) {
    const lanes = lanesOf(stretch, execution.view.newest);
    let broken: Broken | undefined;
    // What runs well beside a failure stays: the next run goes on from there.
    let failed: readonly Step[] = [];
    const begun: Step[] = [];
    const runLane = async (lane: readonly Named[]): Promise<void> => {
      const own: Step[] = [];
      for (const one of lane) {
        // What runs beside it has failed: no further step is begun.
        if (broken !== undefined) return;
        const why = whyInterrupted(execution);
        if (why !== undefined) {
          broken ??= { kind: "interrupted", why: `${why}${tooShort(execution, fetchingMs)}` };
          return;
        }
        own.push(one.step);
        begun.push(one.step);
        const began = execution.run.outside.clock.now();
        const { effect, action } = one.step;
        const joins = effect.does === "starts" && effect.as === "existing";
        if (joins) joiner = effect.node;
        using _progress = joiner !== undefined && (joins || action.do === "wait")
          ? followCatchUp(execution, one.name, joiner)
          : undefined;
        // A command without a declared effect may still change what the wait after it asks for.
        if (action.do === "wait" && isPlainCommand(steps[one.name.index - 2])) execution.view.invalidate();
        const end = await runStep(execution, one, steps[one.name.index], preflights);
        if (action.do === "fetch") fetchingMs += execution.run.outside.clock.now() - began;
        if (end.kind === "skipped") continue;
        if (end.kind === "done" || end.kind === "failed") acted ||= effect.does !== "nothing";
        if (end.kind === "refused" && end.sent) acted = true;
        if (end.kind === "done") {
          preflights.done(one);
          if (effect.does === "removes") removed.push(effect.member);
          continue;
        }
        // A failure is what has to be undone, whatever else came to an end beside it.
        if (end.kind === "failed") failed = [...failed, ...own];
        if (broken === undefined || end.kind === "failed") broken = end;
      }
    };
    await Promise.all(lanes.map(runLane));
    if (broken === undefined) {
      tried.push(...begun);
      continue;
    }
    const all = [...tried, ...failed];
    const open = all.filter(({ undo }) => !tried.some(({ id }) => id === undo?.until));
    const isOutage = begun.some(({ id }) => open.some(({ undo }) => undo?.until === id)) &&
      execution.view.newest.state !== "held";
    if (broken.kind === "failed") {
      const outageMs = isOutage ? WRITES_RETURN_MS : undefined;
      // The undo of a join may use the command that has just hit the wrong member.
      const trusted = broken.failure.cause === "undeclaredEffect"
        ? open.filter(({ effect }) => !changesMembership(effect))
        : open;
      await undo(execution, broken.failure.stalled ? trusted.filter(rollsBack) : trusted, outageMs);
    } else if (broken.kind === "outdated" || broken.kind === "interrupted") {
      // The run goes on to repair a new fault, so it waits for one election at most.
      const outageMs = isOutage && broken.kind === "outdated" ? ELECTION_GRACE_MS : undefined;
      await undo(execution, open.filter(({ undo }) => undo?.until !== undefined), outageMs);
    }
    // A rule that refuses because of a new fault must not end the run that can repair that fault.
    const end = (broken.kind === "refused" && outdated(execution)) || broken;
    if (end.kind === "outdated" && end.why !== undefined) {
      const hooks = steps.filter((step) =>
        step.afterChange && !tried.includes(step) && !begun.includes(step)
      );
      execution.emit({ event: "warned", text: gaveWayText(end.why, hooks) });
    }
    return { ...end, acted, removed };
  }
  return { kind: "done", acted, removed };
}

const gaveWayText = (why: string, hooks: readonly Step[]): string =>
  `${why}, so Quorate interrupts this change and checks the service again` +
  (hooks.length === 0
    ? ""
    : `. If the change is complete by then, run these steps by hand: ${hooks.map((s) => s.id).join(", ")}`);

/** Keeps checking the service during the change with these steps, until it is disposed. */
export const monitorOf = (execution: Execution, steps: readonly Step[]): Monitor | undefined =>
  execution.monitored &&
  new Monitor(execution, execution.monitored, steps, (nodes, seen) => startBeside(execution, nodes, seen));

/** Starts stopped members while a command of another change runs. monitor.ts says why that is safe. */
async function startBeside(
  execution: Execution,
  nodes: readonly HostNode[],
  seen: Observation,
): Promise<void> {
  const { run, locks, lease, emit, stop, deadlineAt } = execution, { service, target } = run;
  const steps = stepsFor(service, target, { case: "restart", nodes }, stepContext(target, seen));
  const names = nodes.map((n) => n.name);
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

/** Each run takes a snapshot of its own before members change: where that takes most of the time, no run gets further. */
const tooShort = ({ stop, run: { target } }: Execution, fetchingMs: number): string =>
  !stop.aborted && 2 * fetchingMs > target.policy.deadlineMs
    ? `, and the snapshot took ${Math.round(fetchingMs / 1000)} s of that time: raise policy.deadline`
    : "";

type Broken = Exclude<StepEnd, { readonly kind: "done" } | { readonly kind: "skipped" }>;

async function runStep(
  execution: Execution,
  { step, name }: Named,
  next: Step | undefined,
  preflights: PreflightRenewal,
): Promise<StepEnd> {
  const { clock } = execution.run.outside;
  const began = clock.now();
  const { action } = step;
  if (execution.skipped?.steps.includes(step)) {
    execution.emit({ event: "stepSkipped", step: name, why: execution.skipped.why });
    return { kind: "skipped" };
  }
  const blocked = needsNetwork(step.effect) ? await execution.lateNetworkCheck?.() : undefined;
  const lacking = execution.lateNeeds?.before === step ? await execution.lateNeeds.check() : undefined;
  const refusal = blocked ?? lacking ?? (execution.beforeStep && await execution.beforeStep(step.effect));
  if (refusal !== undefined) return { kind: "refused", refusal };
  const end = isActing(action)
    ? await act(execution, step, action, name, preflights.renewal(step.effect))
    : await ask(execution, step, action, name, next);
  if (end.kind !== "failed") return end;
  const failure = step.afterChange && end.failure.cause !== "undeclaredEffect"
    ? { ...end.failure, next: NOT_REPEATED }
    : end.failure;
  execution.emit({ event: "stepFailed", step: name, ms: clock.now() - began, failure });
  return { ...end, failure };
}

const NOT_REPEATED =
  "the change itself is complete, so Quorate does not repeat this step, and skips the steps after it. Fix the error, and run them " +
  "by hand; `quorate journal` shows the command that failed";

/** What a failure was, for the run's last line. */
export const failureText = (f: Failure): string => `${f.what}${f.on === "everywhere" ? "" : ` (on ${f.on})`}`;
