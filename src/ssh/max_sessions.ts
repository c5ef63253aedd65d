/**
 * Limits the concurrent commands on one connection.
 *
 * @module
 */

/** OpenSSH takes 10 sessions on a connection (`MaxSessions`); some are left for connections through it. */
const SEATS = 8;
/** For how long a connection counts as full after a refusal. A server frees a session shortly after its command ended. */
const MOMENT_MS = 1_000;

/** How many commands a connection takes at a time, as far as its server has shown. */
export class Seats {
  #taken = 0;
  #size = SEATS;
  #worked = false;
  #fullUntil = 0;

  /** Whether another command should go over another connection. */
  get full(): boolean {
    return this.#taken >= this.#size || performance.now() < this.#fullUntil;
  }

  take(): void {
    this.#taken++;
  }

  /** A command has ended. */
  free(): void {
    this.#taken--;
    this.#worked = true;
  }

  /** The server did not take a command. Where it never took one, a further connection would not help. */
  refused(): void {
    this.#taken--;
    if (this.#taken > 0) this.#size = this.#taken;
    else if (!this.#worked) return;
    this.#fullUntil = performance.now() + MOMENT_MS;
  }
}
