/**
 * S19: finds a member's node whose data cannot vote. For example, the disk was formatted again, and the member list
 * still has the id of the former disk.
 *
 * @module
 */
import type { NodeFacts, RecordedMember } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { isAhead } from "../../playbook/survey/survivors.ts";

/**
 * Why the data on this node has no vote in a cluster of `size` voters that has lost its quorum.
 *
 * The disks with the most advanced logs have the newest member lists. The node has no vote only if none of those lists has its
 * member id. A list with fewer than `size` voters proves nothing: it was not read, or its quorum may not need this node.
 */
export function notAVoter({ nodes }: Observation, node: string, size: number): string | undefined {
  const { identity, state } = nodes[node]?.data ?? {};
  if (state !== "present" || typeof identity !== "object") return undefined;
  const holders = Object.values(nodes).filter(({ data }) =>
    data.state === "present" && typeof data.identity === "object" &&
    data.identity.clusterId === identity.clusterId
  );
  const newest = holders.filter(({ logEnd }) =>
    !holders.some((other) => logEnd && other.logEnd && isAhead(other.logEnd, logEnd))
  );
  const lists = newest.map(votersOn);
  if (lists.some((list) => list.length < size || list.some(({ id }) => id === identity.memberId))) {
    return undefined;
  }
  const voters = [...new Set(lists.flat().map(({ id }) => id))].join(", ");
  return `${node} cannot vote: its data is that of ${identity.memberId}, but the voters in the ` +
    `member list on ${newest.map((facts) => facts.node).join(", ")} are ${voters}`;
}

/** The voters in the node's member list. Learners count too, because a stored list may not show their promotion yet. */
const votersOn = ({ storedMembers, view }: NodeFacts): readonly RecordedMember[] =>
  (view?.members ?? storedMembers ?? []).filter(({ role }) => role !== "observer");
