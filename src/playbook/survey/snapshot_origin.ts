/**
 * Compares the members that a snapshot lists with the nodes of a service.
 *
 * @module
 */
import type { HostNode, RecordedMember } from "../../model/facts/node.ts";
import type { Target } from "../../model/facts/observation.ts";
import type { SnapshotSight } from "../contract/snapshot.ts";

/** Why a snapshot is not of this service, if the snapshot lists the members of its cluster. */
export function whySnapshotIsForeign(
  { members }: SnapshotSight,
  { service, nodes }: Target,
  claims: (member: RecordedMember, node: HostNode) => boolean,
): string | undefined {
  if (members === undefined || members.some((member) => nodes.some((node) => claims(member, node)))) {
    return undefined;
  }
  const urls = members.flatMap((member) => member.peerUrls).join(", ") || "no members";
  return `it is from a cluster of ${urls}, and none of these members is a node of ${service}`;
}
