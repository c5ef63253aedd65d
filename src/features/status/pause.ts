/**
 * A pause in the JSON of `status`.
 *
 * @module
 */
import type { Target } from "../../model/facts/observation.ts";

export interface PauseStatus {
  /** The operator. This and the next three fields are omitted if only a damaged record causes the pause. */
  readonly by?: string;
  readonly reason?: string;
  /** ISO 8601 in UTC. */
  readonly since?: string;
  readonly until?: string;
  readonly overdue: boolean;
  /** Where the record cannot be read: the names of nodes, or "the management node". */
  readonly damagedOn: readonly string[];
}

export function pauseStatus({ policy }: Target): { readonly paused?: true; readonly pause?: PauseStatus } {
  if (policy.pause === undefined) return policy.paused ? { paused: true } : {};
  const { pause, isOverdue, damagedOn } = policy.pause;
  const stated = pause && {
    by: pause.by,
    reason: pause.reason,
    since: new Date(pause.sinceMs).toISOString(),
    until: new Date(pause.untilMs).toISOString(),
  };
  return { paused: true, pause: { ...stated, overdue: isOverdue, damagedOn } };
}
