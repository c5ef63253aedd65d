/**
 * How long a recovery waits for another run, and what it says if that run outlasts the wait.
 *
 * @module
 */
import { otherRunText, type Patience } from "../locks/lock_wait.ts";
import type { ServiceRun } from "../outside.ts";
import type { RecoveryMethod } from "./recovery_proposal.ts";

/**
 * How long a scheduled run can outlast `policy.deadline`. The timer stops it after five minutes, and gives its last
 * step ten more.
 */
const OVERTIME_MS = 15 * 60_000;

/** Makes the recovery wait for another run for as long as a scheduled run can take. */
export function patienceOf({ target }: ServiceRun, { waiting }: RecoveryMethod): Patience {
  let reported = false;
  return {
    waits(other, waitedMs) {
      if (!reported) waiting?.(otherRunText(other));
      reported = true;
      return waitedMs < target.policy.deadlineMs + OVERTIME_MS;
    },
    why: (other) => busy(otherRunText(other)),
  };
}

export const busy = (holder: string): string =>
  `another run is changing the service (${holder}); when that has ended, run the same command again`;
