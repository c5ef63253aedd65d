/**
 * S17: a removed member must not come back. Its node is fenced and its data set aside; a member whose node is in no
 * config cannot be fenced, so removing it is refused unless `policy.removeUnfenced: true`. A node that is in `nodes:`
 * but cannot be reached right now is fenced by `retire` as soon as it can.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { endpointIn } from "../../model/network/endpoint.ts";
import type { Member } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";

/** `name` is the name to suggest for the member's host. */
export function cannotFence(member: Member, removeUnfenced: boolean, name = "old"): Refusal | undefined {
  if (member.node !== undefined || removeUnfenced) return undefined;
  const host = endpointIn(member.peerUrls[0] ?? "")?.host ?? "ADDRESS";
  return {
    rule: "S17",
    evidence: `member ${member.id} (${member.name || "never started"}, ` +
      `${member.peerUrls.join(", ")}) is not on any node in the config, so Quorate cannot ` +
      "stop it from coming back",
    unblock: advise(
      { listNonMember: `its host, such as \`${name}: { host: ${host} }\`,` },
      "or",
      { set: "policy.removeUnfenced: true" },
    ),
    reason: { kind: "cannotFence", member: member.id },
    remedies: [{ do: "set", key: "policy.removeUnfenced", value: true }],
  };
}

/**
 * Refuses to remove a member whose host was deleted from the config, if that edit does not count as a replacement.
 * `why` is a sentence from `src/classify/membership/replaced_line.ts`.
 */
export const notReplaced = (member: Member, why: string): Refusal => ({
  rule: "S17",
  evidence: `the config no longer has the host of member ${member.id} (${member.name}, ` +
    `${member.peerUrls.join(", ")}). ${why}`,
  unblock: advise(
    { if: "the config is wrong", correct: "it" },
    { to: "remove that member anyway", listNonMember: "its host", with: "a name of its own" },
  ),
  reason: { kind: "cannotFence", member: member.id },
  preconditions: [{ kind: "configured", key: "nodes" }],
});

/**
 * Postpones the removal of a member whose host was deleted from the config. Only a run that begins with a quorum can
 * decide whether that edit is a replacement.
 */
export const replacementUndecided = (member: Member): Refusal => ({
  rule: "S17",
  evidence: `the config no longer has the host of member ${member.id}. This run began without a quorum, ` +
    "so it has not checked that host",
  unblock: advise({ nothing: "the next run continues" }),
  reason: { kind: "cannotFence", member: member.id },
  actionable: false,
});
