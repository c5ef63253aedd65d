/**
 * Starts the shell for a node's next check in advance, while a lock shows that a change is under way. To start a command takes
 * two round trips, a login shell and `sudo`, and a change checks its nodes about ten times in a row.
 *
 * That shell may have exited, so it gets only scripts that may be sent twice.
 *
 * @module
 */
import type { Channel } from "../client.ts";

/** The shell of one connection that waits for its script. */
export class NextShell<Shell extends { readonly channel: Channel }> {
  readonly #open: () => Promise<Shell | undefined>;
  #next: Promise<Shell | undefined> | undefined;
  #locks = 0;

  /** `open` resolves to undefined if the connection has no session to spare. */
  constructor(open: () => Promise<Shell | undefined>) {
    this.#open = open;
  }

  /** Keeps one shell ready until a lock is released. */
  keepUntil(released: Promise<unknown>): void {
    this.#locks++;
    this.#refill();
    void released.then(async () => {
      if (--this.#locks > 0) return;
      (await this.take())?.channel.abandon("it was not needed");
    });
  }

  /** The shell that is ready or starting; undefined if there is none. It may have exited since. */
  take(): Promise<Shell | undefined> | undefined {
    const next = this.#next;
    this.#next = undefined;
    this.#refill();
    return next;
  }

  #refill(): void {
    if (this.#locks > 0) this.#next ??= this.#open();
  }
}
