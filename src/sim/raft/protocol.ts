/**
 * The Raft protocol, as far as the members of a cluster can observe it. The newest committed entry of the log names the
 * members, voters that can reach each other elect a leader, and an entry is committed once a majority holds it. Messages are not
 * modelled: a member that hears the leader has the leader's log.
 *
 * @module
 */
import type { RecordedMember } from "../../model/node.ts";
import { emptyLog, following, isVoter, majority, newer, type Peer, votersOf } from "../peer.ts";
import { type BaseMedium, Elections } from "../consensus.ts";

/** What Raft needs from the simulated service. */
export interface Medium extends BaseMedium {
  /** A member's process exits when the member learns of its removal. */
  readonly exitsWhenRemoved: boolean;
  /** What the member on this host publishes about itself after its first start. */
  nameOf(host: string): Pick<RecordedMember, "name" | "clientUrls">;
}

const ELECTION_MS = 1_000;

export class Raft extends Elections<Peer, Medium> {
  protected readonly timeoutMs = ELECTION_MS;

  protected mayStand(peer: Peer): boolean {
    return isVoter(peer.members, peer.id);
  }

  /** The leader of this peer's cluster, if it has a majority and the peer can hear it. */
  leaderOf(peer: Peer): Peer | undefined {
    this.catchUp();
    return peer.leads
      ? peer.lostSince === undefined ? peer : undefined
      : peer.hearing
      ? [...this.peers].find((p) =>
        p.leads && p.id === peer.leader && p.disk.realm === peer.disk.realm && this.linked(p, peer)
      )
      : undefined;
  }

  /** Appends to a leader's log: true when a majority holds it, false when that is not known yet. */
  propose(leader: Peer, config?: readonly RecordedMember[]): boolean {
    const { disk } = leader;
    // One change of members at a time: the last one has to be committed first.
    if (config !== undefined && disk.commit !== disk.log) return false;
    const entry = following(disk.log, disk.term, config);
    this.change(() => {
      disk.log = entry;
    });
    return disk.commit.index >= entry.index && leader.leads;
  }

  /** Transfers leadership: `heir` starts an election at once, and the others wait for it. */
  handOver(leader: Peer, heir: Peer): void {
    this.change(() => {
      this.stepDown(leader, this.medium.world.time.now);
      for (const p of this.peers) {
        if (p.disk.realm !== leader.disk.realm) continue;
        p.hearing = false;
        p.heard = this.medium.world.time.now - (p === heir ? 3 : 1) * ELECTION_MS;
        p.patience = p === heir ? 0 : 2 * ELECTION_MS;
      }
    });
  }

  /** Since when a peer counts another member as connected. etcd's strict reconfiguration check uses this. */
  connectedSince(peer: Peer, id: string, silentMs: number): number | undefined {
    if (peer.id === id) return 0;
    const contact = peer.contacts.get(id);
    if (contact === undefined) return undefined;
    const gone = contact.silent !== undefined && this.medium.world.time.now - contact.silent > silentMs;
    return gone ? undefined : contact.since;
  }

