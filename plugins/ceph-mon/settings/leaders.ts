/**
 * Refusals that follow from the monmap's rules for elections. The core refuses a stop or a removal that leaves no healthy
 * monitor that may lead (`mayNotLead` in check/mon_status.ts).
 *
 * @module
 */
import { advise, type Change, type Member, memberText, type Objection, type Observation } from "quorate";
import { detailsOf } from "../details.ts";
import { healthyNodes } from "./effective.ts";

/** Ceph rejects the removal of the tiebreaker of stretch mode, so each run would fail at that step. */
export function isTiebreaker(member: Member, seen: Observation): Objection | undefined {
  if (healthyNodes(seen).every((facts) => detailsOf(facts).tiebreaker !== member.id)) return undefined;
  const name = memberText(member);
  return {
    rule: "S22",
    evidence: `${name} is the tiebreaker of stretch mode (tiebreaker_mon), which Ceph does not remove`,
    unblock: advise(
      "first",
      { add: ["a monitor at the tiebreaker's site", "the cluster by hand"] },
      "and",
      { shell: "ceph mon set_new_tiebreaker NAME" },
      "or",
      member.node !== undefined && { addMember: `${member.node} again` },
    ),
    reason: { kind: "unsupported", what: "tiebreaker", member: member.id, setting: "tiebreaker_mon" },
    preconditions: [{ kind: "changedByHand", what: "tiebreaker", node: member.node }],
  };
}

/**
 * The leader is upgraded last, and an upgraded monitor has no way back. So if the leader could not be restarted, no other
 * monitor is upgraded either.
 */
export function leaderCannotFollow(
  { member, to }: Extract<Change, { readonly case: "upgrade" }>,
  { members }: Observation,
): Objection | undefined {
  const [leader, other] = members.filter(({ mayNotLead }) => mayNotLead === undefined);
  if (leader === undefined || other !== undefined) return undefined;
  if (leader.id === member.id || leader.version === to) return undefined;
  return {
    rule: "S22",
    evidence: `disallowed_leaders lets only ${memberText(leader)} lead, ` +
      `so its restart with Ceph ${to} would end the quorum`,
    unblock: advise({ to: "let a second monitor lead", unset: [member.id, "disallowed_leaders"] }),
    reason: { kind: "unsupported", what: "onlyLeader", member: leader.id, setting: "disallowed_leaders" },
    preconditions: [{ kind: "changedByHand", what: "onlyLeader", node: leader.node }],
  };
}
