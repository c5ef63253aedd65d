/**
 * S4: asks the healthy voters about members whose own nodes could not be checked, and caches the report that a member
 * is dead. That report can lead to a removal (S5), so it is used only while all of these hold:
 *
 * 1. Every peer that the decision names has failed to reach the member.
 * 2. It is younger than the decision demands, by both clocks. The monotonic clock stands still in a suspended machine.
 * 3. Nothing has cancelled it since its query began. Any other answer of any peer does, without waiting for the other
 *    peers, and so does a check in which the member serves.
 * 4. The manager has not been frozen since its query began. A reply that waited in a socket only looks new.
 *
 * @module
 */
import type { HostNode, RecordedMember, ServiceView } from "../../model/node.ts";
import { anyTri, type Tri } from "../../model/tri.ts";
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

interface DeadReport {
  /** The peers that all failed to reach the member. */
  readonly from: readonly string[];
  /** The end of the manager's last freeze before the query. */
  readonly lastFreeze: number | undefined;
  /** When the query ended, by the monotonic clock and by the wall clock. */
  readonly endedAt: number;
  readonly endedMs: number;
}

export class PeerReports {
  readonly #dead = new Map<string, DeadReport>();
  /** How often the report about each member was cancelled. */
  readonly #cancellations = new Map<string, number>();

  constructor(readonly askPeer: AskPeer, readonly clock: Clock) {}

  /** Discards the report that this member is dead, and the "no" of every query that is in progress. */
  cancel(service: Service, memberId: string): void {
    const key = keyOf(service, memberId);
    this.#dead.delete(key);
    this.#cancellations.set(key, (this.#cancellations.get(key) ?? 0) + 1);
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
    const members = query.members.filter((member) => !this.#isDead(query, member, maxAgeMs));
    const asked = members.length === 0 ? {} : await this.#ask({ ...query, members });
    return Object.fromEntries(query.members.map(({ id }) => [id, asked[id] ?? "no"]));
  }

  /** `mayRepeat`: a "no" that is invalid on arrival is asked for once more. After that, it is unknown. */
  async #ask({ service, members, from }: PeerQuery, mayRepeat = true): Promise<PeerAnswers> {
    const lastFreeze = this.#lastFreeze();
    const cancellationsOf = (id: string): number | undefined => this.#cancellations.get(keyOf(service, id));
    const before = new Map(members.map(({ id }) => [id, cancellationsOf(id)]));
    const replies = await Promise.all(from.map(async (node) => {
      const reply = await this.askPeer(service, members, node);
      for (const { id } of members) if (reply[id] !== "no") this.cancel(service, id);
      return reply;
    }));

    const answers: Record<string, Tri> = {};
    const outdated: RecordedMember[] = [];
    const names = from.map(({ name }) => name);
    const report = { from: names, lastFreeze, endedAt: this.clock.now(), endedMs: this.clock.wall() };
    for (const member of members) {
      const { id } = member;
      answers[id] = combined(replies.map((reply) => reply[id] ?? "unknown"));
      if (answers[id] !== "no") continue;
      if (cancellationsOf(id) === before.get(id) && this.#lastFreeze() === lastFreeze) {
        this.#dead.set(keyOf(service, id), report);
      } else {
        answers[id] = "unknown";
        outdated.push(member);
      }
    }
    if (outdated.length === 0 || !mayRepeat) return answers;
    return { ...answers, ...await this.#ask({ service, members: outdated, from }, false) };
  }

  #isDead({ service, from }: PeerQuery, { id }: RecordedMember, maxAgeMs: number): boolean {
    const report = this.#dead.get(keyOf(service, id));
    if (report === undefined || this.#lastFreeze() !== report.lastFreeze) return false;
    const ageMs = Math.max(this.clock.now() - report.endedAt, this.clock.wall() - report.endedMs);
    return ageMs < maxAgeMs && from.every(({ name }) => report.from.includes(name));
  }

  #lastFreeze(): number | undefined {
    return this.clock.freezes?.().at(-1)?.toMs;
  }
}

const keyOf = (service: Service, memberId: string): string => `${service.name} ${memberId}`;

/** A member is alive if any peer gets an answer from it. It is dead only if all peers get none. */
const combined = (answers: readonly Tri[]): Tri => answers.length === 0 ? "unknown" : anyTri(answers);
