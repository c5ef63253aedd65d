/**
 * Notices when this process did not run: it was stopped, its machine was suspended, or the wall clock jumped ahead.
 *
 * @module
 */
import type { Freeze } from "../classify/input.ts";

const TICK_MS = 1_000;
/** A shorter gap between two ticks may be ordinary load. */
const FROZEN_MS = 3_000;
const MOST_KEPT = 100;

export class Freezes {
  #found: readonly Freeze[] = [];
  #tickedMs: number | undefined;

  constructor(readonly wall: () => number) {}

  /** The freezes since the first call. The timer starts only then, so that a healthy cluster does not pay for it. */
  list(): readonly Freeze[] {
    if (this.#tickedMs === undefined) Deno.unrefTimer(setInterval(() => this.#tick(), TICK_MS));
    // After a freeze, the caller may run before the timer does.
    this.#tick();
    return this.#found;
  }

  #tick(): void {
    const toMs = this.wall();
    const fromMs = this.#tickedMs ?? toMs;
    this.#tickedMs = toMs;
    if (toMs - fromMs > FROZEN_MS) this.#found = [...this.#found, { fromMs, toMs }].slice(-MOST_KEPT);
    // The clock was set back. A freeze that ends in the future would hide all downtime until then.
    if (toMs < fromMs) {
      this.#found = this.#found.map((one) => ({
        fromMs: Math.min(one.fromMs, toMs),
        toMs: Math.min(one.toMs, toMs),
      }));
    }
  }
}
