/**
 * What a recovery means for the members that Quorate does not manage, such as non-voters.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Objection } from "../../model/problems/refusal.ts";
import type { Consequences } from "../contract/plugin.ts";
import { hasAttributes } from "./attributes.ts";

export function consequencesOf(seen: Observation): Consequences {
  const dropped = [
    ...hasAttributes(seen) ? ["the members' attributes in the member list"] : [],
    ...seen.members.some(({ role }) => role === "observer") ? ["the membership of the non-voters"] : [],
  ];
  return { drops: dropped.map((what) => ({ what, present: "yes" })), objection: unfencedNonVoters(seen) };
}

/**
 * Objects to a recovery while a non-voter cannot be fenced. In MongoDB 8.0, an empty host takes the member list from the
 * first member that contacts it, even from a non-voter of the old cluster.
 */
function unfencedNonVoters({ members }: Observation): Objection | undefined {
  const withoutNode = members.filter(({ role, node }) => role === "observer" && node === undefined);
  const urls = withoutNode.flatMap(({ peerUrls }) => peerUrls);
  if (urls.length === 0) return undefined;
  return {
    rule: "S19",
    evidence: "a non-voter that is not fenced can draw emptied hosts back into the old cluster, " +
      `and the config has no node for ${urls.join(", ")}`,
    unblock: advise(
      { listNonMember: "each such host" },
      "and",
      { again: true },
    ),
    reason: { kind: "unsupported", what: "observer" },
    preconditions: [{ kind: "configured", key: "nodes" }],
  };
}
