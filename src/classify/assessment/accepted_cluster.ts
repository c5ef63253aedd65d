/**
 * Whether Quorate accepts a cluster as the service. Only then does it publish the cluster's addresses, run hooks for it,
 * and back it up into shared targets. The argument is in docs/design/copies.md.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { latchedClusters } from "../../model/quorum/cluster_ids.ts";
import { isAdopted, type Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import { isUnconfirmedCopy } from "../../model/policy/unconfirmed_copy.ts";
import { replacedClusterIsBack } from "../../rules/recovery/s19_replaced_cluster.ts";
import type { RuleInput } from "../../rules/rule.ts";
import { unrelatedCluster } from "../../rules/identity/s01_bootstrap.ts";

type Evidence = Pick<RuleInput, "target" | "seen" | "memory">;

export const NOT_ACCEPTED = "this cluster is replaced, foreign, or an unconfirmed copy";

/** The refusal if the cluster on the nodes is replaced, foreign, or an unconfirmed copy. */
export const notAccepted = (evidence: Evidence): Refusal | undefined =>
  replacedClusterIsBack(evidence.seen, evidence.memory) ?? foreignCluster(evidence) ??
    unconfirmedCopy(evidence);

function foreignCluster({ target, seen }: Evidence): Refusal | undefined {
  if (!isAdopted(seen)) return unrelatedCluster(target, seen)[0];
  // One node with foreign data is a conflict too, but it casts no doubt on a cluster that has its own latches.
  return servesWithoutLatch(seen) ? seen.conflicts[0] : undefined;
}

const servesWithoutLatch = ({ state, nodes, clusterId = "" }: Observation): boolean =>
  state === "held" && !latchedClusters(Object.values(nodes)).includes(clusterId);

function unconfirmedCopy({ target, seen }: Evidence): Refusal | undefined {
  if (!isUnconfirmedCopy(target, seen)) return undefined;
  return {
    rule: "S33",
    evidence: "this cluster is a copy that the config does not confirm",
    unblock: advise({ see: `quorate status ${target.service}` }),
    remedies: [quorate("status", target.service)],
  };
}
