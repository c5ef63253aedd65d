/**
 * What a run reports while an approved plan is in the hands of another run, or its own config is older than that plan.
 *
 * Both are usual for a short time, so the refusals that they cause become one deferral, which sends no alert. This never
 * permits a change. The time is bounded: after `policy.deadline` and `policy.alertAfter` of open window, the plan itself
 * is the problem. It counts from the time in the record, so it needs no memory.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { WorkKind } from "../../model/policy/allowed_work.ts";
import type { ApprovedPlan } from "../../model/policy/approval_record.ts";
import {
  objectsOf,
  planOfConfig,
  planState,
  recordedPlan,
  workText,
} from "../../model/policy/approved_plan.ts";
import type { Verdict } from "../../model/runs/change.ts";
import { deferral, verdictOf } from "../../model/policy/deferral.ts";
import { memberById, memberOn, memberText, voters } from "../../model/facts/observation.ts";
import { nodesOf } from "../../model/problems/problem.ts";
import { spanText } from "../../model/problems/protection.ts";
import { eachOf, keyOf, type Refusal } from "../../model/problems/refusal.ts";
import { hasBeenOpenFor } from "../../model/policy/time_window.ts";
import { isAboutShrinking } from "../../rules/policy/s10_shrink.ts";
import { isJoinerOf, isWhole, newerPlan } from "../../rules/policy/undone_plan.ts";
import { type Input, isDesired } from "../input.ts";
import { findUpgrades } from "./upgrades.ts";

export function withPlanWait(input: Input, verdict: Verdict): Verdict {
  if (verdict.kind !== "steady" && verdict.kind !== "refused") return verdict;
  const { planId, requestedKinds, previewsPlan } = input.target.policy;
  // An operator who asks for work gets the real refusals.
  if (planId !== undefined || requestedKinds !== undefined || previewsPlan) return verdict;
  if (input.target.waitingEdit !== undefined) return verdict;
  const newer = newerPlan(input);
  const plan = newer ?? recordedPlan(input.seen);
  if (plan?.sinceMs === undefined || (plan.isFinished && newer === undefined)) return verdict;

  const refusals = verdict.kind === "refused" ? verdict.refusals : verdict.deferred ?? [];
  const isOwn = planOfConfig(input.seen, input.target) !== undefined;
  const isCaused = (refusal: Refusal): boolean =>
    isOwn
      ? !plan.isScheduled && asksForApproval(refusal, plan, DOING)
      : newer !== undefined && followsFromOlderConfig(input, plan, refusal);
  const reported = refusals.some(isCaused)
    ? [waitFor(input, plan, isOwn), ...refusals.filter((one) => !isCaused(one) && !waitsForWindow(one))]
    : refusals;
  const problems = isOverdue(input, plan, plan.sinceMs) ? [overdue(input, plan, isOwn)] : [];
  return verdictOf([...problems, ...reported]);
}

type KindsByVerb = Readonly<Record<string, readonly WorkKind[]>>;

/** By the verb of a plan's entry: the kinds of work that do it, and those that undo it. */
const DOING: KindsByVerb = {
  join: ["add", "rejoin", "provision"],
  remove: ["remove"],
  configure: ["settings"],
  upgrade: ["upgrade"],
  downgrade: ["upgrade"],
  task: ["tasks"],
};
const UNDOING: KindsByVerb = { ...DOING, join: ["remove"], remove: ["add", "provision"], task: [] };

function asksForApproval(refusal: Refusal, { work }: ApprovedPlan, byVerb: KindsByVerb): boolean {
  const kinds: readonly string[] = Object.entries(byVerb)
    .flatMap(([verb, kinds]) => objectsOf(work, verb).length > 0 ? kinds : []);
  const { reason } = refusal;
  if (reason?.kind === "notAllowed") return reason.kinds.every((kind) => kinds.includes(kind));
  return isAboutShrinking(refusal) && kinds.includes("remove");
}

