/**
 * When `watch` runs the next pass of one service. Pure; times are milliseconds of a monotonic clock.
 *
 * @module
 */

/** After a pass that did not succeed, the first retry comes this soon. The pause then doubles up to the interval. */
const RETRY_MS = 2_000;
/** Exits of one member within this time count as flapping. */
const FLAP_MS = 600_000;
/** This many exits within `FLAP_MS` start a pass immediately. Further exits are delayed. */
const FREE_TRIGGERS = 3;

export class Pace {
  #dueAt = -Infinity;
  #isRunning = false;
  #failures = 0;
  #isTriggered = false;
  /** The times of the recent exits, by node. */
  readonly #exits = new Map<string, readonly number[]>();

  constructor(readonly intervalMs: number) {}

  /** Milliseconds until the next pass; zero or less if it is due. */
  dueIn(now: number): number {
    return this.#dueAt - now;
  }
  /** Whether the next pass follows a trigger or a problem. */
  get isUrgent(): boolean {
    return this.#isTriggered || this.#failures > 0;
  }
  began(): void {
    this.#isTriggered = false;
    this.#dueAt = Infinity;
    this.#isRunning = true;
  }
  /**
   * Records the end of a pass, and schedules the next. `isHealthy`: the service matches its config. `latestMs`: the
   * time until something is known to be due.
   */
  ended(now: number, isHealthy: boolean, latestMs = Infinity): void {
    this.#isRunning = false;
    this.#failures = isHealthy ? 0 : this.#failures + 1;
    const pause = isHealthy ? this.intervalMs : RETRY_MS * 2 ** (this.#failures - 1);
    this.#dueAt = Math.min(this.#dueAt, now + Math.min(pause, this.intervalMs, latestMs));
  }
  /**
   * Records that the member on this node has exited. If it flaps, the delay doubles with each exit, up to the interval.
   */
  triggered(now: number, node: string): void {
    this.#isTriggered = true;
    const recent = (this.#exits.get(node) ?? []).filter((at) => now - at < FLAP_MS);
    // A pass may stop members itself, so an exit during a pass does not count as flapping.
    const exits = this.#isRunning ? recent : [...recent, now];
    this.#exits.set(node, exits);
    const excess = exits.length - FREE_TRIGGERS;
    // Reset the backoff, so that a long-standing refusal does not slow down the retries for a new fault.
    if (excess <= 0 && !this.#isRunning) this.#failures = 0;
    const delayMs = excess <= 0 ? 0 : Math.min(1_000 * 2 ** excess, this.intervalMs);
    this.#dueAt = Math.min(this.#dueAt, now + delayMs);
  }
}
