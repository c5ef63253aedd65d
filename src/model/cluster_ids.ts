/**
 * The cluster ids that nodes show.
 *
 * @module
 */
import type { NodeFacts } from "./node.ts";

/** The cluster ids in the latches of these nodes, one for each latch. */
export const latchedClusters = (nodes: readonly NodeFacts[]): readonly string[] =>
  nodes.flatMap(({ latch }) => typeof latch === "object" ? [latch.clusterId] : []);

/** The cluster ids of a node's running service, its data and its latch, as far as they are known. */
export const clusterIdsOn = ({ view, data, latch }: NodeFacts): readonly string[] =>
  [view?.identity, data.identity, latch].flatMap((identity) =>
    typeof identity === "object" ? identity.clusterId : []
  );

/**
 * Which of these clusters is this service, if none serves: the one with the most latched data, then with the most data, then the
 * first. The advice calls the data of the other one disposable.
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
