/**
 * A plan: the change that `apply` would make now, exactly, and those that are expected to follow.
 *
 * @module
 */
import type { Judge } from "../classify/input.ts";
import { fulfilsRebuild } from "../classify/repairs/rebuild_request.ts";
import { provisionedBy, refusalsOf } from "../model/runs/change.ts";
import { memberById, stepContext, type Target, voters } from "../model/facts/observation.ts";
import type { CheckResult, PlannedChange, ServicePlan } from "../model/runs/plan.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { refusalOf } from "../playbook/dsl/refused.ts";
import type { Step } from "../playbook/dsl/step.ts";
import { badOrder } from "../rules/steps/order.ts";
import { concerns, type Refusal, withMore } from "../model/problems/refusal.ts";
import type { Request } from "../model/runs/request.ts";
import { runsAgain } from "./step_expectations.ts";
import { afterMarks, afterStarts, withOpenJoins } from "./forecast.ts";
import { repetitionOf } from "./repetition.ts";
import { Settled } from "./settled.ts";
import { planChange } from "./steps.ts";
import { afterTask, tasksBeside } from "../classify/upkeep/tasks.ts";
import { hostChange, stepsFor } from "./requests.ts";
import { strandedBy } from "../rules/clients/s31_last_address.ts";
import { withRejoining } from "../rules/membership/rejoining.ts";
import { decide, type DecisionResult } from "../classify/decide.ts";
import { imagine } from "../classify/imagine.ts";
import { afterProvision } from "../model/runs/exclusions.ts";
import { inWindow, removalsIn } from "../rules/membership/s09_removal_limit.ts";

/** The limit for a playbook that never converges. It is enough to move nine members to TLS and through four versions. */
const MOST_CHANGES = 128;

/** Plans one service. Pure. */
export function planService(
  service: Service,
  configured: Target,
  checked: CheckResult,
  request?: Request,
): ServicePlan {
  const { wallMs } = checked;
  let { target = configured } = checked;
  const provisioned: string[] = [];
  const changes: PlannedChange[] = [];
  const settled = new Settled();
  let { seen, verdict, memory, exclusions = {} } = checked;
  let restarted = false;
  let openRequest = request;
  let removals = removalsIn({ ...checked, target });
  // A run that has removed no voter waits for the end of an earlier run's window, if that comes before its deadline.
  let mayAwaitWindow = removals.done > 0 &&
    !inWindow(memory, target.policy, wallMs + target.policy.deadlineMs);
  const decideNext = (): DecisionResult =>
    decide(imagine({
      target,
      seen,
      memory,
      wallMs,
      request: openRequest,
      tasks: tasksBeside(request, service),
      judge: withoutSettledDrift(service, settled),
      exclusions,
      assumed: { provisioned },
      // An id also approves the removals that have to wait for a later run (S9).
      removals: target.policy.previewsPlan ? { ...removals, done: 0 } : removals,
    }));

  while (changes.length < MOST_CHANGES) {
    if (mayAwaitWindow && refusalsOf(verdict).some(({ rule }) => rule === "S9")) {
      mayAwaitWindow = false;
      removals = { done: 0, votersAtStart: voters(seen).length };
      ({ verdict, input: { target } } = decideNext());
    }
    if (verdict.kind !== "change") break;
    const { change } = verdict;
    const repetition = repetitionOf(changes, change, seen);
    if (repetition !== undefined) {
      changes.splice(repetition.from);
      verdict = { kind: "refused", refusals: [repetition.refusal] };
      break;
    }

    const { planned, after, started } = planChange(service, target, seen, change, changes.length === 0);
    const context = { ...stepContext(target, seen), joinTimeoutMs: 0 };
    const steps = stepsFor(service, target, change, context);
    const refusal = refusedAtOnce(steps) ?? badOrder(steps, context.backup && seen.state === "held");
    if (refusal !== undefined) {
      verdict = { kind: "refused", refusals: [refusal] };
      break;
    }
    const clients = strandedBy({ target, seen, memory, judge: service }, change);
    changes.push({ ...planned, ...clients && { clients } });

    // Predict the state after this change, and ask for the next one as a run would.
    const prepared = provisionedBy(change);
    if (prepared !== undefined) {
      provisioned.push(prepared);
      exclusions = afterProvision(exclusions, prepared);
    }
    if (fulfilsRebuild(openRequest, change, seen)) openRequest = undefined;
    memory = afterTask(withRejoining({ target, seen, memory }, change), change, wallMs);
    if (change.case === "remove" && memberById(seen, change.member.id)?.role === "voter") {
      removals = { ...removals, done: removals.done + 1 };
      mayAwaitWindow = false;
    }
    const next = change.case === "restart" ? runsAgain(after) : withOpenJoins(seen, change, after);
    restarted ||= change.case === "restart";
    if (next === undefined) break;
    const expected = afterStarts(service, started, change, seen, next);
    settled.record(change, steps, expected.known);
    seen = change.case === "task" ? afterMarks(expected.seen, change.requested) : expected.seen;
    removals = { ...removals, votersAtStart: removals.votersAtStart || voters(seen).length };
    ({ verdict, input: { target } } = decideNext());
  }

  // The work on the host follows when its member is in maintenance.
  if (request?.do === "maintain" && request.work !== undefined && verdict.kind === "steady") {
    const { node, work } = request;
    for (const on of target.nodes.filter(({ name }) => name === node)) {
      changes.push(
        planChange(service, target, seen, hostChange(seen, on, work), changes.length === 0).planned,
      );
    }
  }

  const found = refusalsOf(verdict);
  // A plugin's objection may rest on facts that a stopped service cannot report.
  const areRefusalsPremature = restarted && found.some((refusal) => refusal.rule === "S22");
  // The provision command may install what the node lacks, so a refusal about that node may end with it.
  const refusals = found.filter((refusal) => !provisioned.some((node) => concerns(refusal, node)));
  const { lacking = {} } = exclusions;
  const isOfJoiner = Object.keys(lacking).some((node) => refusals.some((refusal) => concerns(refusal, node)));
  return {
    name: service.name,
    plugin: service.plugin,
    case: changes[0]?.change.case ?? (verdict.kind === "wait" ? "waiting" : verdict.kind),
    seen: checked.seen,
    ...checked.assessment && { assessment: checked.assessment },
    changes,
    refusals: areRefusalsPremature ? [] : withMore(refusals, isOfJoiner ? Object.values(lacking) : []),
    ...verdict.kind === "steady" && verdict.deferred && { deferred: verdict.deferred },
    // Stopped members do not report their versions, nor the addresses in their member list.
    ...(restarted || verdict.kind === "change" || provisioned.length > 0) && { isPartial: true },
  };
}

/** The plugin still sees the facts from before the plan, so this drops the drift that the planned changes resolve. */
const withoutSettledDrift = (service: Service, settled: Settled): Judge => ({
  ...service,
  drift: (facts, node, member, seen) =>
    settled.remainingDrift(member, node.name, () => service.drift(facts, node, member, seen)),
});

/** The refusal of a playbook whose first step refuses the change. */
function refusedAtOnce([first]: readonly Step[]): Refusal | undefined {
  return first?.action.do === "refuse" ? refusalOf(first.action) : undefined;
}
