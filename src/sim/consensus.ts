/**
 * What the models of Raft, Zab and Paxos have in common.
 *
 * @module
 */
import type { Cluster } from "./model.ts";
import { emptyLog, type Peer } from "./peer.ts";

/** A protocol that is due so often at one moment would never let time pass. */
const MOST_REPEATS = 1_000;

/** What every protocol asks of the world, and reports to it. */
export type BaseMedium = Pick<Cluster, "world" | "linked" | "elected">;

/** A protocol sends no messages: it runs when the world changes, and when one of its timeouts is due. */
export abstract class Consensus<P extends Peer, M extends BaseMedium = BaseMedium> {
  readonly peers = new Set<P>();
  protected due = Infinity;

  constructor(readonly medium: M) {}

  /** Lets everything happen that was due before now. */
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
    for (const p of this.peers) if (p.hearing) p.heard = now;
    happen();
    this.stir(now);
  }
  abstract leaderOf(peer: P): P | undefined;
  /** A write through a leader: true when it is committed. */
  abstract propose(leader: P): boolean;

  protected linked(a: Peer, b: Peer): boolean {
    return this.medium.linked(a.host, b.host);
  }
  /** Runs the protocol until nothing more happens at this moment, and sets `due`. */
  protected abstract stir(now: number): void;
}

/** Raft and Zab: a leader without a majority steps down, and a voter that hears no leader stands for election. */
export abstract class Elections<P extends Peer, M extends BaseMedium> extends Consensus<P, M> {
  /** How long a silent leader is followed, and a leader without a majority goes on. */
  protected abstract readonly timeoutMs: number;
  protected abstract mayStand(peer: P): boolean;

  protected stepDown(p: P, now: number): void {
    p.leads = false;
    p.leader = undefined;
    p.lostSince = undefined;
    p.heard = now;
    p.patience = this.timeoutMs + this.medium.world.random.int(0, 1_000);
  }

  /** For a leader without a majority: true when it has stepped down. */
  protected givesUp(leader: P, now: number): boolean {
    leader.lostSince ??= now;
    // The same sum as in nextDue: a difference may be rounded the other way.
    if (now < leader.lostSince + this.timeoutMs) return false;
    this.stepDown(leader, now);
    return true;
  }

  /** A follower without data is still fetching the leader's. */
  protected fetches(p: P, now: number): boolean {
    return p.disk.log === emptyLog && now < (p.fetchedAt ??= now + p.fetchMs);
  }

  protected nextDue(now: number): number {
    let due = Infinity;
    for (const p of this.peers) {
      if (p.listensAt > now) due = Math.min(due, p.listensAt);
      else if (!this.medium.world.awake(p.host)) continue;
      else if (p.leads && p.lostSince !== undefined) due = Math.min(due, p.lostSince + this.timeoutMs);
      else if (!p.leads && !p.hearing && this.mayStand(p)) due = Math.min(due, p.heard + p.patience);
      else if (p.hearing && p.disk.log === emptyLog) due = Math.min(due, p.fetchedAt ?? Infinity);
    }
    return Math.max(due, now);
  }
}
