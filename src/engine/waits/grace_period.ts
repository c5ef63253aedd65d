/**
 * The grace period: how long the loop waits for a temporary condition, such as an election, to end. After that, the
 * condition is reported as a refusal.
 *
 * @module
 */
import type { Policy } from "../../model/facts/observation.ts";
import { PLANNED_ELECTION_MS } from "../../observe/election_limits.ts";
import { pollPause } from "../view/poll_pause.ts";
import type { Clock } from "../outside.ts";

const SHORTEST_MS = 15_000;
const POLL_MS = 300;

export class GracePeriod {
  /** How long the service's election may take, once the run has found no quorum. */
  electionMs = 0;
  readonly #usualMs: number;
  /** Undefined until the loop first waits. */
  #startedAt: number | undefined;

  constructor(readonly clock: Clock, { stabilizeMs, deadlineMs }: Policy) {
    // The period lasts at most half the deadline, so that the same run can still act on the result.
    this.#usualMs = Math.min(Math.max(2 * stabilizeMs, SHORTEST_MS), deadlineMs / 2);
  }

  get #lengthMs(): number {
    return Math.max(this.#usualMs, this.electionMs);
  }

  get isOver(): boolean {
    return this.#hasLasted(this.#lengthMs);
  }

  /** The wait is still so short that a missing quorum may be an election. */
  get mayBeElection(): boolean {
    return !this.#hasLasted(Math.max(PLANNED_ELECTION_MS, this.electionMs));
  }

  /** Returns the pause before the next check. The first call starts the period. */
  nextPauseMs(): number {
    const now = this.clock.now();
    this.#startedAt ??= now;
    const waitedMs = now - this.#startedAt;
    return Math.min(pollPause(waitedMs, POLL_MS), Math.max(POLL_MS, this.#lengthMs - waitedMs));
  }

  reset(): void {
    this.#startedAt = undefined;
  }

  expire(): void {
    this.#startedAt = -Infinity;
  }

  #hasLasted(ms: number): boolean {
    return this.#startedAt !== undefined && this.clock.now() - this.#startedAt >= ms;
  }
}
