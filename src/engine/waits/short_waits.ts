/**
 * Waits within a run for refusals that will expire soon, because the next run would come later. The run checks the
 * nodes after each pause, so repairs continue meanwhile.
 *
 * @module
 */
import type { Refusal } from "../../model/problems/refusal.ts";
import { AFTER_ONE_MS } from "../../rules/quorum/s06_recent_outage.ts";
import type { RunState } from "../run_state.ts";

const POLL_MS = 2_000;
const LONGEST_BACKOFF_MS = 15_000;

interface ShortWait {
  readonly awaits: "retry" | "removalWindow" | "recoveredVoter";
  readonly pauseMs: number;
  /** Reported before the first pause. */
  readonly announcement?: string;
}

export class ShortWaits {
  readonly #begun = new Set<ShortWait["awaits"]>();

  constructor(readonly state: RunState) {}

  /** Returns the pause before the next check, or undefined if the run ends with these refusals. */
  nextPauseMs(refusals: readonly Refusal[]): number | undefined {
    if (this.state.end.isDue()) return undefined;
    const wait = this.#forRetry(refusals) ?? this.#forRemovalWindow(refusals) ??
      this.#forRecoveredVoter(refusals);
    if (wait === undefined) return undefined;
    if (wait.announcement !== undefined && !this.#begun.has(wait.awaits)) {
      this.state.emit({ event: "warned", text: wait.announcement });
    }
    this.#begun.add(wait.awaits);
    return wait.pauseMs;
  }

  /** Waits for the back-off of a failed change, if it ends within seconds. A run waits for that only once. */
  #forRetry(refusals: readonly Refusal[]): ShortWait | undefined {
    if (this.#begun.has("retry")) return undefined;
    const backoffs = refusals.flatMap(({ reason }) => reason?.kind === "triedJustNow" ? reason.waitMs : []);
    const pauseMs = Math.min(...backoffs);
    if (pauseMs > Math.min(LONGEST_BACKOFF_MS, this.#timeLeftMs)) return undefined;
    return { awaits: "retry", pauseMs };
  }

  /**
   * Waits until the removals of an earlier run no longer count (S9). This run's own removals count until it ends, so
   * waiting does not help with those.
   */
  #forRemovalWindow(refusals: readonly Refusal[]): ShortWait | undefined {
    if (this.state.window.hasRemoved || refusals.every(({ rule }) => rule !== "S9")) return undefined;
    const announcement = "the next removal waits for the end of policy.removalWindow (S9)";
    return { awaits: "removalWindow", pauseMs: POLL_MS, announcement };
  }

  /** Waits for a voter that has just recovered, if it will count towards the quorum again before the deadline (S6). */
  #forRecoveredVoter(refusals: readonly Refusal[]): ShortWait | undefined {
    const longestMs = Math.min(AFTER_ONE_MS, this.#timeLeftMs - POLL_MS);
    const refusal = refusals.find(({ reason }) =>
      reason?.kind === "justRecovered" && reason.waitMs <= longestMs
    );
    if (refusal === undefined) return undefined;
    const announcement = `waiting up to a minute: ${refusal.evidence} (S6)`;
    return { awaits: "recoveredVoter", pauseMs: POLL_MS, announcement };
  }

  get #timeLeftMs(): number {
    const { deadlineAt, clock } = this.state.end;
    return deadlineAt - clock.now();
  }
}
