/**
 * S19: a new cluster never replaces an old cluster that may serve on hosts outside the config, and never takes a member
 * away from that cluster.
 *
 * @module
 */
import { type OldCluster, type OldHost, oldHostText } from "../../model/old_cluster.ts";
import type { Refusal } from "../../model/refusal.ts";

export function servesOutside({ clusterId, ownHosts }: OldCluster, answering: readonly OldHost[]): Refusal {
  return {
    rule: "S19",
    evidence: `the old cluster may still serve on ${answering.map(oldHostText).join(", ")}, ` +
      `and the config has its member ${ownHosts.join(", ")}`,
    unblock: "to replace that cluster, list all its hosts under `nodes:`. " +
      `To make a copy of it, remove ${ownHosts.join(", ")} from the config`,
    reason: { kind: "notInConfig", node: answering[0]?.name ?? "", cluster: clusterId },
  };
}

/**
 * The refusal if hosts that the operator has declared gone still answer. The operator expects to replace the old
 * cluster, which may still be serving there.
 */
export function goneButServes({ clusterId }: OldCluster, answering: readonly OldHost[]): Refusal {
  return {
    rule: "S19",
    evidence: `the old cluster is not gone: it may still serve on ${answering.map(oldHostText).join(", ")}`,
    unblock: "to replace that cluster, stop it first. To make a copy of it, leave out --gone",
    reason: { kind: "notInConfig", node: answering[0]?.name ?? "", cluster: clusterId },
  };
}
