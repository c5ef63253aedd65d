/**
 * Finds the approved plan that the nodes have recorded, and reads its work.
 *
 * @module
 */
import type { ApprovedPlan } from "./approval_record.ts";
import { type Observation, type Target, voters } from "../facts/observation.ts";

export const PLAN_ID_LENGTH = 12;

/** Orders two records, the earlier first. The end of a plan is later than its approval, whatever the clocks say. */
export const compareRecords = (one: ApprovedPlan, other: ApprovedPlan): number =>
  one.serial - other.serial || Number(one.isFinished) - Number(other.isFinished) ||
  Number(one.id > other.id) - Number(one.id < other.id) ||
  Number(one.withdrawnBy !== undefined) - Number(other.withdrawnBy !== undefined) ||
  Number(one.isScheduled === true) - Number(other.isScheduled === true) ||
  (one.sinceMs ?? 0) - (other.sinceMs ?? 0);

/** The newest record on the voters' nodes. A record of another cluster does not count: it came with a copied disk. */
export function recordedPlan(seen: Observation): ApprovedPlan | undefined {
  if (seen.state !== "held") return undefined;
  return voters(seen)
    .flatMap(({ node = "" }) => seen.nodes[node]?.approvedPlan ?? [])
    .filter(({ clusterId }) => clusterId === seen.clusterId)
    .toSorted(compareRecords).at(-1);
}

/** The recorded plan, if it was approved for this config. */
export function planOfConfig(seen: Observation, { configDigest }: Target): ApprovedPlan | undefined {
  const plan = recordedPlan(seen);
  return plan?.configDigest === configDigest ? plan : undefined;
}

/** The recorded plan, if `--plan` names it, and the config is still the same. It may be finished. */
export function planOfRun(seen: Observation, target: Target): ApprovedPlan | undefined {
  const plan = planOfConfig(seen, target);
  return plan?.id === target.policy.planId ? plan : undefined;
}

/** The plan whose work this run does: the one in `--plan`, or else a scheduled one of this config. It may be finished. */
export function planToApply(seen: Observation, target: Target): ApprovedPlan | undefined {
  if (target.policy.planId !== undefined) return planOfRun(seen, target);
  const plan = planOfConfig(seen, target);
  return plan?.isScheduled ? plan : undefined;
}

export function planState({ isFinished, withdrawnBy }: ApprovedPlan): "approved" | "finished" | "withdrawn" {
  if (withdrawnBy !== undefined) return "withdrawn";
  return isFinished ? "finished" : "approved";
}

/** The entry of `ApprovedPlan.work` that permits new settings on this node. */
export const settingsWork = (node: string): string => `configure ${node}`;

/** The entry of `ApprovedPlan.work` that permits this task of the playbook. */
export const taskWork = (task: string): string => `task ${task}`;

/** The objects of the entries with this verb: "n4" for "join n4". */
export const objectsOf = (work: readonly string[], verb: string): readonly string[] =>
  work.filter((entry) => entry.startsWith(`${verb} `)).map((entry) => entry.slice(verb.length + 1));

/** The work in words, such as "join n4, n5; remove n3". */
export const workText = (work: readonly string[]): string =>
  [...new Set(work.map((entry) => entry.replace(/ .*/, "")))]
    .map((verb) => `${verb} ${objectsOf(work, verb).join(", ")}`).join("; ");
