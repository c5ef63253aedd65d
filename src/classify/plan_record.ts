/**
 * Finds the changes that write the record of an approved plan: before its first change, on each new voter, and when it is
 * finished.
 *
 * @module
 */
import type { ApprovedPlan } from "../model/approval_record.ts";
import { planOfConfig, planOfRun, recordedPlan, settingsWork, taskWork } from "../model/approved_plan.ts";
import { tryKey } from "../model/change_key.ts";
import type { HostNode } from "../model/node.ts";
import { memberOn } from "../model/observation.ts";
import type { Refusal } from "../model/refusal.ts";
import { isListed } from "../rules/approved_work.ts";
import { isPlannedWork } from "../rules/planned_work.ts";
import { planDiffers } from "../rules/s23_approved_plan.ts";
import { namesToApplyIfApproved } from "../rules/settings_to_apply.ts";
import { backoff, due, type Finding, type Input, isDesired, refused } from "./input.ts";
import { nodeObjection } from "./objections.ts";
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
  if (previewsPlan) return findings;
  // The record comes even before a repair, because the id matches only as long as none of its changes is made.
  if (seen.matchedPlan !== undefined) {
    return [...write(input, "record-approval", seen.matchedPlan), ...findings];
  }

  const mismatch = planId !== undefined && planOfRun(seen, target) === undefined
    ? [refused(planDiffers(input))]
    : [];
  const plan = recordedPlan(seen);
  const mayWrite = !paused && (planId !== undefined || allow?.length !== 0);
  if (plan === undefined || !mayWrite) return [...findings, ...mismatch];

  // Any run with the same config finishes the plan, because a scheduled run may have made its last changes.
  if (
    !plan.isFinished && planOfConfig(seen, target) !== undefined && isDone(input, plan, differences, upkeep)
  ) {
    return [...findings, ...write(input, "finish-approval", { ...plan, isFinished: true }), ...mismatch];
  }
  // Repairs come first. But a planned change may remove a voter that has the record, so the others get it before that.
  const firstPlanned = findings.findIndex((one) => one.kind === "change" && isPlannedWork(input, one.change));
  const copy = write(input, "copy-approval", plan);
  return [...findings.toSpliced(firstPlanned < 0 ? findings.length : firstPlanned, 0, ...copy), ...mismatch];
}

/** Whether no approved work is left. A refusal may hide such work, unless it is the pause at which the plan ends. */
function isDone(
  input: Input,
  { work }: ApprovedPlan,
  differences: readonly Finding[],
  upkeep: readonly Finding[],
): boolean {
  const { target, tasks = [] } = input;
  // A run without the id does not find the settings that only the approval has ordered.
  const lacksSettings = target.desired.some((node) =>
    work.includes(settingsWork(node.name)) && namesToApplyIfApproved(input, node).length > 0
  );
  const hasTasks = tasks.some(({ name }) => work.includes(taskWork(name)));
  return !lacksSettings &&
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
  const why = `the plan ${plan.id} is ${plan.isFinished ? "finished" : "approved"}`;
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
  const { id, isFinished } = facts?.approvedPlan ?? {};
  return isHolder && (id !== plan.id || isFinished !== plan.isFinished) &&
    nodeObjection(node, facts) === undefined;
}
