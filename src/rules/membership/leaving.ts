/**
 * The rules that keep a member in the cluster, although a removal or a replacement is due.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import { type Member, memberOn, neverStarted, voters } from "../../model/facts/observation.ts";
import { allObjections, type Refusal } from "../../model/problems/refusal.ts";
import { recordedEntries } from "../../model/quorum/roster.ts";
import { unlessAccepted } from "../policy/accepted_risks.ts";
import { inMaintenance } from "../hosts/node_fit.ts";
import type { Leaving, RuleInput } from "../rule.ts";
import { removalLimitReached } from "./s09_removal_limit.ts";
import { whyNotYetReplaced } from "./s17_replaced_line.ts";
import { cannotFence, notReplaced, replacementUndecided } from "./s17_unfenced.ts";
import { stopsForGood } from "../hosts/s29_dependents.ts";

/** A learner may leave during maintenance: it has no vote, and it would block every other join (S8). */
export function leavesInMaintenance({ seen }: RuleInput, { member }: Leaving): Refusal | undefined {
  const { node = "", role } = member;
  return role === "voter" ? inMaintenance(node, seen.nodes[node]) : undefined;
}

/** S8: a healthy voter stays while a join needs it as a witness. A member with the mark of a join can confirm no other. */
export function leavesAsWitness({ seen }: RuleInput, { member }: Leaving): Refusal | undefined {
  const isPlanned = member.health === "healthy" && !member.diverged;
  if (!isPlanned || seen.nodes[member.node ?? ""]?.join !== undefined) return undefined;
  const joiner = seen.members.find(({ node = "" }) => {
    const join = seen.nodes[node]?.join;
    // A join that has been stopped waits for an operator, and is then recorded again.
    return join?.witnesses.includes(member.id) === true && !join.servedAlone;
  });
  if (joiner?.node === undefined) return undefined;
  return {
    rule: "S8",
    evidence: `the join of ${joiner.node} is not confirmed yet, and needs ${member.node ?? member.id}, ` +
      "which is to leave",
    unblock: joiner.health === "healthy"
      ? advise({ note: "a run confirms the join once the other problems are fixed" })
      : advise({ findCause: joiner.node }, "and", { fix: "it" }),
    reason: { kind: "joinUnderWay", member: joiner.id },
  };
}

/** S17, S29: refuses unless the member may be stopped, and kept stopped. */
export function cannotBeKeptOut(input: RuleInput, { member, successor }: Leaving): Refusal | undefined {
  const { target, seen } = input;
  const isUndecided = member.node === undefined && target.undecidedMembers?.includes(member.id);
  if (isUndecided) return replacementUndecided(member);

  // A member that waits for its replacement is kept. Any other member may leave unless it cannot be fenced.
  const reasonToKeep = member.node === undefined
    ? target.notReplaced?.[member.id]
    : whyNotYetReplaced(input, member, successor);
  const unfenced = reasonToKeep === undefined
    ? cannotFence(member, target.policy.removeUnfenced, formerName(input, member))
    : notReplaced(member, reasonToKeep);
  const caution = member.health === "healthy" && fewerVotersText(input);
  return allObjections([
    unfenced && { ...unfenced, unblock: advise(unfenced.unblock, caution) },
    stopsForGood(target, seen, member.node),
  ]);
}

/** The name that the latches have for the member's host, unless the config has given it to another one. */
const formerName = ({ seen, target }: RuleInput, { id }: Member): string | undefined =>
  recordedEntries(seen).find(({ member, node }) =>
    member === id && target.nodes.every(({ name }) => name !== node)
  )?.node;

/** S9 limits only the removal of voters that have run. */
export function leavesTooSoon({ seen }: RuleInput, { member, removals }: Leaving): Refusal | undefined {
  if (member.role !== "voter" || neverStarted(member)) return undefined;
  const subject = member.node ?? member.id;
  return unlessAccepted(seen, removalLimitReached(removals, subject), {
    name: "quickRemoval",
    step: "removes",
    of: subject,
  });
}

/**
 * A sentence for advice that ends with fewer healthy voters, or else an empty string. `without` is a node that the
 * advice removes from `members:`.
 */
export function fewerVotersText({ target, seen }: RuleInput, without?: string): AdviceText | undefined {
  const leaving = voters(seen).filter(({ node, health }) =>
    health === "healthy" && !target.desired.some(({ name }) => name === node)
  );
  const joining = target.desired.filter(({ name }) =>
    name !== without && memberOn(seen, name) === undefined && seen.nodes[name]?.reached
  );
  if (seen.state !== "held" || leaving.length <= joining.length) return undefined;
  const { healthy } = seen.quorum;
  const left = healthy - leaving.length + joining.length;
  const count = left === 1 ? "1 healthy voter" : `${left} healthy voters`;
  return advise({
    unless: "a new member joins",
    note: `the cluster is then left with ${count} instead of ${healthy}`,
  });
}
