/**
 * What the models of Raft, Zab and Paxos have in common, and the simulated services that run them.
 *
 * @module
 */
import type { Host } from "./host.ts";
import type { Peer } from "./peer.ts";
import type { Programs } from "./programs.ts";
import type { World } from "./world.ts";

/** What every protocol asks of the world, and reports to it. */
export type BaseMedium = Pick<BaseCluster, "time" | "random" | "linked" | "awake" | "elected">;

/** A protocol sends no messages: it runs when the world changes, and when one of its timeouts is due. */
export abstract class Consensus<M extends BaseMedium> {
  protected due = Infinity;

  constructor(readonly medium: M) {}

  /** Lets everything happen that was due before now. */
  catchUp(): void {
    while (this.due <= this.medium.time.now) this.stir(this.due);
  }
  protected linked(a: Peer, b: Peer): boolean {
    return this.medium.linked(a.host, b.host);
  }
  /** Runs the protocol until nothing more happens at this moment, and sets `due`. */
  protected abstract stir(now: number): void;
}

export abstract class BaseCluster {
  abstract readonly programs: Pick<Programs, "on">;

  constructor(readonly world: World) {}

  get time() {
    return this.world.time;
  }
  get random() {
    return this.world.random;
  }
  installed(h: Host): string {
    return this.programs.on(h.name);
  }
  /** Both directions between two hosts are open, and both are awake. */
  linked(a: string, b: string): boolean {
    return this.world.linked(a, b);
  }
  awake(host: string): boolean {
    return this.world.awake(host);
  }
  elected(peer: Peer): void {
    this.world.elected(peer);
  }
}
