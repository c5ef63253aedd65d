/**
 * The record of a plan that an operator has approved with `apply --plan`. Each voter's node has a copy, so any
 * management node can continue the plan.
 *
 * `apply --plan` computes the id again. If it matches, a step writes this record under the node locks (S20), and only
 * the record permits changes. A later run with the same id and digest permits the recorded work, and no other planned
 * change. If the plan is scheduled, so does any run with the same digest, but only within its window. The record is
 * finished when none of its work is left, when the upgrade has reached its pause, or when an operator withdraws it. The
 * next id has the next serial number, so a finished id cannot match again.
 *
 * Only the voters' records with the cluster's id count, so a copied disk or a former member approves nothing. A copy of
 * the whole cluster has other hosts in its digest.
 *
 * @module
 */

export interface ApprovedPlan {
  readonly id: string;
  /** It increases with each approval, and is part of the next id. So the same edit gets a new id when it is made again. */
  readonly serial: number;
  readonly clusterId: string;
  readonly configDigest: string;
  /** The approved work. Each entry is a verb and its object, such as "join n4" or "upgrade to 3.6.5". */
  readonly work: readonly string[];
  readonly isFinished: boolean;
  /** The scheduler is to do the work. */
  readonly isScheduled?: true;
  /** The user and host, such as "ops@mgmt". Omitted if the record does not have them. */
  readonly approvedBy?: string;
  /** Set if the plan is finished because this operator has withdrawn it. */
  readonly withdrawnBy?: string;
  /** The wall-clock time of the approval, or of the end of a finished plan. Omitted if the record does not have it. */
  readonly sinceMs?: number;
}
