/**
 * S19: finds the voters of a lost cluster if an operator has changed the members by hand since the last run.
 *
 * @module
 */
import type { NodeFacts, RecordedMember } from "../../model/facts/node.ts";
import type { Member, Observation, Target } from "../../model/facts/observation.ts";
import { votersOf } from "../../model/quorum/voters.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import { type RememberedCluster, survivorsOf } from "../../playbook/survey/survivors.ts";

/**
 * Returns the observation with the member list from the newest disk. Without a quorum the voters normally come from the
 * latches, but an operator may have changed the members since those were written.
 */
export function withStoredMembers(
  target: Target,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  known: RememberedCluster | undefined,
): Observation {
  const [best] = survivorsOf(target, seen, surveyed, known).current;
  if (best === undefined || awaitsFirstStart(seen.nodes[best.node.name], best.clusterId)) return seen;
  const stored = surveyed[best.node.name]?.members;
  if (seen.members.length > 0 || stored === undefined) return seen;
  const members = stored.map((member): Member => ({
    ...member,
    name: member.name === "" ? member.id : member.name,
    node: nodeOfMember(target, seen, member),
    leader: false,
    health: "unknown",
    caughtUp: "no",
    version: undefined,
  }));
  // A member that matches no node may be on an unreachable node. The latches name such nodes, so keep their list unless
  // the stored list is longer.
  const isUnclear = members.some((member) => member.node === undefined) &&
    members.length <= votersOf(seen).length &&
    Object.values(seen.nodes).some((facts) => !facts.reached);
  return isUnclear ? seen : { ...seen, members };
}

/**
 * Whether a recovery has moved the data of its new cluster to this node, and has not lifted the fence yet. A list outside
 * the data directory is then still that of the old cluster.
 */
function awaitsFirstStart(facts: NodeFacts | undefined, clusterId: string): boolean {
  if (facts?.fenced !== "yes" || typeof facts.latch === "string") return false;
  const { latch } = facts;
  return latch.clusterId === clusterId && latch.former !== undefined && latch.voters.join() === facts.node;
}

/** The node that has this member's id, its name or its address. */
export function nodeOfMember(
  target: Target,
  seen: Observation,
  { id, name, peerUrls }: RecordedMember,
): string | undefined {
  const byId = Object.values(seen.nodes).find(({ data, latch }) =>
    [data.identity, latch].some((identity) => typeof identity !== "string" && identity.memberId === id)
  );
  const byName = target.nodes.find((node) => node.name === name);
  const byAddress = target.nodes.find(({ address }) => peerUrls.some((url) => isAt(url, address)));
  return byId?.node ?? byName?.name ?? byAddress?.name;
}

/** Whether a peer URL contains this host. It accepts the URL formats of all services. */
const isAt = (url: string, address: string): boolean =>
  url.includes(`[${address}]`) || url.split(/[/:]/).includes(address);
