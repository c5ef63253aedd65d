/**
 * S19: a cluster that `recover` has replaced must not come back. The latches of the new cluster name the old one. If the
 * new cluster's hosts are unreachable and the old ones are back, only a manager that saw the new cluster knows of it.
 * That manager refuses every change until an operator decides which cluster has the data.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { formerClusters, type Memory, type Observation } from "../../model/facts/observation.ts";
import { type UnlistedCluster, whereaboutsOf } from "../../model/history/old_cluster.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import { clusterIdsOn } from "../../model/quorum/cluster_ids.ts";
import { stoppedOn } from "./s19_split_brain.ts";

/** Refuses if this manager knows that the visible cluster was replaced, and no host of the new cluster can be reached. */
export function replacedClusterIsBack(
  seen: Observation,
  { clusterId, former = [] }: Memory,
  unlisted?: UnlistedCluster,
): Refusal | undefined {
  if (former.length === 0) return undefined;
  // If a latch names a cluster as replaced, its successor is visible, and `retire` fences the old members.
  const inLatches = formerClusters(seen.nodes);
  const isBack = (id: string | undefined): boolean =>
    id !== undefined && former.includes(id) && !inLatches.has(id);
  // While a cluster serves, only its own id matters.
  const hosts = seen.state === "held" ? [] : Object.values(seen.nodes);
  const cluster = [seen.clusterId, ...hosts.flatMap(clusterIdsOn)].find(isBack);
  if (cluster === undefined) return undefined;

  const nodes = hosts.filter((facts) => clusterIdsOn(facts).some(isBack)).map(({ node }) => node);
  const where = nodes.length === 0 ? "" : ` on ${nodes.join(", ")}`;
  const refusal = {
    rule: "S19",
    evidence: `cluster ${cluster} is back${where}; cluster ${clusterId} has replaced it, ` +
      `and ${unlisted === undefined ? "no host of the new cluster can be seen" : whereaboutsOf(unlisted)}`,
    unblock: advise(
      { bringBack: `the hosts of cluster ${clusterId}` },
      "and",
      { stop: "the old cluster" },
      ".",
      { note: "the old cluster lacks all writes since the recovery" },
      { if: "the hosts of the new cluster are gone for good", stop: "the old cluster" },
      "and",
      { see: `quorate recover ${seen.service} --dry-run` },
    ),
    reason: { kind: "givenUpIsBack", cluster, own: clusterId, nodes },
  } as const;
  if (seen.state !== "held") return { ...refusal, remedies: [quorate("recover", seen.service, "--dry-run")] };
  // The operator has to stop the old cluster first, because `recover` refuses while it serves.
  return { ...refusal, preconditions: stoppedOn(seen.members.flatMap(({ node }) => node ?? [])) };
}
