/**
 * Makes one change of the loop: prepares it under the locks, runs its steps, and records the result.
 *
 * @module
 */
import { afterTask } from "../../classify/upkeep/tasks.ts";
import { fulfilsRebuild } from "../../classify/repairs/rebuild_request.ts";
import { type Change, isUnattendedRebuild, namedChange, subjectOf } from "../../model/runs/change.ts";
import { tryKey } from "../../model/runs/change_key.ts";
import type { Failure } from "../../model/runs/event.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { arranged } from "../../plan/additions.ts";
import { emptyJoinerOf } from "../../plan/join_steps.ts";
import { stepsFor } from "../../plan/requests.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { noRoomFor } from "../../rules/hosts/node_fit.ts";
import { keepsNobody } from "../../rules/membership/s10_move_all.ts";
import { damageError } from "../../model/facts/member_process.ts";
import { dataStays } from "../../rules/data/s15_unproven_damage.ts";
import { NOT_ACCEPTED } from "../../classify/assessment/accepted_cluster.ts";
import { causeInConfig } from "../probes/settings_preflight.ts";
import {
  inspectChange,
  inspectDataAndNetwork,
  type InspectionResult,
  inspectPrerequisites,
  type NextChange,
} from "../decision/inspections.ts";
import { JoinChecks, overlapsChecks } from "./join_checks.ts";
import type { Ending, Next } from "../run_end.ts";
import type { RunState } from "../run_state.ts";
import { awaitSettings } from "./settings_review.ts";
import { snapshotOfDowntime, snapshotOfEarlierTry } from "./snapshot_reuse.ts";
import { stepChecksOf } from "./step_checks.ts";
import { reportStart } from "../steps/change.ts";
import { type ChangeEnd, failureText, monitorOf, runSteps } from "../steps/runner.ts";
import { withRejoining } from "../../rules/membership/rejoining.ts";
import { bootBefore, failedOnce, joinTimeLeft, unprovenOnce } from "../memory/stored_memory.ts";
import { warnOfStranding } from "./client_review.ts";

/** The change is complete, the nodes must be checked again, or the run ends. */
type ChangeResult = "done" | "checkAgain" | (Ending & { readonly failure?: Failure });

export async function makeChange(state: RunState, change: Change, seen: Observation): Promise<ChangeResult> {
  // A node that runs a separate cluster (an impostor) has no vote, and must be fenced even while the majority is down.
  // So only its own lock is needed.
  const needsOneLock = change.case === "retire" && change.impostor && seen.state !== "held";
  const locked = await state.lock(seen, needsOneLock ? [change.node.name] : undefined);
  if (locked !== "locked") return locked;

  const candidate = lookUpSteps(state, change, seen);
  const result = await inspect(state, candidate);
  if (result.kind === "passed") return await carryOut(state, candidate);
  if (result.kind === "refused") return await state.end.refused([result.refusal]);
  const { unmetNeeds } = result;
  if (unmetNeeds !== undefined && isUnattendedRebuild(change)) {
    return await recordUnproven(state, change, `${unmetNeeds.evidence} (${unmetNeeds.unblock})`);
  }
  return "checkAgain";
}

/** Gets the steps from the playbook. If a join after a recovery postpones its snapshot, the run notes that (S18). */
function lookUpSteps(state: RunState, change: Change, seen: Observation): NextChange {
  const { run } = state;
  const { service, target, outside } = run;
  const { desired, policy } = target;
  const joinTimeoutMs = "node" in change && change.node !== undefined
    ? joinTimeLeft(state.stored.now, seen, change.node.name, policy.joinTimeoutMs, outside.clock.wall())
    : policy.joinTimeoutMs;
  const backup = policy.backup !== false;
  const context = { seen, desired, backup, joinTimeoutMs };
  const listedSteps = withAllowedHooks(state, seen, stepsFor(service, target, change, context));
  const steps = arranged(listedSteps, { service, target, change, context, afterRecovery: run.afterRecovery });
  const postponed = listedSteps.filter(({ id }) => !steps.some((step) => step.id === id));
  if (postponed.length > 0) state.owedSnapshot = postponed;
  return { run, change, seen, listedSteps, steps };
}

/** The rules permit the end of a maintenance on any cluster, but its hook would send clients there. */
function withAllowedHooks(state: RunState, seen: Observation, steps: readonly Step[]): readonly Step[] {
  const others = steps.filter(({ inHook, action }) => !inHook || action.do === "refuse");
  if (others.length === steps.length || state.accepts(seen)) return steps;
  state.emit({ event: "warned", text: `the hooks are skipped, because ${NOT_ACCEPTED}` });
  return others;
}

