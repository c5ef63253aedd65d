/**
 * Finds the changes that write the record of an approved plan: before its first change, on each new voter, and when it is
 * finished or withdrawn.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { ApprovedPlan } from "../../model/policy/approval_record.ts";
import {
  compareRecords,
  planOfConfig,
  planOfRun,
  planState,
  planToApply,
  recordedPlan,
  settingsWork,
  taskWork,
} from "../../model/policy/approved_plan.ts";
import { tryKey } from "../../model/runs/change_key.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { memberOn, voters } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { PlanRequest } from "../../model/runs/request.ts";
import { isListed } from "../../rules/policy/approved_work.ts";
import { isPlannedWork } from "../../rules/policy/planned_work.ts";
import { planDiffers } from "../../rules/policy/s23_approved_plan.ts";
import { namesToApplyIfApproved } from "../../rules/policy/settings_to_apply.ts";
import { isWhole } from "../../rules/policy/undone_plan.ts";
import { backoff, due, type Finding, type Input, isDesired, refused } from "../input.ts";
import { nodeObjection } from "../objections.ts";
import { memberOrNone, requestedTask } from "./requests.ts";

/** Adds these changes to the findings, and the refusal of an id that does not match. */
export function withPlanRecord(
  input: Input,
  differences: readonly Finding[],
  upkeep: readonly Finding[],
): readonly Finding[] {
  const findings = [...differences, ...upkeep];
  const { seen, target } = input;
  const { planId, paused, allow, previewsPlan } = target.policy;
  // A plan is about the members of the config.
  if (previewsPlan || target.waitingEdit !== undefined) return findings;
  // The record comes even before a repair, because the id matches only as long as none of its changes is made.
  if (seen.matchedPlan !== undefined) {
    return [...write(input, "record-approval", seen.matchedPlan), ...findings];
  }

  const own = planToApply(seen, target);
  const isValid = own !== undefined && own.withdrawnBy === undefined;
  const mismatch = planId === undefined || isValid ? [] : [refused(planDiffers(input))];
  const recorded = recordedPlan(seen);
  const mayWrite = !paused && (planId !== undefined || own !== undefined || allow?.length !== 0);
  if (recorded === undefined || !mayWrite) return [...findings, ...mismatch];
  const isOpen = !recorded.isFinished && planOfConfig(seen, target) !== undefined;
  // The wait for an open plan is bounded only if its record has a time.
  const plan = isOpen ? { ...sinceNow(input), ...recorded } : recorded;

  // Any run with the same config finishes the plan, because a scheduled run may have made its last changes.
  if (isOpen && isDone(input, plan, differences, upkeep)) {
    const finished = { ...plan, ...sinceNow(input), isFinished: true };
    return [...findings, ...write(input, "finish-approval", finished), ...mismatch];
  }
  // Repairs come first. But a planned change may remove a voter that has the record, so the others get it before that.
  const firstPlanned = findings.findIndex((one) => one.kind === "change" && isPlannedWork(input, one.change));
  const copy = write(input, "copy-approval", plan);
  return [...findings.toSpliced(firstPlanned < 0 ? findings.length : firstPlanned, 0, ...copy), ...mismatch];
}

const sinceNow = ({ wallMs }: Input): Pick<ApprovedPlan, "sinceMs"> => ({ sinceMs: Math.floor(wallMs) });

/** The change that schedules or withdraws the plan in `--plan`. */
export function findPlanRequest(input: Input, request: PlanRequest): readonly Finding[] {
  const { seen, target } = input;
  const { planId, approver = "an operator" } = target.policy;
  if (request.do === "withdrawPlan") {
    // The config does not matter, because it has often been reverted by now.
    const plan = recordedPlan(seen);
    if (plan === undefined || plan.id !== planId) return [refused(notRecorded(input, plan))];
    const withdrawn = { ...plan, ...sinceNow(input), isFinished: true, withdrawnBy: approver };
    return writeRequested(input, "withdraw-approval", plan.withdrawnBy === undefined ? withdrawn : plan);
  }
  const plan = seen.matchedPlan ?? planOfRun(seen, target);
  if (plan?.isFinished !== false) return [refused(planDiffers(input))];
  const scheduled = { ...plan, ...sinceNow(input), isScheduled: true, approvedBy: approver } as const;
  return writeRequested(input, "record-approval", plan.isScheduled ? plan : scheduled);
}

