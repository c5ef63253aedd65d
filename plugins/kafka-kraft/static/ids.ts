/**
 * The member ids of a static quorum. Kafka lists its voters without directory ids, so Quorate takes those from the nodes. A member
 * therefore keeps its id, its latch and its start guard when the quorum becomes dynamic.
 *
 * @module
 */
import type { Identity, NodeFacts, Observation } from "quorate";
import { detailsOf } from "../details.ts";
import { nodeIdIn } from "../options.ts";

/** The UUID zero in base64, which Kafka reports for a voter without a directory id. */
const NO_DIRECTORY_ID = "AAAAAAAAAAAAAAAAAAAAAA";

/** Whether the voters are fixed. Only the leader's answer shows that: the files of a dynamic quorum may still have controller.quorum.voters. */
export const isStatic = ({ nodes }: Observation): boolean =>
  Object.values(nodes).some((facts) => detailsOf(facts).staticQuorum);

/** The id under which a static quorum lists this member. */
export const staticIdOf = (memberId: string): string => `${nodeIdIn(memberId)}:${NO_DIRECTORY_ID}`;

export const isStaticId = (memberId: string): boolean => memberId === staticIdOf(memberId);

/**
 * Adds the directory id to the id of a static voter. It comes from the first of these that any node has: a disk with a log, a
 * latch, or a disk without a log. If that leaves two candidates, the id stays incomplete.
 */
export function completeId({ clusterId, memberId }: Identity, nodes: readonly NodeFacts[]): string {
  if (!isStaticId(memberId)) return memberId;
  const isOfVoter = (identity: Identity | string): identity is Identity =>
    typeof identity === "object" && identity.clusterId === clusterId &&
    staticIdOf(identity.memberId) === memberId;
  const withLog = nodes.filter(({ data }) => data.state === "present" && isOfVoter(data.identity));
  const sources: readonly (readonly (Identity | string)[])[] = [
    repairedLast(withLog).map(({ data }) => data.identity),
    nodes.map(({ latch }) => latch),
    nodes.map(({ data }) => data.identity),
  ];
  for (const identities of sources) {
    const [candidate, ...rivals] = identities.filter(isOfVoter);
    if (candidate !== undefined) return rivals.length === 0 ? candidate.memberId : memberId;
  }
  return memberId;
}

/** If several disks have the same node id, the disk that Quorate has repaired last is the voter. */
function repairedLast(nodes: readonly NodeFacts[]): readonly NodeFacts[] {
  const repairOffset = (facts: NodeFacts): number => detailsOf(facts).voterSince ?? -1;
  const latest = Math.max(...nodes.map(repairOffset));
  return nodes.filter((facts) => repairOffset(facts) === latest);
}
