/**
 * Which releases of Ceph go with which stores, and with each other.
 *
 * @module
 */
import type { Host } from "../host.ts";
import { Programs } from "../programs.ts";
import type { Ceph } from "./model.ts";

export const releases: readonly string[] = ["16.2.15", "18.2.7", "20.2.4"];

const releaseOf = (version: string): number => Number(version.split(".")[0]);

export class Releases extends Programs {
  #least: number;

  constructor(readonly ceph: Ceph, first: string) {
    super(first);
    this.#least = releaseOf(first);
  }

  /** The lowest release that may join: it rises once all monitors of the list run a later one. */
  get least(): number {
    const mons = [...this.ceph.peers];
    const leader = mons.find((m) => m.leads && m.reign !== undefined);
    const all =
      leader?.members.map((one) => mons.find((m) => m.id === one.id && m.reign?.leader === leader)) ?? [];
    const run = all.map((m) => m === undefined ? 0 : releaseOf(this.of(m)));
    if (run.length > 0) this.#least = Math.max(this.#least, Math.min(...run));
    return this.#least;
  }

  /** Why a version cannot run on what lies on this host. `last`: where nothing lies there, it is to follow this one. */
  cannotRead({ volume: { disk } }: Host, version: string, last = version): string | undefined {
    if (disk !== undefined) last = this.lastOn(disk) ?? last;
    const [from, to] = [releaseOf(last), releaseOf(version)];
    if (to < from) return `Ceph ${version} cannot read the store of ${last}`;
    return to > from + 2 ? `Ceph ${version} is more than two releases after ${last}` : undefined;
  }

  unsuited(host: Host, version: string): string | undefined {
    // An empty node that is not a member may skip releases.
    const isMember = this.ceph.world.record()?.some((m) => m.id === host.name) !== false;
    return this.cannotRead(host, version, isMember ? this.on(host.name) : version) ??
      (releaseOf(version) < this.least ? `the monitors take none older than ${this.least}` : undefined);
  }
}
