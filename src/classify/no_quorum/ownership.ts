/**
 * S1: decides whether a cluster without a quorum is this service. It could also be a stray disk, or another service's cluster.
 *
 * @module
 */
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import type { Observation, Target } from "../../model/facts/observation.ts";
import { quorumOf } from "../../model/quorum/quorum.ts";
import { unrelatedCluster } from "../../rules/identity/s01_bootstrap.ts";
import { isFrozen } from "../../rules/quorum/s24_unknown_quorum.ts";
import { type Electorate, hasNoData, mayHaveJustJoined } from "./electorates.ts";
import { type Input, isDesired } from "../input.ts";

/** Whether a cluster that has a quorum is this service. */
export const servesThisService = (target: Target, seen: Observation): boolean =>
  seen.conflicts.length === 0 && unrelatedCluster(target, seen).length === 0;

export function isThisService(input: Input, electorate: Electorate): boolean {
  const { target } = input;
  const desiredVoters = electorate.nodes.filter(({ name }) => isDesired(input, name));
  const desiredFacts = factsOf(input, desiredVoters);
  // An operator has started this cluster with `recover` or `restore` (S19).
  if (desiredFacts.some(({ latch }) => typeof latch === "object" && latch.former !== undefined)) return true;

  // The config says that the cluster exists, so any trace of it counts. A frozen member may not identify its data until
  // it is restarted.
  const traced = desiredFacts.filter(hasTrace).map(({ node }) => node);
  if (target.policy.existing && (traced.length > 0 || desiredFacts.some(isFrozen))) return true;

  // A majority of the desired members has traces of the cluster, or is named by its latches.
  const named = desiredVoters.filter(({ name }) => traced.includes(name) || isLatchedVoter(input, name));
  if (traced.length > 0 && named.length >= quorumOf(target.desired.length, 0).needed) return true;

  return hasIntactMajority(input, electorate);
}

/**
 * Whether a majority of the voters, and at least one desired node, have their data. This covers a cluster that was
 * stopped while it grew, or whose config has changed since.
 */
function hasIntactMajority(input: Input, { nodes, size }: Electorate): boolean {
  const all = factsOf(input, input.target.nodes);
  if (!all.some(hasLatch)) return false;
  const voters = all.filter((facts) =>
    nodes.some(({ name }) => name === facts.node) || mayHaveJustJoined(facts)
  );
  return voters.filter(hasIdentifiedData).length >= quorumOf(size, 0).needed &&
    factsOf(input, input.target.desired).some(hasIdentifiedData);
}

/** Whether a node still has the latch and the data of the cluster that this manager has seen formed. */
export const isRemembered = ({ seen, memory }: Input): boolean =>
  Object.values(seen.nodes).some((facts) =>
    typeof facts.latch === "object" && facts.latch.clusterId === memory.clusterId && !hasNoData(facts)
  );

export const hasLatch = (facts: NodeFacts | undefined): boolean => typeof facts?.latch === "object";

const hasTrace = (facts: NodeFacts): boolean =>
  hasLatch(facts) || facts.data.state === "present" || facts.data.state === "damaged";

function hasIdentifiedData({ data, view }: NodeFacts): boolean {
  if (typeof data.identity === "object") return true;
  // A running service reports its identity even if its disk cannot be read.
  return data.state === "unknown" && view?.identity !== undefined && view.pristine !== "yes";
}

const isLatchedVoter = ({ seen }: Input, node: string): boolean =>
  Object.values(seen.nodes).some(({ latch }) => typeof latch === "object" && latch.voters.includes(node));

const factsOf = ({ seen }: Input, nodes: readonly HostNode[]): readonly NodeFacts[] =>
  nodes.flatMap(({ name }) => seen.nodes[name] ?? []);
