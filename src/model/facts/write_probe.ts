/**
 * The result of the write probes of all members (`storageProof`).
 *
 * @module
 */
import type { NodeFacts } from "./node.ts";
import type { Observation } from "./observation.ts";

const probedNodes = ({ nodes, clusterId }: Observation): readonly NodeFacts[] =>
  Object.values(nodes).filter(({ view }) =>
    view?.storageProof === "probe" && view.identity?.clusterId === clusterId
  );

/** Whether a majority has committed the write probe of some member. */
export const hasCommittedProbe = (seen: Observation): boolean =>
  probedNodes(seen).some(({ view }) => view?.durable === "yes");

/** The nodes whose write probe failed. Empty if any probe succeeded, because that proves that a majority commits. */
export const failedWriteProbes = (seen: Observation): readonly NodeFacts[] =>
  hasCommittedProbe(seen) ? [] : probedNodes(seen);
