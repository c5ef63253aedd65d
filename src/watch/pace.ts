/**
 * When `watch` runs the next pass of one service. Pure; times are milliseconds of a monotonic clock.
 *
 * @module
 */

/** After a pass that did not end well, the first retry comes this soon. The pause then doubles up to the interval. */
const RETRY_MS = 2_000;
/** Triggers within this time count as flapping. */
const FLAP_MS = 600_000;
/** So many of them are answered at once. */
const FREE_TRIGGERS = 3;

export class Pace {
  #dueAt = -Infinity;
  #failures = 0;
  #triggers: readonly number[] = [];

  constructor(readonly intervalMs: number) {}

  isDue(now: number): boolean {
    return now >= this.#dueAt;
  }
  began(): void {
    this.#dueAt = Infinity;
  }
  /** `isWell`: the service matches its config. */
  ended(now: number, isWell: boolean): void {
    this.#failures = isWell ? 0 : this.#failures + 1;
    const pause = isWell ? this.intervalMs : RETRY_MS * 2 ** (this.#failures - 1);
    this.#dueAt = Math.min(this.#dueAt, now + Math.min(pause, this.intervalMs));
  }
  /** Something has happened. A member that flaps is answered later each time, at the latest after the interval. */
  triggered(now: number): void {
    // A pass stops members itself. The check after it is cheap, and is no sign of flapping.
    const isOwn = this.#dueAt === Infinity;
    if (!isOwn) this.#triggers = [...this.#triggers.filter((at) => now - at < FLAP_MS), now];
    const excess = this.#triggers.length - FREE_TRIGGERS;
    this.#dueAt = Math.min(
      this.#dueAt,
      now + (excess <= 0 ? 0 : Math.min(1_000 * 2 ** excess, this.intervalMs)),
    );
  }
}
