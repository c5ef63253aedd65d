/**
 * Which releases of Ceph can read which stores, and which releases can form a quorum together.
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

  /** The lowest release that may join. It rises once all monitors in the monmap run a later release. */
  get least(): number {
    const mons = [...this.ceph.peers];
    const leader = mons.find((member) => member.leads && member.reign !== undefined);
    const all =
      leader?.members.map((one) =>
        mons.find((member) => member.id === one.id && member.reign?.leader === leader)
      ) ?? [];
    const run = all.map((member) => member === undefined ? 0 : releaseOf(this.of(member)));
    if (run.length > 0) this.#least = Math.max(this.#least, Math.min(...run));
    return this.#least;
  }

  /** Why a version cannot run on this host's store. `last`: the version to compare with if the host has no store. */
  cannotRead({ volume: { disk } }: Host, version: string, last = version): string | undefined {
    if (disk !== undefined) last = this.lastOn(disk) ?? last;
    const [from, to] = [releaseOf(last), releaseOf(version)];
    if (to < from) return `Ceph ${version} cannot read the store of ${last}`;
    return to > from + 2 ? `Ceph ${version} is more than two releases after ${last}` : undefined;
  }

  unsuited(host: Host, version: string): string | undefined {
    // An empty node that is not a member may skip releases.
    const isMember = this.ceph.world.record()?.some((member) => member.id === host.name) !== false;
    return this.cannotRead(host, version, isMember ? this.on(host.name) : version) ??
      (releaseOf(version) < this.least ? `the monitors take none older than ${this.least}` : undefined);
  }
}
