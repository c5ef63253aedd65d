/**
 * S15: recognizes the data on a clone of a member's machine. It has the id of a current member, but is not that member's own
 * data. The original serves a linearizable read, so it has every acknowledged write, including any that the clone has voted for.
 *
 * @module
 */
import type { NodeFacts } from "../../model/facts/node.ts";
import { type Member, memberById, memberOn, type Observation } from "../../model/facts/observation.ts";
import { pointOf } from "../../node/mount_proof.ts";

/** The healthy voter of which this node is a stopped clone; undefined unless that is proven. */
export function originalOf(seen: Observation, node: string): Member | undefined {
  const clone = seen.nodes[node];
  if (seen.state !== "held" || seen.divergence !== undefined) return undefined;
  // A running clone may be casting a vote on which the quorum depends.
  if (clone?.process !== "no" || memberOn(seen, node) !== undefined) return undefined;
  // The process has another role, such as a Kafka broker, and Quorate never sets a broker's topics aside.
  if (clone.sharesProcess) return undefined;

  const { latch, data: { state, identity } } = clone;
  if (state !== "present" || typeof identity !== "object" || identity.clusterId !== seen.clusterId) {
    return undefined;
  }
  // If the latch was not cloned too, an operator has copied only the data, perhaps to move the member by hand.
  if (typeof latch !== "object" || latch.clusterId !== seen.clusterId) return undefined;
  // The data's member id may differ from the latch, because an installer may have written the clone's own id, as in
  // ZooKeeper's myid. It must not be the id of another member.
  const isOfOtherMember = identity.memberId !== latch.memberId &&
    memberById(seen, identity.memberId) !== undefined;
  if (isOfOtherMember) return undefined;

  const member = memberById(seen, latch.memberId);
  if (member?.role !== "voter" || member.health !== "healthy") return undefined;
  const original = seen.nodes[member.node ?? ""];
  if (original?.view?.identity?.memberId !== member.id) return undefined;
  return hasOwnStorage(clone, original) ? member : undefined;
}

/**
 * Whether the clone's storage is separate from the original's. If the two nodes are one machine, or mount the same
 * shared disk, the rename would affect the original's data.
 */
function hasOwnStorage({ machine }: NodeFacts, original: NodeFacts): boolean {
  if (machine?.id === undefined || original.machine?.id === undefined) return false;
  return machine.id !== original.machine.id && machine.disks.every(({ mount }) => pointOf(mount) === "/");
}
