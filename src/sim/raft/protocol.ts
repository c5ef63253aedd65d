/**
 * The Raft protocol, as far as the members of a cluster can observe it. The newest committed entry of the log names the
 * members, voters that can reach each other elect a leader, and an entry is committed once a majority holds it. Messages are not
 * modelled: a member that hears the leader has the leader's log.
 *
 * @module
 */
import type { RecordedMember } from "../../model/facts/node.ts";
import { emptyLog, following, isVoter, majority, newer, type SimulatedPeer, votersOf } from "../peer.ts";
import { type BaseMedium, Elections } from "../consensus.ts";

/** What Raft needs from the simulated service. */
export interface RaftMedium extends BaseMedium {
  /** A member's process exits when the member learns of its removal. */
  readonly exitsWhenRemoved: boolean;
  /** What the member on this host publishes about itself after its first start. */
  nameOf(host: string): Pick<RecordedMember, "name" | "clientUrls">;
}

const ELECTION_MS = 1_000;

export class Raft extends Elections<SimulatedPeer, RaftMedium> {
  protected readonly timeoutMs = ELECTION_MS;

  protected mayStand(peer: SimulatedPeer): boolean {
    return isVoter(peer.members, peer.id);
  }

  /** The leader of this peer's cluster, if it has a majority and the peer can hear it. */
  leaderOf(peer: SimulatedPeer): SimulatedPeer | undefined {
    this.catchUp();
    if (peer.leads) return peer.lostSince === undefined ? peer : undefined;
    if (!peer.hearing) return undefined;
    return [...this.peers].find((other) =>
      other.leads && other.id === peer.leader && other.disk.realm === peer.disk.realm &&
      this.linked(other, peer)
    );
  }

  /** Appends an entry to a leader's log. True if a majority holds the entry, and false if that is not known yet. */
  propose(leader: SimulatedPeer, config?: readonly RecordedMember[]): boolean {
    const { disk } = leader;
    // Raft allows one membership change at a time, so the previous one has to be committed first.
    if (config !== undefined && disk.commit !== disk.log) return false;
    const entry = following(disk.log, disk.term, config);
    this.change(() => {
      disk.log = entry;
    });
    return disk.commit.index >= entry.index && leader.leads;
  }

  /** Transfers leadership: `heir` starts an election at once, and the others wait for it. */
  handOver(leader: SimulatedPeer, heir: SimulatedPeer): void {
    this.change(() => {
      this.stepDown(leader, this.medium.world.time.now);
      for (const peer of this.peers) {
        if (peer.disk.realm !== leader.disk.realm) continue;
        peer.hearing = false;
        peer.heard = this.medium.world.time.now - (peer === heir ? 3 : 1) * ELECTION_MS;
        peer.patience = peer === heir ? 0 : 2 * ELECTION_MS;
      }
    });
  }

  /** Since when a peer counts another member as connected. etcd's strict reconfiguration check uses this. */
  connectedSince(peer: SimulatedPeer, id: string, silentMs: number): number | undefined {
    if (peer.id === id) return 0;
    const contact = peer.contacts.get(id);
    if (contact === undefined) return undefined;
    const gone = contact.silent !== undefined && this.medium.world.time.now - contact.silent > silentMs;
    return gone ? undefined : contact.since;
  }

