/**
 * S4: asks the healthy voters about members whose own nodes could not be checked, and caches the report that a member
 * is dead. That report can lead to a removal (S5), so it is used only while all of these hold:
 *
 * 1. Every peer that the decision names has failed to reach the member, at the addresses that it has now. A successor
 *    may have the same id.
 * 2. The last reply of each of these peers is younger than the decision demands, by both clocks. The monotonic clock
 *    stands still in a suspended machine.
 * 3. Nothing has cancelled it since its query began. Any other answer of any peer does, without waiting for the other
 *    peers, and so does a check in which the member serves.
 * 4. The manager has not been frozen since its query began. A reply that waited in a socket only looks new.
 *
 * @module
 */
import type { HostNode, RecordedMember, ServiceView } from "../../model/facts/node.ts";
import { anyTri, type Tri } from "../../model/facts/tri.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import type { Clock } from "../clock.ts";

export interface PeerQuery {
  readonly service: Service;
  readonly members: readonly RecordedMember[];
  /** The nodes of the healthy voters. */
  readonly from: readonly HostNode[];
}

/** By member id: whether the member answers. */
export type PeerAnswers = Readonly<Record<string, Tri>>;

/** Asks the member on one node. A member that is missing in the result is unknown. */
export type AskPeer = (
  service: Service,
  members: readonly RecordedMember[],
  on: HostNode,
) => Promise<PeerAnswers>;

/** The evidence against one member. A query adds to the report that was current when it began. */
interface Report {
  /** The peers of the queries in which all have failed to reach the member. */
  readonly unanimous: Set<string>;
  /** By peer: when its last "no" arrived, by the monotonic clock and by the wall clock. */
  readonly replies: Map<string, { readonly at: number; readonly wallMs: number }>;
}

export class PeerReports {
  /** By service and member id, and then by the member's addresses and the manager's last freeze. */
  readonly #reports = new Map<string, Map<string, Report>>();

  constructor(readonly askPeer: AskPeer, readonly clock: Clock) {}

  /** Discards the report that this member is dead, and the "no" of every query that is in progress. */
  cancel(service: Service, memberId: string): void {
    this.#reports.delete(keyOf(service, memberId));
  }

  /** Takes note of a check in which a member has served. A query may have begun before that member restarted. */
  noteServing(service: Service, { identity }: ServiceView): void {
    if (identity !== undefined) this.cancel(service, identity.memberId);
  }

  /** Whether valid reports say that all these members are dead. */
  areDead(query: PeerQuery, maxAgeMs: number): boolean {
    return query.members.every((member) => this.#isDead(query, member, maxAgeMs));
  }

  /** Answers from the valid reports, and asks the peers about the other members. */
  async answers(query: PeerQuery, maxAgeMs: number): Promise<PeerAnswers> {
    const first = await this.#attempt(query, maxAgeMs);
    return first.isOverruled ? (await this.#attempt(query, maxAgeMs)).answers : first.answers;
  }

  /** A "no" is overruled, and counts as unknown, if its report has been discarded by the time all peers have replied. */
  async #attempt(query: PeerQuery, maxAgeMs: number) {
    const { service, members } = query;
    const before = members.map((member) => this.#reportOn(service, member));
    const toAsk = members.filter((member) => !this.#isDead(query, member, maxAgeMs));
    const asked = toAsk.length === 0 ? {} : await this.#ask({ ...query, members: toAsk });
    const answers: Record<string, Tri> = Object.fromEntries(members.map(({ id }) => [id, asked[id] ?? "no"]));
    const overruled = members.filter((member, i) =>
      answers[member.id] === "no" && this.#reportOn(service, member) !== before[i]
    );
    for (const { id } of overruled) answers[id] = "unknown";
    return { answers, isOverruled: overruled.length > 0 };
  }

  async #ask({ service, members, from }: PeerQuery): Promise<PeerAnswers> {
    const reports = members.map((member) => ({ id: member.id, report: this.#reportOn(service, member) }));
    const replies = await Promise.all(from.map(async (node) => {
      const reply = await this.askPeer(service, members, node);
      for (const { id, report } of reports) {
        if (reply[id] !== "no") this.cancel(service, id);
        else report.replies.set(node.name, { at: this.clock.now(), wallMs: this.clock.wall() });
      }
      return reply;
    }));
    const answers: Record<string, Tri> = {};
    for (const { id, report } of reports) {
      answers[id] = combined(replies.map((reply) => reply[id] ?? "unknown"));
      if (answers[id] === "no") from.forEach(({ name }) => report.unanimous.add(name));
    }
    return answers;
  }

  #isDead({ service, from }: PeerQuery, member: RecordedMember, maxAgeMs: number): boolean {
    const { unanimous, replies } = this.#reportOn(service, member);
    return from.length > 0 && from.every(({ name }) => {
      const reply = replies.get(name);
      if (reply === undefined || !unanimous.has(name)) return false;
      return Math.max(this.clock.now() - reply.at, this.clock.wall() - reply.wallMs) < maxAgeMs;
    });
  }

  #reportOn(service: Service, { id, peerUrls, clientUrls }: RecordedMember): Report {
    const lastFreeze = this.clock.freezes?.().at(-1)?.toMs;
    return this.#reports.getOrInsertComputed(keyOf(service, id), () => new Map()).getOrInsertComputed(
      JSON.stringify([peerUrls, clientUrls, lastFreeze]),
      () => ({ unanimous: new Set(), replies: new Map() }),
    );
  }
}

const keyOf = (service: Service, memberId: string): string => `${service.name} ${memberId}`;

/** A member is alive if any peer gets an answer from it. It is dead only if all peers get none. */
const combined = (answers: readonly Tri[]): Tri => answers.length === 0 ? "unknown" : anyTri(answers);
