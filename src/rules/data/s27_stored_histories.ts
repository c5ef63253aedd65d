/**
 * S27 without a quorum: members whose disks hold different histories are not started together. They would elect a leader and keep
 * different data, or discard one history. Only a contradiction counts, so a disk that gives no evidence never prevents a start.
 *
 * So a ZooKeeper server that has run standalone is missed if it is unreachable or behind its peers, or if its log is no
 * longer a sparse file, as after a copy. The data is then compared only once the servers serve.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { divergenceOf } from "../../model/history/divergence.ts";
import { formerClusters, type Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import { systemctl } from "../../model/advice/unit_command.ts";

/** Refuses if two of these nodes have stored different writes at the same point of one cluster's history. */
export function divergedOnDisk(seen: Observation, nodes: readonly string[]): Refusal | undefined {
  const former = formerClusters(seen.nodes);
  const disks = nodes.flatMap((node) => seen.nodes[node] ?? []).filter((disk) => disk.storedFingerprints);
  const clusters = Map.groupBy(
    disks,
    ({ data: { identity } }) => typeof identity === "string" ? undefined : identity.clusterId,
  );
  for (const [cluster, clusterDisks] of clusters) {
    if (cluster === undefined || former.has(cluster)) continue;
    const divergence = divergenceOf(
      clusterDisks.map((disk) => ({ id: disk.node, role: "voter" as const })),
      Object.fromEntries(clusterDisks.map((disk) => [disk.node, disk.storedFingerprints ?? []])),
    );
    if (divergence === undefined) continue;
    const values = divergence.groups.map((group) => `${group.members.join(", ")}: ${group.is}`).join("; ");
    const disable = systemctl("disable --now", ...clusterDisks.map((disk) => disk.unit));
    return {
      rule: "S27",
      evidence:
        `the cluster has no quorum, and its disks hold different histories (at ${divergence.at}, ${values})`,
      unblock: advise(
        { doNot: ["start", "the members"] },
        ":",
        { note: "they would serve different data, or discard writes" },
        { stop: "all members", with: disable },
        "and",
        { findOut: "which has the right data" },
        "then",
        { run: `quorate recover ${seen.service} --from NODE` },
        ".",
        { note: "that loses the writes that only the other members have" },
      ),
      reason: {
        kind: "diverged",
        groups: divergence.groups.map((group) => group.members.toSorted()).sort(),
        minority: [],
      },
      preconditions: [{ kind: "changedByHand", what: "chooseData" }],
      remedies: [quorate("recover", seen.service, "--from", "NODE", "--dry-run")],
    };
  }
  return undefined;
}
