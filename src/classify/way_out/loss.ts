/**
 * Decides what a way out loses. A loss is unknown unless the facts prove that there is none.
 *
 * @module
 */
import { causesIn } from "../../model/causes.ts";
import { quorumOf } from "../../model/quorum.ts";
import type { Way } from "../../model/way.ts";
import { votersOf } from "../../rules/recovery/s19_split_brain.ts";
import { divergedOnDisk } from "../../rules/s27_stored_histories.ts";
import type { Input } from "../input.ts";
import { ownErrorOf } from "./own_errors.ts";

export const UNKNOWN_LOSS = "unknown";
export const OTHER_HISTORIES = "the writes of each history that is not kept";

/**
 * The loss of a way that keeps the cluster. Each acknowledged write is on a majority of the voters, and any two majorities share a
 * voter. So no write is lost if a majority has its own data, and all members have one history.
 */
export function lossInSameCluster({ seen, target }: Pick<Input, "seen" | "target">): Way["loses"] {
  if (seen.conflicts.length > 0) return UNKNOWN_LOSS;
  if (seen.divergence !== undefined || divergedOnDisk(seen, Object.keys(seen.nodes)) !== undefined) {
    return OTHER_HISTORIES;
  }
  if (seen.state === "held") return null;
  // A plugin's cure is free text, and may discard data.
  const causes = causesIn(seen);
  if (seen.state !== "lost" || causes !== undefined) return causes?.loses ?? UNKNOWN_LOSS;
  const listed = votersOf(seen), voters = listed.length > 0 ? listed : target.desired.map(({ name }) => name);
  const intact = voters.filter((node) => {
    const facts = seen.nodes[node];
    if (facts?.data.state !== "present" || ownErrorOf(facts) !== undefined) return false;
    const { data: { identity }, latch } = facts;
    return typeof identity === "object" &&
      (typeof latch === "string" || latch.memberId === identity.memberId);
  });
  if (intact.length >= quorumOf(voters.length, 0).needed) return null;
  const unread = voters.filter((node) => (seen.nodes[node]?.data.state ?? "unknown") === "unknown");
  return unread.length === 0
    ? UNKNOWN_LOSS
    : `${UNKNOWN_LOSS} until the data on ${unread.join(", ")} can be read`;
}
