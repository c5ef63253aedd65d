/**
 * A model of Ceph's Paxos. Monitors without a quorum accept the newest monmap, copy the data if they are far behind, and
 * elect the lowest rank. A write commits when the whole quorum has accepted it, so one silent member blocks it. The leader
 * learns of a commit first. Unreachable, frozen and dead monitors take no part. Messages are not modelled, and neither are
 * the repeated elections of a monitor that reaches only some of the quorum.
 *
 * @module
 */
import type { RecordedMember } from "../../model/facts/node.ts";
import { emptyLog, holds, type SimulatedPeer } from "../peer.ts";
import { type Mon, type Reign, takesFrom } from "./monitor.ts";
import { isSame, next } from "./store.ts";
import { type BaseMedium, Consensus } from "../consensus.ts";
import { judgeDifference } from "./invariants.ts";

/** What the protocol needs from the simulated service. */
export interface PaxosMedium extends BaseMedium {
  /** Is called when a monitor learns that the monmap no longer lists it. */
  expelled(mon: Mon): void;
}

/** How long the leader waits for a silent member of its quorum. */
const SILENT_MS = 10_000;
/** `mon_lease`: for this long after the quorum's last round, its members still answer reads. */
const LEASE_MS = 5_000;
/** `mon_election_timeout`: how long an election waits for a silent monitor. */
const ELECTION_MS = 5_000;
/** `paxos_max_join_drift`: a monitor that is further behind copies the data before it joins. */
const DRIFT = 10;
/** A monitor that is further behind than this empties its store first. In Ceph, the limit is at least 500 writes. */
const HISTORY = 40;

export class Paxos extends Consensus<Mon, PaxosMedium> {
  /** The leader of this monitor's quorum, if the whole quorum answers. */
  leaderOf(peer: SimulatedPeer): Mon | undefined {
    this.catchUp();
    const mon = [...this.peers].find((member) => member === peer);
    const leader = mon?.reign?.leader;
    return leader !== undefined && leader.lostSince === undefined &&
        (leader === mon || this.linked(leader, peer))
      ? leader
      : undefined;
  }

  /** The quorum for which this monitor answers reads. Under the lease it does so although a member, or the leader, is gone. */
  readsFor(mon: Mon): Reign | undefined {
    this.catchUp();
    const lostSince = mon.reign?.leader.lostSince;
    return this.medium.world.time.now < (lostSince ?? Infinity) + LEASE_MS ? mon.reign : undefined;
  }

  /** Proposes a write or a new monmap. True if it is committed. */
  propose(leader: Mon, members?: readonly RecordedMember[]): boolean {
    const before = leader.store.commit;
    this.change(() => this.#offer(leader, members));
    return leader.store.commit !== before;
  }

  /** `quorum enter`: ends this monitor's quorum at once if it includes the monitor `gone`. */
  electWithout(mon: Mon, gone: string): void {
    this.change(() => {
      if (mon.reign?.members.some(({ id }) => id === gone)) this.#end(mon.reign);
    });
  }

  protected stir(now: number): void {
    const { medium } = this;
    for (;;) {
      const up = [...this.peers].filter((member) =>
        member.listensAt <= now && medium.world.awake(member.host) && member.heededAt <= now
      );
      if (
        !this.#hold(up, now) && !this.#hear(up) && !this.#expel(up) && !this.#join(up, now) &&
        !this.#elect(up, now)
      ) break;
    }
    this.due = this.#nextDue(now);
  }

  // ---- a quorum that is held ---------------------------------------------------------------------------------------

  get #reigns(): ReadonlySet<Reign> {
    return new Set([...this.peers].flatMap((member) => member.reign ?? []));
  }

