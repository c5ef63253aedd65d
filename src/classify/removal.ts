/**
 * Builds the changes in which a member leaves the cluster, or the refusals that keep it there.
 *
 * @module
 */
import type { HostNode } from "../model/node.ts";
import { type Member, neverStarted } from "../model/observation.ts";
import { allObjections, type Refusal } from "../model/refusal.ts";
import { unlessAccepted } from "../rules/accepted_risks.ts";
import { inMaintenance } from "../rules/node_fit.ts";
import { isDead } from "../rules/s05_health.ts";
import { removalLimitReached } from "../rules/s09_removal_limit.ts";
import { cannotFence, notReplaced, replacementUndecided } from "../rules/s17_unfenced.ts";
import { stopsForGood } from "../rules/s29_dependents.ts";
import { dueUnless, type Finding, hostNode, type Input } from "./input.ts";
import { fewerVotersText } from "./outdated_config.ts";
import { whyNotYetReplaced } from "./replaced_line.ts";

/**
 * The finding that removes a member, or refuses to. `why` is given if the config still lists the node, which then joins
 * again. `successor` is a new node that can join only after this member has left.
 */
export function removal(input: Input, member: Member, why?: string, successor?: HostNode): Finding {
  const node = hostNode(input, member.node);
  return dueUnless(cannotLeave(input, member, successor), {
    case: "remove",
    member,
    ...node && { node },
    ...why !== undefined && { why },
  });
}

export function replacement(input: Input, member: Member, node: HostNode): Finding {
  const oldNode = hostNode(input, member.node);
  return dueUnless(cannotLeave(input, member, node), {
    case: "replace",
    member,
    node,
    dead: isDead(member),
    ...oldNode && { oldNode },
  });
}

function cannotLeave(input: Input, member: Member, successor?: HostNode): Refusal | undefined {
  const { target, seen, removals } = input;
  const { node = "", role } = member;
  // A learner may leave during maintenance: it has no vote, and it would block every other join (S8).
  const maintenance = role === "voter" ? inMaintenance(node, seen.nodes[node]) : undefined;
  if (maintenance !== undefined) return maintenance;

  const isUndecided = member.node === undefined && target.undecidedMembers?.includes(member.id);
  if (isUndecided) return replacementUndecided(member);

  // A member that waits for its replacement is kept. Any other member may leave unless it cannot be fenced (S17).
  const reasonToKeep = member.node === undefined
    ? target.notReplaced?.[member.id]
    : whyNotYetReplaced({ target, seen }, member, successor);
  const unfenced = reasonToKeep === undefined
    ? cannotFence(member, target.policy.removeUnfenced)
    : notReplaced(member, reasonToKeep);
  const caution = member.health === "healthy" ? fewerVotersText(input) : "";
  const refusal = allObjections([
    unfenced && { ...unfenced, unblock: unfenced.unblock + caution },
    stopsForGood(target, seen, member.node),
  ]);
  if (refusal !== undefined) return refusal;

  // S9 limits only the removal of voters that have run.
  if (role !== "voter" || neverStarted(member)) return undefined;
  const subject = member.node ?? member.id;
  return unlessAccepted(seen, removalLimitReached(removals, subject), {
    name: "quickRemoval",
    step: "removes",
    of: subject,
  });
}
