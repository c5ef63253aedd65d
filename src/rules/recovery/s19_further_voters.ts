/**
 * S19: finds the voters that an operator has added since the latches were written. They raise the size of the quorum.
 *
 * @module
 */
import type { Observation, Target } from "../../model/facts/observation.ts";
import { nodeOfMember } from "./s19_stored_member_list.ts";

interface FurtherVoter {
  /** The voter's node, or else its member id. */
  readonly name: string;
  readonly why: string;
}

/**
 * The voters that the latches do not name. The latches name `size` voters, which are on `nodes`. A member's list may be old, so a
 * voter counts only if every running member lists it.
 */
export function furtherVoters(
  target: Target,
  seen: Observation,
  nodes: readonly string[],
  size: number,
): readonly FurtherVoter[] {
  const running = nodes.flatMap((node) => seen.nodes[node] ?? []).filter(({ process }) => process === "yes");
  const lists = running.map(({ view, storedMembers }) =>
    (view?.members ?? storedMembers ?? []).filter(({ role }) => role === "voter")
  );
  const agreed = (lists[0] ?? []).filter((member) =>
    lists.every((list) => list.some(({ id }) => id === member.id))
  );
  const further = agreed.map((member) => ({ member, node: nodeOfMember(target, seen, member) }))
    .filter(({ node }) => node === undefined || !nodes.includes(node));
  // The lists differ from the latches by more than additions, so nothing can be concluded.
  if (size + further.length !== agreed.length) return [];
  // Conclude nothing if one of the additional voters has data: it may have joined just now, and can vote.
  if (further.some(({ node = "" }) => seen.nodes[node]?.data.state === "present")) return [];
  const witnesses = running.map(({ node }) => node).join(", ");
  return further.map(({ member, node }) => {
    const voter = node ?? `${member.id} at ${member.peerUrls.join(", ")}, whose host is not in the config`;
    return { name: node ?? member.id, why: `the member list on ${witnesses} has a further voter, ${voter}` };
  });
}