/** A run that takes the locks of a majority must find the record, so a majority of the voters has to have it. */
function writeRequested(input: Input, task: string, plan: ApprovedPlan): readonly Finding[] {
  const { seen, target } = input;
  const findings = write(input, task, plan);
  const lacking = voters(seen).filter(({ node = "" }) => !hasRecord(input, node, plan));
  if (findings.length > 0 || lacking.length < voters(seen).length / 2) return findings;
  const unwritable = target.nodes.filter(({ name }) => lacking.some(({ node }) => node === name));
  return unwritable.flatMap((node) => nodeObjection(node, seen.nodes[node.name]) ?? []).map(refused);
}

const notRecorded = ({ target: { service, policy } }: Input, plan: ApprovedPlan | undefined): Refusal => ({
  rule: "S23",
  evidence: `the plan ${policy.planId} is not approved: the nodes have ${
    plan === undefined ? "no record of a plan" : `the record of the plan ${plan.id}`
  }`,
  unblock: advise({ see: ["status", service], which: "shows the approved plan" }),
  reason: { kind: "planDiffers", id: policy.planId ?? "" },
  actionable: false,
});

/**
 * Whether no approved work is left. A member that is down may hide such work. So may a refusal, unless it is the pause at which
 * the plan ends.
 */
function isDone(
  input: Input,
  plan: ApprovedPlan,
  differences: readonly Finding[],
  upkeep: readonly Finding[],
): boolean {
  const { target, tasks = [] } = input;
  const { work } = plan;
  // A run without the id does not find the settings that only the approval has ordered.
  const lacksSettings = target.desired.some((node) =>
    work.includes(settingsWork(node.name)) && namesToApplyIfApproved(input, node).length > 0
  );
  const hasTasks = tasks.some(({ name }) => work.includes(taskWork(name)));
  return isWhole(input, plan) && !lacksSettings &&
    [...differences, ...hasTasks ? upkeep : []].every((finding) =>
      finding.kind === "change" ? !isListed(work, target, finding.change) : endsPlan(finding.refusal)
    );
}

const endsPlan = ({ reason }: Refusal): boolean =>
  reason?.kind === "upgradePaused" || (reason?.kind === "deferred" && reason.by === "canary");

/** The change that writes the record on the nodes that lack it, unless it has failed too recently. */
function write(input: Input, task: string, plan: ApprovedPlan): readonly Finding[] {
  const nodes = input.target.nodes.filter((node) => needsRecord(input, node, plan));
  const [first] = nodes;
  if (first === undefined) return [];
  const why = `the plan ${plan.id} is ${planState(plan)}`;
  const work = { do: "approval", plan, nodes } as const;
  const change = requestedTask(task, memberOrNone(input.seen, first), first, why, work);
  const tooSoon = backoff(input, tryKey(change));
  if (tooSoon === undefined) return [due(change)];
  return input.target.policy.planId === undefined ? [] : [refused(tooSoon)];
}

function needsRecord(input: Input, node: HostNode, plan: ApprovedPlan): boolean {
  const facts = input.seen.nodes[node.name];
  const member = memberOn(input.seen, node.name);
  // A joiner gets an open plan in advance, because one change may add it and remove the only other voter.
  const isHolder = member === undefined
    ? isDesired(input, node.name) && !plan.isFinished
    : member.role === "voter" && member.health === "healthy";
  return isHolder && !hasRecord(input, node.name, plan) && nodeObjection(node, facts) === undefined;
}

function hasRecord({ seen }: Input, node: string, plan: ApprovedPlan): boolean {
  const own = seen.nodes[node]?.approvedPlan;
  return own !== undefined && compareRecords(own, plan) === 0;
}
