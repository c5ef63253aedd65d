/**
 * The record of a plan that an operator has approved with `apply --plan`. Each voter's node has a copy, so any
 * management node can continue the plan. docs/design/approval.md has the argument.
 *
 * @module
 */

export interface ApprovedPlan {
  readonly id: string;
  /** It increases with each approval, and is part of the next id. So the same edit gets a new id when it is made again. */
  readonly serial: number;
  readonly clusterId: string;
  readonly configDigest: string;
  /** The approved work, such as "join n4" or "upgrade to 3.6.5". */
  readonly work: readonly string[];
  readonly isFinished: boolean;
}
