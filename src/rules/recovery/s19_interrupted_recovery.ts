/**
 * S19: finds a recovery that was interrupted after it had committed to its new cluster, so that it is finished, not repeated.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { formerClusters, type Observation, type Target } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import type { NewClusterSource } from "../../playbook/survey/source.ts";

/** Resumes a committed recovery. The data that is prepared on the node only has to be moved into place. */
export interface Decided extends NewClusterSource {
  readonly kind: "decided";
  readonly memberId: string;
}

/**
 * Finds a recovery that was interrupted after it had committed to its new cluster: a latch says that the node's cluster
 * replaces others, and the prepared data is still beside the data directory. Prepared data disappears only by being
 * moved into place. So if there is none, the recovery was finished, and its data was lost later.
 */
export function interruptedRecovery(
  target: Target,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
): Omit<Decided, "others" | "gone"> | undefined {
  for (const { node, latch, identity } of successors(target, seen)) {
    const ready = surveyed[node.name]?.ready;
    // Some plugins do not report prepared data. For them, a recovery is unfinished while its latch names no second voter.
    const isUnfinished = ready === undefined
      ? latch.voters.every((voter) => voter === node.name)
      : ready === latch.clusterId;
    if (!isUnfinished) continue;
    const memberId = typeof identity === "string" ? "none" : identity.memberId;
    return { kind: "decided", node, memberId, former: latch.former };
  }
  return undefined;
}

/**
 * The nodes that a recovery has chosen to start a new cluster, if no data directory has that cluster's data yet.
 * Prepared data must never overwrite data that is already in place.
 */
function successors(target: Target, seen: Observation) {
  const former = formerClusters(seen.nodes);
  const clustersOnDisk = new Set(
    Object.values(seen.nodes).flatMap(({ data: { identity } }) =>
      typeof identity === "string" ? [] : [identity.clusterId]
    ),
  );
  return target.nodes.flatMap((node) => {
    const facts = seen.nodes[node.name];
    if (facts === undefined || typeof facts.latch === "string" || facts.latch.former === undefined) return [];
    const { clusterId } = facts.latch;
    if (former.has(clusterId) || clustersOnDisk.has(clusterId) || facts.data.state === "unknown") return [];
    return [{ node, latch: { ...facts.latch, former: facts.latch.former }, identity: facts.data.identity }];
  });
}

/**
 * Refuses a restore unless it is proven that no node has the prepared data of an interrupted recovery, which the
 * restore would delete.
 */
export function preparedDataUnknown(
  target: Target,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  gone: readonly string[],
): Refusal | undefined {
  const found = successors(target, seen).find(({ node: { name } }) =>
    surveyed[name]?.ready === "unknown" && !gone.includes(name)
  );
  if (found === undefined) return undefined;
  const { node: { name }, latch } = found;
  return {
    rule: "S24",
    evidence:
      `${name} was chosen to start cluster ${latch.clusterId}, but it is unknown whether the data for that cluster is ready`,
    unblock: advise({ again: true }, "or", { if: "that data is lost for good", addFlags: `--gone ${name}` }),
    reason: { kind: "unreadable", node: name, what: "data" },
    remedies: [{ do: "again", args: [] }, { do: "again", args: ["--gone", name] }],
  };
}
