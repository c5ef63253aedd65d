/**
 * The versions of etcd on the hosts, and the cluster version.
 *
 * @module
 */
import type { SimulatedPeer } from "../peer.ts";
import { Programs } from "../programs.ts";
import { minorOf } from "./versions.ts";

export class EtcdPrograms extends Programs {
  readonly #agreed = new Map<string, number>();
  readonly #back = new Map<string, number>();

  /** The minor version to which a cluster is being downgraded, until all its members run it. */
  goesBackTo(realm: string): number | undefined {
    return this.#back.get(realm);
  }
  goBack(realm: string, minor: number): void {
    this.#back.set(realm, minor);
    this.#agreed.set(realm, minor);
  }
  cancelGoingBack(realm: string): boolean {
    return this.#back.delete(realm);
  }

  /** Called while all voters run: the cluster version rises to their oldest minor version. It only falls by a downgrade. */
  agree(realm: string, voters: readonly SimulatedPeer[]): void {
    const downgradeTarget = this.#back.get(realm);
    if (downgradeTarget !== undefined) {
      if (voters.every((p) => minorOf(this.of(p)) === downgradeTarget)) this.#back.delete(realm);
      return;
    }
    const oldest = Math.min(...voters.map((p) => minorOf(this.of(p))));
    this.#agreed.set(realm, Math.max(oldest, this.#agreed.get(realm) ?? 0));
  }
  /** The cluster version. */
  agreed(realm: string): number | undefined {
    return this.#agreed.get(realm);
  }
  /**
   * Whether a version cannot run in this cluster, because it is older than the cluster version, or newer by two minor
   * versions.
   */
  unfit(realm: string, program: string): boolean {
    const agreed = this.#agreed.get(realm) ?? minorOf(program);
    return minorOf(program) < agreed || minorOf(program) > agreed + 1;
  }
}
