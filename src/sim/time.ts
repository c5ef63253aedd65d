/**
 * Virtual time. A queue of scheduled events resolves all waits, so minutes pass in milliseconds, and a seed always gives
 * the same order.
 *
 * @module
 */

/** Resolves when the microtask queue is empty, so after all continuations of resolved promises have run. */
const drained = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

export class Time {
  now = 0;
  /** The scheduled events, sorted so that the next one is last. */
  readonly #queue: { readonly at: number; readonly happen: () => void }[] = [];
  /** A promise was resolved, and its continuation has not run yet. */
  #woken = false;
  readonly #holds: Promise<unknown>[] = [];

  /** Schedules an event in `ms`. Events with the same time run in the order in which they were scheduled. */
  after(ms: number, happen: () => void): void {
    const at = this.now + Math.max(0, ms);
    this.#queue.splice(this.#queue.findLastIndex((member) => member.at > at) + 1, 0, { at, happen });
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) =>
      this.after(ms, () => {
        resolve();
        this.wakes();
      })
    );
  }

  /** An event that resolves a promise calls this, so that time stands still until the continuations have run. */
  wakes(): void {
    this.#woken = true;
  }

  /** Time stands still until this has resolved, so that the speed of real files cannot change the order of events. */
  hold(until: Promise<unknown>): void {
    this.#holds.push(until);
  }

  /** Advances the time until `over` is true. Returns false if `until` is reached first. */
  async pass(over: () => boolean, until: number): Promise<boolean> {
    this.#woken = true;
    for (;;) {
      if (this.#woken) await drained();
      while (this.#holds.length > 0) await Promise.all(this.#holds.splice(0)).then(drained);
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

/**
 * The greatest age of the facts on which a command relies. It covers the observation, the delivery to the node, and the time
 * within which the command may start.
 */
export const NOTICE_MS = 15_000;
