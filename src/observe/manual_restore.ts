/**
 * Recognizes a manual restore that has given the cluster a new id, as an etcd restore usually does. The latches still
 * name the old cluster, so S3 forbids every change until `accept-rollback` replaces them. Pure.
 *
 * @module
 */
import { advise } from "../model/advice/advise.ts";
import { serves } from "../model/quorum/member_lists.ts";
import type { NodeFacts } from "../model/facts/node.ts";
import { formerClusters, type Observation } from "../model/facts/observation.ts";
import { ACCEPT_ROLLBACK } from "../model/history/position.ts";
import { quorumOf } from "../model/quorum/quorum.ts";

type Nodes = Observation["nodes"];

const servedCluster = (facts: NodeFacts | undefined): string | undefined =>
  serves(facts?.view) ? facts?.view?.identity?.clusterId : undefined;

/**
 * Whether this node was restored by hand. A majority of the voters in its latch must serve the new cluster. Otherwise
 * that may be a stray cluster, and the old one could still return.
 */
function isRestored(facts: NodeFacts, nodes: Nodes): boolean {
  const { latch } = facts;
  const cluster = servedCluster(facts);
  if (typeof latch === "string" || cluster === undefined || cluster === latch.clusterId) return false;
  const restored = latch.voters.filter((node) => servedCluster(nodes[node]) === cluster);
  return restored.length >= quorumOf(latch.voters.length, 0).needed && !formerClusters(nodes).has(cluster);
}

export const wasRestoredByHand = (nodes: Nodes): boolean =>
  Object.values(nodes).some((facts) => isRestored(facts, nodes));

/**
 * Adds the command that resolves them to the conflicts. After a manual restore, a manager without a recorded position
 * reports only these conflicts.
 */
export function conflictsWithRestoreAdvice(
  { conflicts, nodes, service }: Observation,
): Observation["conflicts"] {
  if (!wasRestoredByHand(nodes)) return conflicts;
  const advice = advise({
    if: "you have restored the cluster by hand",
    run: `quorate ${ACCEPT_ROLLBACK} ${service}`,
  });
  return conflicts.map((conflict) => {
    const { reason, unblock } = conflict;
    const facts = reason?.kind === "contradicts" ? nodes[reason.node] : undefined;
    if (facts === undefined || !isRestored(facts, nodes)) return conflict;
    return { ...conflict, unblock: advise(advice, "otherwise", unblock) };
  });
}

/** The facts as if the restored members had no latch yet. */
export const withoutReplacedLatches = (nodes: Nodes): Nodes =>
  Object.fromEntries(
    Object.entries(nodes).map((
      [name, facts],
    ) => [name, isRestored(facts, nodes) ? { ...facts, latch: "none" } : facts]),
  );
