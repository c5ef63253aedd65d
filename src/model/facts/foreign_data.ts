/**
 * Looks up and describes the data of another cluster on a node.
 *
 * @module
 */
import type { Position } from "../history/position.ts";
import type { ForeignData, Observation } from "./observation.ts";

export const foreignDataOn = (seen: Observation, node: string | undefined): ForeignData | undefined =>
  seen.foreignData?.find((one) => one.node === node);

/**
 * What an operator's confirmation covers: this data, in this process. The position is left out, because it rises in an idle
 * cluster too.
 */
export const confirmationOf = ({ node, facts, serves, otherMembers }: ForeignData): string =>
  JSON.stringify([node, facts.data.identity, otherMembers, serves && [facts.boot, facts.activity?.run]]);

/** The finding, as a clause. */
export function foreignDataText(
  { node, clusterId, serves, neverJoined, without }: Omit<ForeignData, "objection">,
): string {
  const id = clusterId === undefined || clusterId === without.clusterId ? "" : ` (${clusterId})`;
  if (serves) return `${node} serves a cluster of its own${id}`;
  return `${node} has the data of another cluster${id}${neverJoined ? ", which has never had a quorum" : ""}`;
}

/** Such as "revision 7, Raft index 32". */
export const countersText = (position: Position): string =>
  Object.entries(position).map((counter) => counter.join(" ")).join(", ");
