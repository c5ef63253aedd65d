/**
 * Whether a host that the config no longer has still belongs to the cluster (S33).
 *
 * @module
 */
import { clusterIdsOn } from "./cluster_ids.ts";
import { hasTrustedList } from "./member_lists.ts";
import type { FormerHost, HostNode, Latch, NodeFacts } from "../facts/node.ts";
import { memberById, type Observation, originalClusters } from "../facts/observation.ts";

/**
 * Why the latches on the cluster's nodes do not permit a change of this former host, as a clause. The manager's own
 * record is not enough, because it may have been copied from another manager.
 */
export function whyNotPermitted(
  nodes: readonly HostNode[],
  seen: Observation,
  { clusterId, memberId, machine, isGivenUp }: FormerHost,
): string | undefined {
  const latches = nodes.filter(({ former }) => former === undefined).flatMap(({ name }): readonly Latch[] => {
    const latch = seen.nodes[name]?.latch;
    return typeof latch === "object" ? [latch] : [];
  });
  if (latches.some(({ former }) => former?.includes(clusterId))) {
    if (originalClusters(seen.nodes).includes(clusterId)) return "this cluster is only a copy of its cluster";
    return isGivenUp ? undefined : "no operator has given it up";
  }
  const isInRoster = latches.some((latch) =>
    latch.clusterId === clusterId &&
    latch.roster?.some((entry) => entry.member === memberId && entry.machine === machine)
  );
  return isInRoster ? undefined : "the members have no record of it";
}

/**
 * Why this former host seems to be in use for something other than its recorded member, as a clause. Undefined if
 * nothing shows that.
 */
export function whyInOtherUse(seen: Observation, former: FormerHost, facts: NodeFacts): string | undefined {
  if (!facts.reached) return undefined;
  const other = clusterIdsOn(facts).find((id) => id !== former.clusterId);
  if (other !== undefined) return `it has a member of another cluster, ${other}`;
  if (facts.foreignUnit !== undefined || facts.data.isElsewhere) return "its unit now runs with other data";
  // The members of a cluster that a recovery has replaced may have a quorum again. That is no objection: it is the
  // reason to fence them.
  if (former.isGivenUp || seen.state !== "held" || facts.view === undefined) return undefined;
  const isListed = memberById(seen, former.memberId) !== undefined;
  return hasTrustedList(facts.view) && !isListed ? "it serves in another quorum" : undefined;
}
