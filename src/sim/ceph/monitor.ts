/**
 * A running monitor, and the quorum that it is in.
 *
 * @module
 */
import type { RecordedMember } from "../../model/facts/node.ts";
import { SimulatedPeer } from "../peer.ts";
import { type MonitorStore, type MonMap, names } from "./store.ts";

export interface Reign {
  readonly leader: Mon;
  /** All of these monitors have to accept a write. */
  readonly members: readonly Mon[];
  /** Until this time, only the leader knows that the last write is committed. */
  tellsAt: number;
}

/** A running monitor. */
export class Mon extends SimulatedPeer {
  /** The newest monmap that this monitor has received. */
  map: MonMap;
  reign: Reign | undefined;
  /** An election that this monitor is going to win: the number of monitors in it, and the time at which it ends. */
  stands: { readonly with: number; readonly until: number } | undefined;
  /** It has contacted no monitor yet, so it accepts the monmap of any quorum. */
  seeded: boolean;

  constructor(
    host: string,
    readonly store: MonitorStore,
    listensAt: number,
    fetchMs: number,
    /** The time from which the other monitors answer this one. They never do if its release is too old. */
    readonly heededAt: number,
  ) {
    super(host, store, listensAt, fetchMs, 0);
    this.map = store.map;
    this.seeded = !store.joined;
  }
  override get members(): readonly RecordedMember[] {
    return this.map.members;
  }
  get rank(): number {
    return this.map.members.findIndex((member) => member.id === this.id);
  }
}

/** Whether `mon` receives the monmap of `other`, and accepts it. */
export function takesFrom(mon: Mon, other: Mon): boolean {
  const isNewer = other.map.epoch > mon.map.epoch;
  const isOutside = other.reign === undefined;
  // A monitor in a quorum learns of a newer monmap from one that calls an election.
  if (mon.reign !== undefined) {
    return isNewer && isOutside && names(mon.map, other.id) && names(other.map, mon.id);
  }
  // The only monitor of a monmap contacts no other.
  if (mon.members.length === 1 && mon.rank === 0) return false;
  const areInTouch = names(mon.map, other.id) || (isOutside && names(other.map, mon.id));
  return areInTouch && other.store.joined && (isNewer || mon.seeded);
}

/** `addresses`: such as `[v2:10.0.0.14:3300,v1:10.0.0.14:6789]`. */
export function monitorAt(id: string, addresses: string): RecordedMember {
  const urls = addresses.slice(1, -1).split(",");
  return { id, name: id, role: "voter", peerUrls: urls, clientUrls: urls };
}
