/**
 * S17: the conditions for replacing a member whose line in the config has a new host. They may change during a run.
 * `src/classify/membership/replaced_line.ts` decides whether the edit is a replacement at all.
 *
 * @module
 */
import { nextName } from "../../model/quorum/member_name.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import { type Member, memberOn, type Observation } from "../../model/facts/observation.ts";
import type { RuleInput } from "../rule.ts";
import { isDead } from "../quorum/s05_health.ts";

/**
 * Why the member stays for now, as a sentence without a full stop. `successor` is the node that joins in the same
 * change.
 */
export function whyNotYetReplaced(
  { target, seen }: Pick<RuleInput, "target" | "seen">,
  member: Member,
  successor: HostNode | undefined,
): string | undefined {
  const formerName = target.nodes.find(({ name }) => name === member.node)?.formerName;
  if (formerName === undefined) return undefined;
  const absent = target.desired.find(({ name }) => memberOn(seen, name)?.role !== "voter");
  if (successor === undefined && absent !== undefined) {
    return `It stays a member until ${absent.name} can join`;
  }
  return formerName === member.node ? undefined : whyNameIsTaken(seen, member, formerName);
}

/** Why the member stays, although the config has given its name to another machine. */
export function whyNameIsTaken(seen: Observation, member: Member, name: string): string | undefined {
  if (isDead(member) || isCloneOf(seen, member, seen.nodes[name])) return undefined;
  return `The new address of ${name} may be a mistake, so Quorate replaces the old machine only when that is down`;
}

/**
 * Whether the node is a clone of this member's machine, which rules out a mistyped address. Once its data is set aside,
 * that data still proves it until the node joins.
 */
function isCloneOf({ clusterId }: Observation, member: Member, facts: NodeFacts | undefined): boolean {
  if (facts === undefined || facts.node === member.node) return false;
  // Quorate has renamed the node to succeed this member, and no longer reads the directories of its former name.
  if (facts.newName === nextName(member.id)) return true;
  // The name of a directory that was set aside has only the letters and digits of the id.
  const ids = [member.id, member.id.replaceAll(/[^0-9A-Za-z]/g, "")];
  return [facts.data.identity, facts.latch, ...facts.aside].some((owner) =>
    typeof owner === "object" && owner.clusterId === clusterId && ids.includes(owner.memberId)
  );
}
