/**
 * Ranks the sides of a split by their evidence, so that the order of the nodes decides nothing (S3).
 *
 * @module
 */
import type { ServiceView } from "../model/facts/node.ts";
import type { Observation } from "../model/facts/observation.ts";
import { quorumNodes } from "../rules/identity/s03_leaders.ts";

export type NodeView = readonly [node: string, view: ServiceView];

/** Compares two of the `serving` views: the one that is more likely the cluster comes first. 0 means that nothing tells. */
export function sideOrder(
  serving: readonly NodeView[],
  facts: Observation["nodes"],
): (one: NodeView, other: NodeView) => number {
  const latches = Object.values(facts).map(({ latch }) => latch).filter((latch) => typeof latch === "object");

  /** The counts that speak for the side of this view, the strongest evidence first. */
  function evidenceOf([, view]: NodeView): readonly number[] {
    const clusterId = view.identity?.clusterId;
    const side = new Set(
      serving.filter(([, other]) =>
        other.identity?.clusterId === clusterId && other.leaderId === view.leaderId
      )
        .flatMap(([node, other]) => [node, ...quorumNodes(other, facts)]),
    );
    const ownLatches = latches.filter((latch) => latch.clusterId === clusterId);
    const withMajority = ownLatches.filter(({ voters }) =>
      2 * voters.filter((voter) => side.has(voter)).length > voters.length
    );
    // A member that has started alone on an empty disk may have the same cluster id.
    return [ownLatches.length, Number(view.alwaysAlone !== true), withMajority.length, side.size];
  }

  const evidence = new Map(serving.map((one) => [one, evidenceOf(one)]));
  return (one, other) => {
    const counts = evidence.get(one) ?? [];
    const differences = (evidence.get(other) ?? []).map((count, at) => count - (counts[at] ?? 0));
    return differences.find((difference) => difference !== 0) ?? 0;
  };
}
