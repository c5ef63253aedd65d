/**
 * S19: a new cluster never replaces an old cluster that may serve on hosts outside the config, and never takes a member
 * away from that cluster.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { type OldCluster, type OldHost, oldHostText } from "../../model/history/old_cluster.ts";
import type { Refusal } from "../../model/problems/refusal.ts";

export function servesOutside({ clusterId, ownHosts }: OldCluster, answering: readonly OldHost[]): Refusal {
  return {
    rule: "S19",
    evidence: `the old cluster may still serve on ${answering.map(oldHostText).join(", ")}, ` +
      `and the config has its member ${ownHosts.join(", ")}`,
    unblock: advise(
      { to: "replace that cluster", listHost: "all its hosts" },
      { to: "make a copy of it", removeKey: ownHosts.join(", ") },
    ),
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
    unblock: advise(
      { to: "replace that cluster", stop: "it first" },
      { to: "make a copy of it", omitFlags: "--gone" },
    ),
    reason: { kind: "notInConfig", node: answering[0]?.name ?? "", cluster: clusterId },
  };
}
