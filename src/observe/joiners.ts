/**
 * Discards what a joiner reports if it has started a cluster of its own (S3). `src/rules/identity/s03_joiner.ts` has the proof.
 *
 * @module
 */
import type { NodeFacts } from "../model/facts/node.ts";
import type { Observation } from "../model/facts/observation.ts";
import { hasOwnCluster } from "../rules/identity/s03_joiner.ts";

/** `startedEmpty`: the nodes that this run has found empty, and whose join it has begun. */
export function withOwnClusters(
  facts: Observation["nodes"],
  startedEmpty: readonly string[],
): Observation["nodes"] {
  if (Object.values(facts).every(({ join }) => join === undefined)) return facts;
  const nodes = Object.values(facts).map(withoutVoidRecord);
  return Object.fromEntries(
    nodes.map((
      one,
    ) => [one.node, hasOwnCluster(one, nodes, startedEmpty.includes(one.node)) ? asImpostor(one) : one]),
  );
}

/** The record of a join may remain on a node that has since become the first member of another cluster. */
function withoutVoidRecord(facts: NodeFacts): NodeFacts {
  const { join, ...others } = facts;
  // Beside a latch, an intent is left over from the bootstrap of that latch's cluster.
  const isOfOtherCluster = typeof facts.latch === "object"
    ? facts.latch.clusterId !== join?.clusterId
    : typeof facts.intent === "object";
  return isOfOtherCluster ? others : facts;
}

/** The node then counts like one that has lost its data. Its ids and positions may equal those of the real member. */
export function asImpostor(facts: NodeFacts): NodeFacts {
  const {
    storedMembers: _list,
    storedPositions: _positions,
    storedFingerprints: _hashes,
    logEnd: _end,
    unshared: _unshared,
    ...others
  } = facts;
  return {
    ...others,
    impostor: "joiner",
    view: undefined,
    data: { state: "blank", identity: "none", place: facts.data.place },
  };
}
