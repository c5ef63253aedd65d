/**
 * Collects the cluster ids from the nodes' processes, data and latches.
 *
 * @module
 */
import type { NodeFacts } from "../facts/node.ts";

/** The cluster ids in the latches of these nodes, one for each latch. */
export const latchedClusters = (nodes: readonly NodeFacts[]): readonly string[] =>
  nodes.flatMap(({ latch }) => typeof latch === "object" ? [latch.clusterId] : []);

/** The cluster ids of a node's running service, its data and its latch, as far as they are known. */
export const clusterIdsOn = ({ view, data, latch }: NodeFacts): readonly string[] =>
  [view?.identity, data.identity, latch].flatMap((identity) =>
    typeof identity === "object" ? identity.clusterId : []
  );

/**
 * Guesses which of several clusters is the real one, when none of them serves. It prefers the cluster with the most
 * nodes that have both its data and its latch, then the most nodes with its data, then the first in the list. The
 * advice treats the data of the other clusters as disposable.
 */
export function likeliestCluster(
  nodes: readonly NodeFacts[],
  clusters: readonly string[],
): string | undefined {
  const holders = (id: string): readonly NodeFacts[] =>
    nodes.filter(({ data: { state, identity } }) =>
      state === "present" && typeof identity === "object" && identity.clusterId === id
    );
  const latched = (id: string): number => latchedClusters(holders(id)).filter((other) => other === id).length;
  return clusters.toSorted((first, second) =>
    latched(second) - latched(first) || holders(second).length - holders(first).length
  )[0];
}