async function inspect(state: RunState, candidate: NextChange): Promise<InspectionResult> {
  // The inspections can take minutes on a slow host, and a member may fail meanwhile.
  await using _monitor = monitorOf(state.execution, candidate.steps);
  const inspectFirst = overlapsChecks(candidate) ? inspectPrerequisites : inspectChange;
  return await inspectFirst(candidate, state.inspector);
}

async function carryOut(state: RunState, candidate: NextChange): Promise<ChangeResult> {
  const { change, seen, steps } = candidate;
  await awaitSettings(state, change, steps, seen);
  if (change.case === "rebuild" && !change.requested) {
    const { name } = change.node;
    const error = damageError(seen.nodes[name]);
    if (error) state.emit({ event: "warned", text: `the data on ${name} seems to be damaged: ${error}` });
  }
  warnOfStranding(state, change, seen);
  const cures = change.case === "task" && change.cures;
  const reportDone = reportStart(state, { ...namedChange(change), ...cures && { cures } }, steps);
  const memory = withRejoining({ target: candidate.run.target, seen, memory: state.stored.now }, change);
  await state.stored.write(state.window.begin(steps, seen, memory));
  const end = await execute(state, candidate);
  const hadActed = state.end.hasActed;
  state.end.hasActed ||= end.acted;
  // The operator's acceptance of a risk is valid for only one stop of the node.
  const touched = "node" in change && end.acted ? change.node : undefined;
  if (touched && state.run.accepted?.spendStopOf(touched.name)) state.view.invalidate();
  await state.stored.write(state.window.count(change, seen, end, state.stored.now));
  const finding = whyDamageIsUnproven(change, end);
  if (finding !== undefined) return await recordUnproven(state, change, finding);
  switch (end.kind) {
    case "outdated":
      if (change.case === "restart" && end.acted) state.noteInterruptedStart(change.nodes);
      return "checkAgain";
    case "refused":
      return await afterRefusedStep(state, change, seen, end.refusal);
    case "yielded":
      return state.end.yielded(end.holder);
    case "interrupted":
      // Count an interrupted restart as a try. Otherwise, runs with a short deadline would kill the member again and
      // again. The try is forgotten once the member is healthy.
      if (change.case === "repairCrashed" && change.stalled && end.acted) {
        await state.stored.write(failedOnce(state.stored.now, change, state.run.outside.clock.wall()));
      }
      return { outcome: "unfinished", why: end.why };
    case "failed":
      // Record the change as done although its hook failed. Otherwise the next run would repeat a task, and interrupt
      // its member again.
      if (end.onlyHookFailed) {
        await recordSuccess(state, change, seen, steps);
        reportDone();
        return { outcome: "failed", why: failureText(end.failure), failure: end.failure };
      }
      if (!await recordFailure(state, change, end.failure)) {
        return { outcome: "failed", why: failureText(end.failure), failure: end.failure };
      }
      // The failed start has changed nothing: the member is still down. So if its rebuild is refused, the run ends as
      // refused, not as unfinished.
      state.end.hasActed = hadActed;
      return "checkAgain";
    case "done":
      if (steps.some(({ id }) => id === state.owedSnapshot.at(-1)?.id)) state.owedSnapshot = [];
      await recordSuccess(state, change, seen, steps);
      reportDone();
      return "done";
  }
}

/** If the refusal concerns only one node or one setting, the run continues with the changes that do not need it. */
async function afterRefusedStep(
  { run, inspector, end }: RunState,
  change: Change,
  seen: Observation,
  refusal: Refusal,
): Promise<Next> {
  const ofSetting = await causeInConfig(run, change, seen, refusal);
  if (ofSetting !== undefined) {
    inspector.excludeEverywhere(change, ofSetting);
    return "checkAgain";
  }
  return inspector.excludeForNode(change, refusal) ? "checkAgain" : await end.refused([refusal]);
}

