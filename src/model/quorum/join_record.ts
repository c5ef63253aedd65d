/**
 * The record of a join, which Quorate writes on an empty node before the member's first start
 * (docs/design/membership.md).
 *
 * @module
 */
import type { Position } from "../history/position.ts";

/** A join that the earlier voters have not confirmed yet. */
export interface JoinRecord {
  /** The cluster that the node joins. */
  readonly clusterId: string;
  /** The ids of the other voters before the join. */
  readonly witnesses: readonly string[];
  /** What the cluster had committed before the join. Empty if that was unknown. */
  readonly committed: Position;
  /** The processes that Quorate has started on empty data, each as `Activity.run` names it. */
  readonly processes?: readonly string[];
  /** The node has served a cluster of its own, and Quorate has begun to fence it. */
  readonly servedAlone?: true;
  /** An operator has given that cluster up with `rebuild`. The record then ends as soon as the data is set aside. */
  readonly isGivenUp?: true;
  /** Where the data of that cluster is, once it has been set aside. */
  readonly keptIn?: string;
}
