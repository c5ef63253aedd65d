/**
 * Whether a host that the config no longer has still belongs to the cluster (S33).
 *
 * @module
 */
import { clusterIdsOn } from "./cluster_ids.ts";
import { hasTrustedList } from "./member_lists.ts";
import type { FormerHost, HostNode, Latch, NodeFacts } from "./node.ts";
import { memberById, type Observation, originalClusters } from "./observation.ts";

/** Why the cluster's own records do not permit a change of this host, as a clause. A manager's record may be a copy. */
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

/** Why what runs on this host is not, or not only, the recorded member, as a clause. */
export function whyInOtherUse(seen: Observation, former: FormerHost, facts: NodeFacts): string | undefined {
  if (!facts.reached) return undefined;
  const other = clusterIdsOn(facts).find((id) => id !== former.clusterId);
  if (other !== undefined) return `it has a member of another cluster, ${other}`;
  if (facts.foreignUnit !== undefined || facts.data.isElsewhere) return "its unit now runs with other data";
  // The members of a cluster that was given up may have a quorum again. That is why they are fenced.
  if (former.isGivenUp || seen.state !== "held" || facts.view === undefined) return undefined;
  const isListed = memberById(seen, former.memberId) !== undefined;
  return hasTrustedList(facts.view) && !isListed ? "it serves in another quorum" : undefined;
}