  protected stir(now: number): void {
    const { medium } = this;
    for (;;) {
      const up = [...this.peers].filter((p) => p.listensAt <= now && medium.world.awake(p.host));
      for (const p of this.peers) p.hearing = false;
      const leaders = up.filter((p) => p.leads).sort((a, b) => b.disk.term - a.disk.term);
      if (leaders.some((l) => this.#lead(l, up, now))) continue;
      const candidate = up.find((p) => !p.leads && !p.hearing && now >= p.heard + p.patience);
      if (candidate === undefined) break;
      if (!this.#stand(candidate, up, now)) {
        candidate.patience = now - candidate.heard + medium.world.random.int(300, 900);
      }
    }
    this.#meet(now);
    this.due = this.nextDue(now);
  }

  /** One round of a leader; true if it has changed something that needs another round. */
  #lead(leader: Peer, up: readonly Peer[], now: number): boolean {
    const { disk } = leader;
    if (!leader.leads) return false;
    const group = up.filter((p) => p === leader || (p.disk.realm === disk.realm && this.linked(p, leader)));
    if (group.some((p) => p.disk.term > disk.term && disk.log.config.some((m) => m.id === p.id))) {
      this.stepDown(leader, now);
      return true;
    }
    const config = disk.commit.config;
    if (!majority(config, group)) return this.givesUp(leader, now);
    leader.lostSince = undefined;
    for (const p of group) {
      // A leaving member still gets the entry that removes it, because its vote counts for that entry.
      if (p === leader || ![...disk.log.config, ...config].some((m) => m.id === p.id)) continue;
      if (p.leads) this.stepDown(p, now);
      p.disk.term = disk.term;
      p.leader = leader.id;
      p.hearing = true;
      if (p.cannotLog || this.fetches(p, now)) continue;
      if (p.disk.log === emptyLog) p.disk.gaps = disk.gaps;
      p.disk.log = disk.log;
      leader.followers.add(p.id);
    }
    leader.hearing = true;
    leader.leader = leader.id;
    const holders = group.filter((p) => p.disk.log === disk.log);
    if (!majority(config, holders)) return false;
    for (const p of holders) {
      p.disk.commit = disk.log;
      p.ready = true;
    }
    const expelled = group.find((p) => !disk.log.config.some((m) => m.id === p.id));
    if (expelled !== undefined && this.medium.exitsWhenRemoved) {
      this.peers.delete(expelled);
      this.medium.world.expel(expelled, `member ${expelled.id}`);
      return true;
    }
    if (isVoter(leader.members, leader.id)) return this.#publish(leader, group);
    this.stepDown(leader, now);
    return true;
  }

  /** A running member publishes its name through the log. From then on it counts as started. */
  #publish(leader: Peer, group: readonly Peer[]): boolean {
    const { disk } = leader;
    const nameless = group.find((p) =>
      p.disk.log === disk.log && disk.commit.config.some((m) => m.id === p.id && m.name === "")
    );
    if (nameless === undefined) return false;
    const config = disk.commit.config.map((m) =>
      m.id === nameless.id ? { ...m, ...this.medium.nameOf(nameless.host) } : m
    );
    disk.log = following(disk.log, disk.term, config);
    return true;
  }

  /** Pre-vote and vote in one: a voter votes for a candidate that is not behind it, unless it hears a leader. */
  #stand(peer: Peer, up: readonly Peer[], now: number): boolean {
    if (!this.mayStand(peer)) return false;
    const voters = up.filter((q) =>
      q !== peer && q.disk.realm === peer.disk.realm && isVoter(peer.members, q.id) && this.linked(peer, q)
    );
    const granted = voters.filter((q) =>
      !q.hearing && (q.leads ? q.lostSince !== undefined : now - q.heard >= ELECTION_MS) &&
      !newer(q.disk.log, peer.disk.log) && (q.disk.log === emptyLog || q.members.some((m) =>
        m.id === peer.id
      ))
    );
    if (granted.length + 1 <= votersOf(peer.members).length / 2) return false;
    const term = Math.max(peer.disk.term, ...voters.map((q) => q.disk.term)) + 1;
    const { disk } = peer;
    disk.term = term;
    disk.log = following(disk.log, term);
    peer.leads = true;
    peer.followers.clear();
    peer.lostSince = undefined;
    for (const q of granted) if (q.leads) this.stepDown(q, now);
    this.medium.elected(peer);
    return true;
  }

  #meet(now: number): void {
    for (const p of this.peers) {
      for (const m of p.members) {
        if (m.id === p.id) continue;
        const other = [...this.peers].find((q) => q.id === m.id && q.disk.realm === p.disk.realm);
        const contact = p.contacts.get(m.id);
        if (other !== undefined && other.listensAt <= now && this.linked(p, other)) {
          if (contact === undefined) p.contacts.set(m.id, { since: now, silent: undefined });
          else contact.silent = undefined;
        } else if (other !== undefined) {
          if (contact !== undefined) contact.silent ??= now;
        } else p.contacts.delete(m.id);
      }
      if (p.hearing) p.patience = Math.max(ELECTION_MS, Math.min(p.patience, 2 * ELECTION_MS));
    }
  }
}