  /** Runs one round for each existing quorum. True if a quorum has ended. */
  #hold(up: readonly Mon[], now: number): boolean {
    for (const reign of this.#reigns) {
      const { leader, members } = reign;
      if (
        members.some((member) => !up.includes(member) || (member !== leader && !this.linked(member, leader)))
      ) {
        leader.lostSince ??= now;
        if (now < leader.lostSince + SILENT_MS) continue;
        this.#end(reign);
        return true;
      }
      leader.lostSince = undefined;
      const { store } = leader;
      if (store.log !== store.commit) {
        const isNewList = store.log.config !== store.commit.config;
        for (const member of members) member.store.log = store.log;
        store.commit = store.log;
        reign.tellsAt = now + this.medium.world.random.int(5, 120);
        if (isNewList) {
          store.map = leader.map = next(leader.map, store.log.config);
          this.#end(reign);
          return true;
        }
      }
      if (now < reign.tellsAt) continue;
      for (const member of members) member.store.commit = store.commit;
      reign.tellsAt = Infinity;
    }
    return false;
  }

  #end({ members }: Reign): void {
    for (const member of members) {
      member.reign =
        member.leader =
        member.stands =
        member.lostSince =
          undefined;
      member.leads = member.hearing = false;
    }
  }

  /** Each reachable member commits the previous write, and then accepts this one. */
  #offer({ reign, store, map }: Mon, members = map.members): void {
    if (reign === undefined || store.log !== store.commit) return;
    const entry = { term: store.term, index: store.log.index + 1, prev: store.log, config: members };
    for (const member of reign.members) {
      if (member.store !== store && !(this.peers.has(member) && this.linked(member, reign.leader))) continue;
      member.store.commit = store.commit;
      member.store.log = entry;
    }
  }

  // ---- monitors that look for a quorum -------------------------------------------------------------------------------

  /** Spreads newer monmaps. True if a monitor has accepted one. */
  #hear(up: readonly Mon[]): boolean {
    for (const mon of up) {
      const from = up.find((other) =>
        !isSame(other.map, mon.map) && other.map.fsid === mon.map.fsid && this.linked(mon, other) &&
        takesFrom(mon, other)
      );
      if (from === undefined) continue;
      if (mon.reign !== undefined) this.#end(mon.reign);
      mon.map = from.map;
      mon.seeded = false;
      return true;
    }
    return false;
  }

  /** A former member that is not in its own monmap exits. True if one has. */
  #expel(up: readonly Mon[]): boolean {
    const mon = up.find((member) => member.store.joined && member.rank < 0);
    if (mon === undefined) return false;
    if (mon.reign !== undefined) this.#end(mon.reign);
    // A monitor that has accepted its own removal still knows of it at its next start.
    if (mon.store.log.config === mon.members) mon.store.map = mon.map;
    this.peers.delete(mon);
    this.medium.expelled(mon);
    return true;
  }

  /** Each monitor copies the data that it lacks, and then asks to join the quorum. True if that has changed something. */
  #join(up: readonly Mon[], now: number): boolean {
    for (const mon of up) {
      if (mon.reign !== undefined) continue;
      const near = up.filter((o) =>
        o !== mon && isSame(o.map, mon.map) && !o.store.copying && this.linked(mon, o)
      );
      const ahead = near.reduce<Mon | undefined>(
        (best, o) => o.store.commit.index > (best?.store.commit.index ?? 0) ? o : best,
        undefined,
      );
      if (ahead === undefined) mon.fetchedAt = undefined;
      else if (mon.store.copying || ahead.store.commit.index - mon.store.commit.index > DRIFT) {
        if (!this.#copy(mon, ahead, now)) continue;
        return true;
      }
      const reign = near.find((o) => o.leads)?.reign;
      if (reign === undefined || mon.store.copying) continue;
      if (mon.rank >= 0) {
        // The monitor calls an election, which ends the current quorum.
        this.#end(reign);
        return true;
      }
      const { leader } = reign;
      if (leader.lostSince !== undefined || leader.store.log !== leader.store.commit) continue;
      this.#offer(leader, [...leader.members, this.#self(mon)]);
      return true;
    }
    return false;
  }

  /** The monitor's own entry in the monmap of its store. */
  #self(mon: Mon): RecordedMember {
    const self = mon.store.map.members.find((member) => member.id === mon.id);
    if (self === undefined) throw new TypeError(`Cannot find the address of ${mon.id}`);
    return self;
  }

  /** Copies the data of another monitor. True when the copy is complete. */
  #copy(mon: Mon, from: Mon, now: number): boolean {
    const { store } = mon;
    if (mon.fetchedAt === undefined) {
      mon.fetchedAt = now + mon.fetchMs;
      if (from.store.commit.index - store.commit.index > HISTORY) {
        store.log = store.commit = emptyLog;
        store.copying = true;
      }
    }
    if (now < mon.fetchedAt) return false;
    if (store.commit === emptyLog) store.gaps = from.store.gaps;
    store.log = store.commit = from.store.commit;
    store.copying = false;
    mon.fetchedAt = undefined;
    return true;
  }

  // ---- elections -----------------------------------------------------------------------------------------------------

  /** True if a monitor has won an election. */
  #elect(up: readonly Mon[], now: number): boolean {
    const free = up.filter((member) =>
      member.reign === undefined && member.rank >= 0 && !member.store.copying &&
      member.fetchedAt === undefined
    );
    for (const mon of this.peers) {
      const near = free.filter((o) => o === mon || (isSame(o.map, mon.map) && this.linked(o, mon)));
      const all = mon.members.length;
      if (!near.includes(mon) || near.some((o) => o.rank < mon.rank) || 2 * near.length <= all) {
        mon.stands = undefined;
        continue;
      }
      if (mon.stands?.with !== near.length) {
        const tookMs = near.length === all ? this.medium.world.random.int(200, 900) : ELECTION_MS;
        mon.stands = { with: near.length, until: now + tookMs };
      }
      if (now < mon.stands.until) continue;
      this.#win(mon, near);
      return true;
    }
    return false;
  }

  /** A new quorum commits what any of its members had accepted. A single monitor drops such a write. */
  #win(leader: Mon, members: readonly Mon[]): void {
    const newest = members.reduce((one, other) =>
      other.store.commit.index > one.store.commit.index ? other : one
    );
    const { commit } = newest.store;
    const other = members.find((member) => !holds(commit, member.store.commit));
    if (other !== undefined) judgeDifference(this.medium.world, newest, other);
    const accepted = members.length === 1
      ? undefined
      : members.map((member) => member.store.log).filter((e) => e.prev === commit).sort((one, other) =>
        other.term - one.term
      )[0];
    const last = accepted ?? commit;
    const isNewList = accepted !== undefined && accepted.config !== commit.config &&
      accepted.config !== leader.members;
    const map = isNewList ? next(leader.map, accepted.config) : leader.map;
    const term = Math.max(...members.map((member) => member.store.term)) + 1;
    // A new leader writes its election to the cluster's log.
    const entry = { term, index: last.index + 1, prev: last, config: map.members };
    const reign: Reign | undefined = isNewList ? undefined : { leader, members, tellsAt: Infinity };
    for (const member of members) {
      const { store } = member;
      store.term = term;
      if (store.commit === emptyLog) store.gaps = newest.store.gaps;
      store.log = store.commit = isNewList ? last : entry;
      store.map = member.map = map;
      store.joined = true;
      member.seeded = false;
      member.stands = undefined;
      member.reign = reign;
      if (reign === undefined) continue;
      member.ready = member.hearing = true;
      member.leader = leader.id;
    }
    if (reign === undefined) return;
    leader.leads = true;
    this.medium.elected(leader);
  }

  #nextDue(now: number): number {
    const moments = [...this.peers].flatMap((
      member,
    ) => [member.listensAt, member.stands?.until, member.fetchedAt, member.heededAt]);
    for (const { leader, tellsAt } of this.#reigns) {
      moments.push(leader.lostSince === undefined ? tellsAt : leader.lostSince + SILENT_MS);
    }
    return Math.min(...moments.filter((at) => at !== undefined && at > now).map(Number), Infinity);
  }
}
