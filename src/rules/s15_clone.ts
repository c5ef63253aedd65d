/**
 * S15: recognizes the data on a clone of a member's machine. It has the id of a current member, but is not that member's own
 * data. The original serves a linearizable read, so it has every acknowledged write, including any that the clone has voted for.
 *
 * @module
 */
import type { NodeFacts } from "../model/node.ts";
import { type Member, memberById, memberOn, type Observation } from "../model/observation.ts";
import { pointOf } from "../node/mount_proof.ts";

/** The healthy voter of which this node is a stopped clone; undefined unless that is proven. */
export function originalOf(seen: Observation, node: string): Member | undefined {
  const clone = seen.nodes[node];
  if (seen.state !== "held" || seen.divergence !== undefined) return undefined;
  // A clone that runs may be casting a vote on which the quorum depends.
  if (clone?.process !== "no" || memberOn(seen, node) !== undefined) return undefined;
  // Quorate never sets the topics of a broker aside.
  if (clone.sharesProcess) return undefined;

  const { latch, data: { state, identity } } = clone;
  if (state !== "present" || typeof identity !== "object" || identity.clusterId !== seen.clusterId) {
    return undefined;
  }
  // Without the latch, an operator has copied only the data, perhaps to move the member by hand.
  if (typeof latch !== "object" || latch.clusterId !== seen.clusterId) return undefined;
  // An installer may have written the clone's own id beside the data, as ZooKeeper's myid.
  const isOfOtherMember = identity.memberId !== latch.memberId &&
    memberById(seen, identity.memberId) !== undefined;
  if (isOfOtherMember) return undefined;

  const member = memberById(seen, latch.memberId);
  if (member?.role !== "voter" || member.health !== "healthy") return undefined;
  const original = seen.nodes[member.node ?? ""];
  if (original?.view?.identity?.memberId !== member.id) return undefined;
  return hasOwnStorage(clone, original) ? member : undefined;
}

/** Two nodes may be one machine, or may mount the same shared disk. The rename would then hit the original's data. */
function hasOwnStorage({ machine }: NodeFacts, original: NodeFacts): boolean {
  if (machine?.id === undefined || original.machine?.id === undefined) return false;
  return machine.id !== original.machine.id && machine.disks.every(({ mount }) => pointOf(mount) === "/");
}