/** Runs the steps, and gives them access to the run's memory and to the tests that were postponed. */
async function execute(state: RunState, candidate: NextChange): Promise<ChangeEnd> {
  const { change, seen, steps } = candidate;
  const { run, view, stored } = state;
  const { clock } = run.outside;
  view.concern(steps.flatMap(({ effect }) => "node" in effect ? [effect.node] : []));
  const emptyJoiner = emptyJoinerOf(steps, seen);
  if (emptyJoiner !== undefined) view.includeEmptyStart(emptyJoiner);
  // This writes to the disk, which takes far longer once the inspections run.
  const reused = await snapshotOfEarlierTry(state, change, seen, steps) ??
    await snapshotOfDowntime(state, change, steps);
  // These tests open no ports, because the preflight beside them would find those ports in use.
  const inspection = overlapsChecks(candidate)
    ? inspectDataAndNetwork(candidate, state.inspector, false)
    : undefined;
  const warn = (text: string): void => state.emit({ event: "warned", text });
  await using parallelChecks = new JoinChecks(candidate, inspection, warn);
  const end = await runSteps({
    ...state.execution,
    parallelChecks,
    stepChecks: stepChecksOf(state, candidate, parallelChecks, reused),
    dead: "member" in change && change.member?.health === "unhealthy" ? change.member.id : undefined,
    keptMember: (change.case === "remove" || change.case === "replace") &&
      keepsNobody(run.target, seen) === undefined,
    knownStalls: Object.fromEntries(
      Object.entries(stored.now.stalled ?? {})
        .map(([node, stall]) => [node, { ...stall, sinceMs: stall.sinceMs - clock.wall() + clock.now() }]),
    ),
    reboot: {
      before: bootBefore(stored.now, change, clock.wall()),
      note: (boot) =>
        stored.write({ ...stored.now, reboot: { change: tryKey(change), boot, atMs: clock.wall() } }),
    },
    declared: declaredEffects(state, change, steps),
  }, steps);
  // A finding may explain why the preflight has refused, and `plan` reports the finding too.
  const isSuperseded = end.kind === "refused" && !await parallelChecks.hasPassedInspection();
  return isSuperseded ? { kind: "outdated", acted: end.acted, removed: end.removed } : end;
}

/** Lets the runner compare each command with its declared effect (S13). */
export const declaredEffects = (
  { stored }: RunState,
  change: Change,
  steps: readonly Step[],
): NonNullable<RunState["execution"]["declared"]> => ({
  effects: steps.map(({ effect }) => effect),
  isTask: change.case === "task",
  onViolation: (finding) =>
    stored.write({ ...stored.now, undeclared: { ...finding, change: tryKey(change) } }),
});

/**
 * The finding of the damage tests, if they have refused an automatic rebuild. Those tests run before any step with an
 * effect.
 */
function whyDamageIsUnproven(change: Change, end: ChangeEnd): string | undefined {
  if (!isUnattendedRebuild(change) || end.acted) return undefined;
  if (end.kind === "failed") return `a test did not finish: ${failureText(end.failure)}`;
  return end.kind === "refused" && end.refusal.rule === "S12" ? end.refusal.evidence : undefined;
}

/** Records that the tests did not confirm the damage. The run continues, because the member may now start on its data. */
async function recordUnproven(state: RunState, change: Change, finding: string): Promise<Next> {
  const { run, stored, inspector, view } = state;
  const name = subjectOf(change);
  const advice = `If the data is unusable, run \`quorate rebuild ${run.target.service} ${name}\``;
  state.emit({ event: "warned", text: `the data on ${name} stays in place: ${finding}. ${advice}` });
  await stored.write(unprovenOnce(stored.now, change, run.outside.clock.wall(), finding));
  inspector.exclude(change, dataStays(run.target.service, name, finding));
  view.invalidate();
  return "checkAgain";
}

/**
 * Records a failed change, and returns whether the run continues. It does if a failed start suggests damaged data,
 * because a rebuild follows.
 */
async function recordFailure(
  { run, view, stored }: RunState,
  change: Change,
  failure: Failure,
): Promise<boolean> {
  const node = "node" in change ? change.node : undefined;
  view.invalidate();
  // A step with an undeclared effect is not retried automatically. An operator has to decide.
  if (failure.cause === "undeclaredEffect") return false;
  const facts = node && (await view.see("all")).nodes[node.name];
  // A failure on a full disk does not count as a try. The next runs refuse the change until there is space, and then
  // make it without a back-off.
  if (noRoomFor(change, facts) === undefined) {
    await stored.write(failedOnce(stored.now, change, run.outside.clock.wall(), failure));
  }
  return change.case === "repairCrashed" && facts?.data.state === "damaged";
}

async function recordSuccess(
  state: RunState,
  change: Change,
  seen: Observation,
  steps: readonly Step[],
): Promise<void> {
  const { run, stored, request } = state;
  state.changed++;
  await stored.write(afterTask(stored.now, change, run.outside.clock.wall()));
  // A task may change what the next task measures, whatever its effects are.
  if (change.case === "task") state.view.invalidate();
  if (steps.some(({ effect }) => effect.does === "reboots")) {
    const { reboot: _, ...memory } = stored.now;
    await stored.write(memory);
    // The reboot has released the lock on that node, so all locks must be taken again.
    await state.unlock();
  }
  if (fulfilsRebuild(request, change, seen)) state.request = undefined;
  state.inspector.clear();
}
