/**
 * Keeps the peers' report that a member is dead up to date, for a manager that may replace members. The peers give that
 * report only after a timeout, which is longer than the report stays valid. So their queries overlap, from the first
 * silence until the member is removed, a peer gets an answer, or no decision asks about it any more.
 *
 * This only fills the cache of `PeerReports`. Every decision gets its answer from there, with its own limit on the age
 * (S5). The queries add nothing to a member's downtime, which is counted only from one check to the next.
 *
 * @module
 */
import type { ServiceView } from "../../model/facts/node.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import { type PeerAnswers, type PeerQuery, PeerReports } from "./peer_reports.ts";

/** Only an answer that took at least this long is renewed. A faster answer is cheap to ask for again. */
const SLOW_MS = 1_000;
/** The interval between two queries. A critical step accepts a report of 2 s. */
const INTERVAL_MS = 1_500;
/** Limits the load on a peer that is slow itself. */
const MOST_AT_A_TIME = 3;
/** The renewals end when no decision has needed the answer for this long. */
const UNUSED_MS = 6_000;

interface Renewal {
  readonly query: PeerQuery;
  neededAt: number;
  /** The decisions that are waiting for an answer. */
  waiting: number;
  /** The queries in progress, the oldest first. They never reject. */
  readonly pending: Set<Promise<void>>;
  readonly end: AbortController;
}

export class RenewedPeerReports extends PeerReports {
  readonly #renewals = new Map<string, Renewal>();

  override async answers(query: PeerQuery, maxAgeMs: number): Promise<PeerAnswers> {
    const known = this.#renewals.get(keyOf(query));
    if (known !== undefined) return await this.#during(known, this.#join(query, known, maxAgeMs));
    if (this.areDead(query, maxAgeMs)) return await super.answers(query, maxAgeMs);
    const first = super.answers(query, maxAgeMs);
    return await this.#during(this.#begin(query, first), first);
  }

  /** Also ends the queries about members that have been removed. */
  override noteServing(service: Service, view: ServiceView): void {
    super.noteServing(service, view);
    const listed = view.members?.map(({ id }) => id);
    if (listed === undefined) return;
    for (const { query, end } of this.#renewals.values()) {
      const isRemoved = query.members.some(({ id }) => !listed.includes(id));
      if (query.service.name === service.name && isRemoved) end.abort(null);
    }
  }

  /** Waits for the queries in progress if the report is too old, because they end sooner than a new one would. */
  async #join(query: PeerQuery, renewal: Renewal, maxAgeMs: number): Promise<PeerAnswers> {
    for (const pending of [...renewal.pending]) {
      if (renewal.end.signal.aborted || this.areDead(query, maxAgeMs)) break;
      await pending;
    }
    return await super.answers(query, maxAgeMs);
  }

  /** Counts the renewal as needed until a decision has this answer. */
  async #during(renewal: Renewal, answer: Promise<PeerAnswers>): Promise<PeerAnswers> {
    renewal.waiting++;
    try {
      return await answer;
    } finally {
      renewal.waiting--;
      renewal.neededAt = this.clock.now();
    }
  }

  /**
   * Begins the queries before a decision needs them, because the members' host has fallen silent. No check has shown a
   * quorum at this moment, and a member that is in an election refuses at once. So only a timeout is kept.
   */
  anticipate(query: PeerQuery): void {
    if (this.#renewals.has(keyOf(query))) return;
    const askedAt = this.clock.now();
    const first = super.answers(query, 0).finally(() => {
      if (this.clock.now() - askedAt >= SLOW_MS) return;
      for (const { id } of query.members) this.cancel(query.service, id);
    });
    this.#begin(query, first);
  }

  #begin(query: PeerQuery, first: Promise<PeerAnswers>): Renewal {
    const renewal: Renewal = {
      query,
      neededAt: this.clock.now(),
      waiting: 0,
      pending: new Set(),
      end: new AbortController(),
    };
    const key = keyOf(query);
    this.#renewals.set(key, renewal);
    renewal.end.signal.addEventListener("abort", () => this.#renewals.delete(key));
    this.#follow(renewal, first, SLOW_MS);
    void this.#renew(renewal);
    return renewal;
  }

  async #renew(renewal: Renewal): Promise<void> {
    const { query, pending, end } = renewal;
    while (true) {
      await this.clock.sleep(INTERVAL_MS, end.signal);
      if (pending.size >= MOST_AT_A_TIME) await Promise.race(pending);
      const isUnused = renewal.waiting === 0 && this.clock.now() - renewal.neededAt >= UNUSED_MS;
      if (end.signal.aborted || isUnused) return end.abort(null);
      // These may fail quickly: the kernel fails all connections together when it gives up resolving an address.
      this.#follow(renewal, super.answers(query, 0), 0);
    }
  }

  /** Ends the renewal unless this query reports all members as dead, and takes at least `leastMs`. */
  #follow(renewal: Renewal, asked: Promise<PeerAnswers>, leastMs: number): void {
    const { members } = renewal.query;
    const askedAt = this.clock.now();
    const pending = asked.then(
      (answers) => members.every(({ id }) => answers[id] === "no") && this.clock.now() - askedAt >= leastMs,
      // If the plugin throws, it will throw again when a decision needs the answer.
      () => false,
    ).then((goesOn) => {
      renewal.pending.delete(pending);
      if (!goesOn) renewal.end.abort(null);
    });
    renewal.pending.add(pending);
  }
}

const keyOf = ({ service, members, from }: PeerQuery): string =>
  JSON.stringify([
    service.name,
    members.map(({ id, peerUrls, clientUrls }) => [id, peerUrls, clientUrls]),
    from.map(({ name }) => name),
  ]);
