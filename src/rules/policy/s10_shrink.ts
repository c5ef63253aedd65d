/**
 * S10: a config that has lost lines of `members:` is still valid. So no voter is removed for a list of fewer than three
 * members, unless an operator has permitted that. A voter that is down may only be rebooting. This needs no stored record, so it also holds in CI. The
 * permission names a size or a list, so it does not cover a further lost line.
 *
 * A replacement adds a voter first, and then looks like a shrink. The latch of the leaving member shows the difference:
 * no join updates it, so it has the size from before the edit. If the joiner of an unfinished replacement is replaced
 * too, its latch counts its predecessor. The size that the manager remembers then decides, but only if that latch lacks
 * a listed member. A latch may also be from a time at which the cluster lacked a voter. Only the remembered size shows that.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { approvedBy } from "../../model/policy/allowed_work.ts";
import type { Change } from "../../model/runs/change.ts";
import {
  type Member,
  memberText,
  neverStarted,
  type Observation,
  voters,
} from "../../model/facts/observation.ts";
import { MIN_MEMBERS } from "../../model/quorum/quorum.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { isApproved, isInApprovedPlan } from "./approved_work.ts";
import type { RuleInput } from "../rule.ts";

export function shrinksBelowMinimum(input: RuleInput, change: Change): Refusal | undefined {
  const { target, seen, memory, request } = input;
  const listed = target.desired.length;
  if (change.case !== "remove" || listed >= (target.policy.minMembers ?? MIN_MEMBERS)) return undefined;
  if (isInApprovedPlan(input, change)) return undefined;
  // An operator who asks for a `failback` has not decided on the size of the cluster.
  if (isApproved(input, change) && !approvedBy(request).includes("remove")) return undefined;
  const unlisted = voters(seen).filter(({ node }) => !target.desired.some(({ name }) => name === node));
  if (change.member.role !== "voter" || neverStarted(change.member)) return undefined;
  if (!unlisted.some(({ id }) => id === change.member.id)) return undefined;

  // A latch may be from a moment at which the cluster lacked a voter. That voter's return is no replacement.
  const formerSize = Math.max(
    ...unlisted.map((member) => sizeWhenListed(seen, member)),
    memory.usualVoters ?? 0,
    memory.rejoining?.voters ?? 0,
  );
  // A replacement adds the new voter first. Its removal only returns the cluster to its former size.
  if (listed >= formerSize || voters(seen).length > formerSize) return undefined;
  if (endsChainOfReplacements(input, change.member)) return undefined;

  const names = unlisted.map(memberText).join(", ");
  const approval = ["apply", target.service, "--allow", "remove"];
  return {
    rule: "S10",
    evidence:
      `\`members:\` lists only ${listed} of ${voters(seen).length} voters, so the config may be truncated. ` +
      `Without ${names}, ${target.service} would tolerate no failure`,
    unblock: advise(
      { if: "lines are missing", addMember: names },
      { to: "shrink the cluster", run: approval },
      "or",
      { set: `\`policy.minMembers: ${listed}\`` },
    ),
    reason: { kind: "tooFewMembers", listed },
    // The approval is no remedy, because a screen would offer it for a damaged file too.
    preconditions: [{ kind: "configured", key: "members" }],
  };
}

/** The number of voters before the config dropped this member. A join does not update the latch of such a member. */
const sizeWhenListed = (seen: Observation, member: Member): number =>
  latchedVoters(seen, member).length || voters(seen).length;

function latchedVoters(seen: Observation, { node = "" }: Member): readonly string[] {
  const latch = seen.nodes[node]?.latch;
  return typeof latch === "object" && latch.clusterId === seen.clusterId ? latch.voters : [];
}

/**
 * Whether the member has joined in a replacement that was never finished, and has now been replaced itself. Its latch counts
 * its predecessor too, so only the manager knows the former size.
 */
function endsChainOfReplacements({ target: { desired }, seen, memory }: RuleInput, member: Member): boolean {
  const hasSuccessor = desired.some(({ name }) => !latchedVoters(seen, member).includes(name));
  return hasSuccessor && memory.usualVoters === desired.length && voters(seen).length === desired.length + 1;
}

export const isAboutShrinking = ({ reason }: Refusal): boolean => reason?.kind === "tooFewMembers";