/** A safety rule may refuse the way back before the policy does. That is no fault, as long as no member has failed. */
function followsFromOlderConfig(input: Input, plan: ApprovedPlan, refusal: Refusal): boolean {
  const { seen, target } = input;
  if (asksForApproval(refusal, plan, UNDOING)) return true;
  if (!isWhole(input, plan)) return false;
  const { reason } = refusal;
  const named = reason && "member" in reason ? memberById(seen, reason.member ?? "") : undefined;
  const members = [named, ...nodesOf(refusal).map((node) => memberOn(seen, node))];
  const isRemoved = (node: string): boolean =>
    isDesired(input, node) && memberOn(seen, node) === undefined && plan.work.includes(`remove ${node}`);
  const ofVersions = findUpgrades(input).flatMap((one) => one.kind === "change" ? [] : eachOf(one.refusal));
  return reason?.kind === "keepsNobody" || nodesOf(refusal).some(isRemoved) ||
    members.some((member) => member !== undefined && isJoinerOf(plan, target, member)) ||
    ofVersions.map(keyOf).includes(keyOf(refusal));
}

const waitsForWindow = ({ reason }: Refusal): boolean =>
  reason?.kind === "deferred" && reason.by === "window";

const patienceMs = ({ target: { policy } }: Input): number => policy.deadlineMs + policy.alertAfterMs;

function isOverdue(input: Input, { work, isScheduled }: ApprovedPlan, sinceMs: number): boolean {
  const { seen, target, wallMs } = input;
  // A run is working on the service, and its own deadline bounds that.
  if (Object.values(seen.nodes).some(({ lock }) => lock === "held")) return false;
  // A wrong clock of the approver must not suspend the alert.
  if (sinceMs - wallMs > patienceMs(input)) return true;
  // The replacement of a dead member waits for no window, so neither does the alert that it is missing.
  const isUrgent = !isScheduled &&
    voters(seen).some((member) =>
      member.health === "unhealthy" && !isDesired(input, member.node) &&
      work.includes(`remove ${memberText(member)}`)
    );
  return hasBeenOpenFor(isUrgent ? undefined : target.policy.window, sinceMs, wallMs, patienceMs(input));
}

const planText = ({ id, approvedBy = "an operator", work }: ApprovedPlan): string =>
  `the plan ${id} of ${approvedBy} (${workText(work)})`;

function waitFor({ target: { service } }: Input, plan: ApprovedPlan, isOwn: boolean): Refusal {
  return isOwn
    ? deferral(
      { work: planText(plan), by: "approval" },
      "for the run that applies it",
      advise({ to: "continue it here", run: ["apply", service, "--plan", plan.id] }),
    )
    : deferral(
      { work: `the undoing of ${planText(plan)}`, by: "approval" },
      "because this config is older than that plan",
      advise({ use: "the config of that plan" }),
    );
}

function overdue(input: Input, plan: ApprovedPlan, isOwn: boolean): Refusal {
  const { service, policy: { window } } = input.target;
  const span = `${spanText(patienceMs(input))}${window === undefined ? "" : " of open window"}`;
  const apply = ["apply", service, "--plan", plan.id];
  const withdrawal = { to: "withdraw it", run: [...apply, "--withdraw"] } as const;
  const reason = { kind: "planOverdue", id: plan.id, config: isOwn ? "same" : "other" } as const;
  if (isOwn) {
    return {
      rule: "S23",
      reason,
      evidence: `${planText(plan)} is approved, but unfinished after ${span}`,
      unblock: advise({ to: "continue it", run: apply }, withdrawal),
      preconditions: [{ kind: "configured", key: "members" }],
    };
  }
  return {
    rule: "S23",
    reason,
    evidence: `${planText(plan)} is ${planState(plan)}, but after ${span}, ` +
      "this management node still has another config",
    unblock: advise({ use: "the config of that plan" }, withdrawal),
    preconditions: [{ kind: "configured", key: "members" }],
  };
}