  protected stir(now: number): void {
    const { medium } = this;
    for (;;) {
      const up = [...this.peers].filter((peer) => peer.listensAt <= now && medium.world.awake(peer.host));
      for (const peer of this.peers) peer.hearing = false;
      const leaders = up.filter((peer) => peer.leads).sort((one, other) => other.disk.term - one.disk.term);
      if (leaders.some((candidate) => this.#lead(candidate, up, now))) continue;
      const candidate = up.find((peer) => !peer.leads && !peer.hearing && now >= peer.heard + peer.patience);
      if (candidate === undefined) break;
      if (!this.#stand(candidate, up, now)) {
        candidate.patience = now - candidate.heard + medium.world.random.int(300, 900);
      }
    }
    this.#meet(now);
    this.due = this.nextDue(now);
  }

  /** One round of a leader; true if it has changed something that needs another round. */
  #lead(leader: SimulatedPeer, up: readonly SimulatedPeer[], now: number): boolean {
    const { disk } = leader;
    if (!leader.leads) return false;
    const group = up.filter((peer) =>
      peer === leader || (peer.disk.realm === disk.realm && this.linked(peer, leader))
    );
    if (
      group.some((peer) =>
        peer.disk.term > disk.term && disk.log.config.some((member) => member.id === peer.id)
      )
    ) {
      this.stepDown(leader, now);
      return true;
    }
    const config = disk.commit.config;
    if (!majority(config, group)) return this.givesUp(leader, now);
    leader.lostSince = undefined;
    for (const peer of group) {
      // A leaving member still gets the entry that removes it, because its vote counts for that entry.
      if (peer === leader || ![...disk.log.config, ...config].some((member) => member.id === peer.id)) {
        continue;
      }
      if (peer.leads) this.stepDown(peer, now);
      peer.disk.term = disk.term;
      peer.leader = leader.id;
      peer.hearing = true;
      if (peer.cannotLog || this.fetches(peer, now)) continue;
      if (peer.disk.log === emptyLog) peer.disk.gaps = disk.gaps;
      peer.disk.log = disk.log;
      leader.followers.add(peer.id);
    }
    leader.hearing = true;
    leader.leader = leader.id;
    const holders = group.filter((peer) => peer.disk.log === disk.log);
    if (!majority(config, holders)) return false;
    for (const peer of holders) {
      peer.disk.commit = disk.log;
      peer.ready = true;
    }
    const expelled = group.find((peer) => !disk.log.config.some((member) => member.id === peer.id));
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
  #publish(leader: SimulatedPeer, group: readonly SimulatedPeer[]): boolean {
    const { disk } = leader;
    const nameless = group.find((peer) =>
      peer.disk.log === disk.log &&
      disk.commit.config.some((member) => member.id === peer.id && member.name === "")
    );
    if (nameless === undefined) return false;
    const config = disk.commit.config.map((member) =>
      member.id === nameless.id ? { ...member, ...this.medium.nameOf(nameless.host) } : member
    );
    disk.log = following(disk.log, disk.term, config);
    return true;
  }

  /**
   * Runs the pre-vote and the vote together. A voter votes for a candidate that is not behind it, unless the voter still
   * hears from a leader.
   */
  #stand(peer: SimulatedPeer, up: readonly SimulatedPeer[], now: number): boolean {
    if (!this.mayStand(peer)) return false;
    const voters = up.filter((other) =>
      other !== peer && other.disk.realm === peer.disk.realm && isVoter(peer.members, other.id) &&
      this.linked(peer, other)
    );
    const granted = voters.filter((other) =>
      !other.hearing && (other.leads ? other.lostSince !== undefined : now - other.heard >= ELECTION_MS) &&
      !newer(other.disk.log, peer.disk.log) && (other.disk.log === emptyLog || other.members.some((member) =>
        member.id === peer.id
      ))
    );
    if (granted.length + 1 <= votersOf(peer.members).length / 2) return false;
    const term = Math.max(peer.disk.term, ...voters.map((other) => other.disk.term)) + 1;
    const { disk } = peer;
    disk.term = term;
    disk.log = following(disk.log, term);
    peer.leads = true;
    peer.followers.clear();
    peer.lostSince = undefined;
    for (const other of granted) if (other.leads) this.stepDown(other, now);
    this.medium.elected(peer);
    return true;
  }

  #meet(now: number): void {
    for (const peer of this.peers) {
      for (const member of peer.members) {
        if (member.id === peer.id) continue;
        const other = [...this.peers].find((other) =>
          other.id === member.id && other.disk.realm === peer.disk.realm
        );
        const contact = peer.contacts.get(member.id);
        if (other !== undefined && other.listensAt <= now && this.linked(peer, other)) {
          if (contact === undefined) peer.contacts.set(member.id, { since: now, silent: undefined });
          else contact.silent = undefined;
        } else if (other !== undefined) {
          if (contact !== undefined) contact.silent ??= now;
        } else peer.contacts.delete(member.id);
      }
      if (peer.hearing) peer.patience = Math.max(ELECTION_MS, Math.min(peer.patience, 2 * ELECTION_MS));
    }
  }
}
