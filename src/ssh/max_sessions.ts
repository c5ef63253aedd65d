/**
 * Limits the concurrent commands on one connection.
 *
 * @module
 */

/** OpenSSH allows 10 sessions on a connection (`MaxSessions`). Two are left for forwarded connections. */
const MAX_SESSIONS = 8;
/** For how long a connection counts as full after a refusal. A server frees a session shortly after its command ended. */
const FULL_FOR_MS = 1_000;

/** Counts the sessions of a connection, and learns the server's limit from its refusals. */
export class SessionSlots {
  #inUse = 0;
  #limit = MAX_SESSIONS;
  #hasAcceptedOne = false;
  #fullUntil = 0;

  /** Whether another command should go over another connection. */
  get full(): boolean {
    return this.#inUse >= this.#limit || performance.now() < this.#fullUntil;
  }

  take(): void {
    this.#inUse++;
  }

  /** A command has ended. */
  free(): void {
    this.#inUse--;
    this.#hasAcceptedOne = true;
  }

  /** The server has refused a session. If it has never accepted one, another connection would not help. */
  refused(): void {
    this.#inUse--;
    if (this.#inUse > 0) this.#limit = this.#inUse;
    else if (!this.#hasAcceptedOne) return;
    this.#fullUntil = performance.now() + FULL_FOR_MS;
  }
}
