/**
 * The result of the write probes of all members (`storageProof`).
 *
 * @module
 */
import type { NodeFacts } from "./node.ts";
import type { Observation } from "./observation.ts";

/** The nodes whose write probe failed. Empty if any probe succeeded, because that proves that a majority commits. */
export function failedWriteProbes({ nodes, clusterId }: Observation): readonly NodeFacts[] {
  const probed = Object.values(nodes).filter(({ view }) =>
    view?.storageProof === "probe" && view.identity?.clusterId === clusterId
  );
  return probed.some(({ view }) => view?.durable === "yes") ? [] : probed;
}
