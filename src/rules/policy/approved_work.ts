/**
 * Whether an operator has approved a change for this run: by its kind, or as part of a plan.
 *
 * @module
 */
import { planToApply, settingsWork, taskWork } from "../../model/policy/approved_plan.ts";
import { type Change, type Changes, provisionedBy } from "../../model/runs/change.ts";
import { memberText, type Target } from "../../model/facts/observation.ts";
import { inTimeWindow } from "../../model/policy/time_window.ts";
import type { RuleInput } from "../rule.ts";
import { kindOfTask, kindsOf } from "./work_kinds.ts";

type Situation = Pick<RuleInput, "target" | "seen" | "memory" | "wallMs">;

/**
 * Whether the command of this run approves the change: with `--allow`, with `--plan`, or as `failback` does. A scheduled plan
 * does not count, because it waits for the window, and confirms no file that its approver has not seen.
 */
export function isApproved(situation: Situation, change: Change): boolean {
  const { requestedKinds = [], planId } = situation.target.policy;
  // The approval of a join includes the preparation of its node.
  if (provisionedBy(change) !== undefined && requestedKinds.includes("add")) return true;
  return (planId !== undefined && isInApprovedPlan(situation, change)) ||
    kindsOf(situation, change).some((kinds) => kinds.every((kind) => requestedKinds.includes(kind)));
}

/** Whether this run applies an unfinished plan that lists the change. Only a plan that is recorded on the nodes counts. */
export function isInApprovedPlan({ seen, target, wallMs }: Situation, change: Change): boolean {
  const { planId, window } = target.policy;
  const plan = planToApply(seen, target);
  if (change.case === "task" && change.requested?.do === "approval") return (planId ?? plan) !== undefined;
  // Outside the window, a scheduled plan has not stopped the member.
  if (change.case === "repairCrashed" && planId === undefined && !inTimeWindow(window, wallMs)) return false;
  return plan?.isFinished === false && isListed(plan.work, target, change);
}

/** Every plan includes the start of a stopped member, because an interrupted run may have left it stopped. */
export const isListed = (approved: readonly string[], target: Target, change: Change): boolean =>
  change.case === "repairCrashed" ||
  workOf(target, change)?.every((needed) => approved.some((entry) => covers(entry, needed))) === true;

/** An upgrade may go through other versions. The digest of the config fixes the last one. */
export const covers = (entry: string, needed: string): boolean =>
  entry === needed ||
  ["upgrade ", "downgrade "].some((verb) => entry.startsWith(verb) && needed.startsWith(verb));

/**
 * The entries that a plan needs in order to approve the change. They do not depend on the leader, nor on how far an
 * interrupted run has got. Empty for a change that only completes another one. Undefined for upkeep, which no plan approves.
 */
export function workOf(target: Target, change: Change): readonly string[] | undefined {
  const isDesired = (node: string | undefined): boolean => target.desired.some(({ name }) => name === node);
  // A desired node leaves only in order to join again.
  const leave = (node: string): string => isDesired(node) ? `join ${node}` : `remove ${node}`;
  switch (change.case) {
    case "add":
    case "repairWiped":
    case "rebuild":
      return [`join ${change.node.name}`];
    case "remove":
      return [leave(memberText(change.member))];
    case "retire":
      return [leave(change.node.name)];
    case "replace":
      return [leave(memberText(change.member)), `join ${change.node.name}`];
    case "repairCrashed":
      return [`start ${change.node.name}`];
    case "repairConfig": {
      const { latchOnly, repairs, mayStop, isEdit, why, node } = change;
      return latchOnly || (!isEdit && (repairs || mayStop)) || why !== undefined
        ? []
        : [settingsWork(node.name)];
    }
    case "upgrade":
    case "downgrade":
      return [`${change.case} to ${change.to}`];
    case "task":
      return workOfTask(change);
    default:
      return undefined;
  }
}

function workOfTask({ task, node, requested, cures }: Changes["task"]): readonly string[] | undefined {
  if (["provision", "rename", "install"].includes(requested?.do ?? "")) return [`join ${node.name}`];
  return requested === undefined && isPlaybookTask({ name: task, cures }) ? [taskWork(task)] : undefined;
}

/** Whether the task is recurring work of a playbook. Backups, certificates and defragmentation have their own schedules. */
export const isPlaybookTask = (
  task: { readonly name: string; readonly cures?: string | undefined },
): boolean => task.cures === undefined && kindOfTask(task.name) === "tasks";
