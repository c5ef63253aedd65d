/**
 * S11: the leader is removed or restarted last, and transfers its leadership first. Otherwise writes wait or fail during an
 * election (measured: 1.08 s, and no delay with a transfer).
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { type Member, memberText, type Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { unlessAccepted } from "../policy/accepted_risks.ts";

/** Refuses to stop or remove the leader while another healthy voter could take over. */
export function leaderLast(seen: Observation, member: Member): Refusal | undefined {
  const successor = seen.members.find((other) =>
    other.role === "voter" && other.health === "healthy" && other.id !== member.id
  );
  if (!member.leader || successor === undefined) return undefined;
  const refusal: Refusal = {
    rule: "S11",
    evidence: `${memberText(member)} is still the leader`,
    unblock: advise({ nothing: `the next run transfers leadership to ${memberText(successor)} first` }),
    reason: { kind: "leaderStays", member: member.id },
    remedies: [{ do: "again", args: [] }],
  };
  return unlessAccepted(seen, refusal, { name: "election", step: "stop", of: member.node ?? member.id });
}

/** Moves the leader to the end, and keeps the order of the others. */
export const leaderToTheEnd = <M extends { readonly member: { readonly leader: boolean } }>(
  list: readonly M[],
): readonly M[] => [
  ...list.filter(({ member }) => !member.leader),
  ...list.filter(({ member }) => member.leader),
];
