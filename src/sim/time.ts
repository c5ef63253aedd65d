/**
 * Virtual time: what waits is resolved by a queue of moments, so that minutes pass in milliseconds and the same seed
 * gives the same order, always.
 *
 * @module
 */

/** The end of the microtask queue: whatever a resolved promise leads to has happened by then. */
const drained = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

export class Time {
  now = 0;
  /** The next moment is the last. */
  readonly #queue: { readonly at: number; readonly happen: () => void }[] = [];
  /** A promise was resolved, and whoever waits for it has not gone on yet. */
  #woken = false;

  /** Lets something happen in `ms` from now; things of the same moment happen in the order in which they were asked for. */
  after(ms: number, happen: () => void): void {
    const at = this.now + Math.max(0, ms);
    this.#queue.splice(this.#queue.findLastIndex((m) => m.at > at) + 1, 0, { at, happen });
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) =>
      this.after(ms, () => {
        resolve();
        this.wakes();
      })
    );
  }

  /** Whoever lets something happen that resolves a promise says so: only then time waits for what follows from it. */
  wakes(): void {
    this.#woken = true;
  }

  /** Lets time pass until `over` says so; false when that has not come by `until`. */
  async pass(over: () => boolean, until: number): Promise<boolean> {
    this.#woken = true;
    for (;;) {
      if (this.#woken) await drained();
      this.#woken = false;
      if (over()) return true;
      if ((this.#queue.at(-1)?.at ?? Infinity) > until) {
        this.now = until;
        return false;
      }
      const next = this.#queue.pop();
      if (next === undefined) return false;
      this.now = next.at;
      next.happen();
    }
  }
}

/** So old is what a manager may have judged by: an observation, the way to the node, the time until which it may start. */
export const NOTICE_MS = 15_000;
