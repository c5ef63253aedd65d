/**
 * Builds the changes in which a member leaves the cluster, or the refusals that keep it there.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import type { Member } from "../../model/facts/observation.ts";
import { isDead } from "../../rules/quorum/s05_health.ts";
import { dueUnless, type Finding, hostNode, type Input } from "../input.ts";
import { leavingObjection } from "../objections.ts";

/**
 * The finding that removes a member, or refuses to. `why` is given if the config still lists the node, which then joins
 * again. `successor` is a new node that can join only after this member has left.
 */
export function removal(input: Input, member: Member, why?: string, successor?: HostNode): Finding {
  const node = hostNode(input, member.node);
  return dueUnless(leavingObjection(input, member, successor), {
    case: "remove",
    member,
    ...node && { node },
    ...why !== undefined && { why },
    ...input.target.desired.length === 1 && { towardsOne: true },
  });
}

export function replacement(input: Input, member: Member, node: HostNode): Finding {
  const oldNode = hostNode(input, member.node);
  return dueUnless(leavingObjection(input, member, node), {
    case: "replace",
    member,
    node,
    dead: isDead(member),
    ...oldNode && { oldNode },
  });
}
