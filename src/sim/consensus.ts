/**
 * What the models of Raft, Zab and Paxos have in common.
 *
 * @module
 */
import type { Cluster } from "./model.ts";
import { emptyLog, type SimulatedPeer } from "./peer.ts";

/** The most rounds at one moment of virtual time. Without a limit, a faulty protocol would keep the time from advancing. */
const MOST_REPEATS = 1_000;

/** What every protocol asks of the world, and reports to it. */
export type BaseMedium = Pick<Cluster, "world" | "linked" | "elected">;

/** A protocol sends no messages: it runs when the world changes, and when one of its timeouts is due. */
export abstract class Consensus<P extends SimulatedPeer, M extends BaseMedium = BaseMedium> {
  readonly peers = new Set<P>();
  protected due = Infinity;

  constructor(readonly medium: M) {}

  /** Runs the rounds that are overdue. */
  catchUp(): void {
    for (let repeats = 0; this.due <= this.medium.world.time.now;) {
      const { due } = this;
      this.stir(due);
      repeats = this.due === due ? repeats + 1 : 0;
      if (repeats > MOST_REPEATS) throw new Error(`The simulated protocol makes no progress at ${due} ms`);
    }
  }
  change(happen: () => void): void {
    this.catchUp();
    const { now } = this.medium.world.time;
    for (const peer of this.peers) if (peer.hearing) peer.heard = now;
    happen();
    this.stir(now);
  }
  abstract leaderOf(peer: P): P | undefined;
  /** Makes a write through a leader. True if it is committed. */
  abstract propose(leader: P): boolean;

  protected linked(one: SimulatedPeer, other: SimulatedPeer): boolean {
    return this.medium.linked(one.host, other.host);
  }
  /** Runs the protocol until nothing more happens at this moment, and sets `due`. */
  protected abstract stir(now: number): void;
}

/** Raft and Zab: a leader without a majority steps down, and a voter that hears no leader stands for election. */
export abstract class Elections<P extends SimulatedPeer, M extends BaseMedium> extends Consensus<P, M> {
  /** How long a follower waits for a silent leader, and how long a leader stays without a majority. */
  protected abstract readonly timeoutMs: number;
  protected abstract mayStand(peer: P): boolean;

  protected stepDown(peer: P, now: number): void {
    peer.leads = false;
    peer.leader = undefined;
    peer.lostSince = undefined;
    peer.heard = now;
    peer.patience = this.timeoutMs + this.medium.world.random.int(0, 1_000);
  }

  /** Makes a leader without a majority step down after its timeout. True if it has stepped down. */
  protected givesUp(leader: P, now: number): boolean {
    leader.lostSince ??= now;
    // Use the same sum as nextDue does. A subtraction could be rounded differently.
    if (now < leader.lostSince + this.timeoutMs) return false;
    this.stepDown(leader, now);
    return true;
  }

  /** Whether a follower without data is still fetching the leader's data. */
  protected fetches(peer: P, now: number): boolean {
    return peer.disk.log === emptyLog && now < (peer.fetchedAt ??= now + peer.fetchMs);
  }

  protected nextDue(now: number): number {
    let due = Infinity;
    for (const peer of this.peers) {
      if (peer.listensAt > now) due = Math.min(due, peer.listensAt);
      else if (!this.medium.world.awake(peer.host)) continue;
      else if (peer.leads && peer.lostSince !== undefined) {
        due = Math.min(due, peer.lostSince + this.timeoutMs);
      } else if (!peer.leads && !peer.hearing && this.mayStand(peer)) {
        due = Math.min(due, peer.heard + peer.patience);
      } else if (peer.hearing && peer.disk.log === emptyLog) due = Math.min(due, peer.fetchedAt ?? Infinity);
    }
    return Math.max(due, now);
  }
}
