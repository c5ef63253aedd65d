/**
 * The data of another cluster on one node, beside a cluster that holds its quorum without that node.
 *
 * @module
 */
import type { Position } from "../history/position.ts";
import type { NodeFacts } from "./node.ts";
import type { Observation } from "./observation.ts";
import type { Refusal } from "../problems/refusal.ts";

export interface ForeignData {
  readonly node: string;
  /** What the node has reported. */
  readonly facts: NodeFacts;
  /** Undefined if the data names no cluster, like that of a standalone ZooKeeper server. */
  readonly clusterId: string | undefined;
  /** Whether the other cluster answers clients now. */
  readonly serves: boolean;
  /** Whether the data is proven never to have been in a quorum. */
  readonly neverJoined: boolean;
  /** The names of the other members in its list. Undefined if the list is unknown. */
  readonly otherMembers: readonly string[] | undefined;
  /** What the data has committed, and what this cluster has. Each is empty if it is unknown. */
  readonly position: Position;
  readonly clusterPosition: Position;
  /** Why the data must stay (S15). */
  readonly objection: Refusal | undefined;
  /** The observation in which the node counts as one that has lost its data. */
  readonly without: Observation;
}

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
