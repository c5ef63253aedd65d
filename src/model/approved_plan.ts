/**
 * Finds the approved plan that the nodes have recorded.
 *
 * @module
 */
import type { ApprovedPlan } from "./approval_record.ts";
import { type Observation, type Target, voters } from "./observation.ts";

export const PLAN_ID_LENGTH = 12;

/** The newest record on the voters' nodes. A record of another cluster does not count: it came with a copied disk. */
export function recordedPlan(seen: Observation): ApprovedPlan | undefined {
  if (seen.state !== "held") return undefined;
  return voters(seen)
    .flatMap(({ node = "" }) => seen.nodes[node]?.approvedPlan ?? [])
    .filter(({ clusterId }) => clusterId === seen.clusterId)
    .toSorted((one, other) =>
      one.serial - other.serial || Number(one.isFinished) - Number(other.isFinished) ||
      Number(one.id > other.id) - Number(one.id < other.id)
    ).at(-1);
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

/** The entry of `ApprovedPlan.work` that permits new settings on this node. */
export const settingsWork = (node: string): string => `configure ${node}`;

/** The entry of `ApprovedPlan.work` that permits this task of the playbook. */
export const taskWork = (task: string): string => `task ${task}`;
