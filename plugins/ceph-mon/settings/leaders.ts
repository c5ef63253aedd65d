/**
 * Refusals that follow from the monmap's rules for elections. The core refuses a stop or a removal that leaves no healthy
 * monitor that may lead (`mayNotLead` in check/mon_status.ts).
 *
 * @module
 */
import { advise, type Change, type Member, memberText, type Objection, type Observation } from "quorate";
import { detailsOf } from "../details.ts";
import { healthyNodes } from "./effective.ts";
import { entryOf } from "./monmap_entry.ts";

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
 * After a site of a stretched cluster has failed, its monitors may not lead until the OSDs have recovered, and Ceph does not
 * report that (`stretch_marked_down_mons`). So each site keeps a healthy monitor that may lead.
 */
export function isLastOfSite(member: Member, seen: Observation): Objection | undefined {
  const tiebreaker = healthyNodes(seen).map((facts) => detailsOf(facts).tiebreaker).find(Boolean);
  const mayLead = ({ health, mayNotLead }: Member): boolean => health === "healthy" && !mayNotLead;
  if (tiebreaker === undefined || !mayLead(member)) return undefined;
  const bucketsOf = (id: string): readonly string[] => entryOf(id, seen)?.location?.split(" ") ?? [];
  // The tiebreaker is at a third site, so a bucket that it shares, such as the root, is no site.
  const site = bucketsOf(member.id).filter((bucket) => !bucketsOf(tiebreaker).includes(bucket));
  const isAtSite = ({ id }: Member): boolean => bucketsOf(id).some((bucket) => site.includes(bucket));
  const others = seen.members.filter((other) => other.id !== member.id && mayLead(other));
  if (site.length === 0 || others.some(isAtSite)) return undefined;
  return {
    rule: "S22",
    evidence: `${memberText(member)} is the last healthy monitor at ${site.join(" ")} that may lead. ` +
      "In stretch mode, Ceph may keep the other site from leading, so this removal could end the quorum",
    unblock: advise(
      "first",
      { add: ["a monitor at that site", "the cluster by hand"] },
      "or",
      member.node !== undefined && { addMember: `${member.node} again` },
    ),
    reason: { kind: "unsupported", what: "onlyLeader", member: member.id, setting: "stretch_mode" },
    preconditions: [{ kind: "changedByHand", what: "onlyLeader", node: member.node }],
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
