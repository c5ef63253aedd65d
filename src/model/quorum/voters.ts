/**
 * Names the voters of a cluster that may have no quorum.
 *
 * @module
 */
import { formerClusters, type Observation } from "../facts/observation.ts";

/** The voters of the lost cluster: those in a member's own list, or else all that the latches name. */
export function votersOf(seen: Observation): readonly string[] {
  const listed = seen.members.filter((member) => member.role === "voter").map((member) =>
    member.node ?? member.name
  );
  return listed.length > 0 ? listed : [...new Set(voterLists(seen).flat())];
}

/** The voters of the lost cluster according to each latch. */
export function voterLists(seen: Observation): readonly (readonly string[])[] {
  const former = formerClusters(seen.nodes);
  return Object.values(seen.nodes).flatMap((facts) =>
    typeof facts.latch === "string" || former.has(facts.latch.clusterId) ? [] : [facts.latch.voters]
  );
}
