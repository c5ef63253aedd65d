/**
 * The data on a monitor's disk: its monmap, and all writes in order. The last write may be accepted but not yet committed.
 *
 * @module
 */
import type { RecordedMember } from "../../model/facts/node.ts";
import { type Damage, type Disk, emptyLog, type Entry, type Gap } from "../peer.ts";

/** A list of monitors. Each change raises the epoch by one. A monitor's position in the list is its rank. */
export interface MonMap {
  readonly epoch: number;
  /** The id of the whole storage cluster, which stays when its monitors change. */
  readonly fsid: string;
  /** When the first monmap of this cluster was created, such as `20260101120000`. */
  readonly created: string;
  readonly members: readonly RecordedMember[];
}

/** The cluster id: the fsid, and the creation time of the monmap. */
export const clusterOf = ({ fsid, created }: MonMap): string => `${fsid}T${created}`;

export const names = (map: MonMap, id: string): boolean => map.members.some((member) => member.id === id);

/** Compares monmaps by content, because two leaders may each have completed the same change. */
export const isSame = (one: MonMap, other: MonMap): boolean =>
  one.epoch === other.epoch && one.members === other.members;

/** The map after a change. */
export const next = (map: MonMap, members: readonly RecordedMember[]): MonMap => ({
  ...map,
  epoch: map.epoch + 1,
  members,
});

export class MonitorStore implements Disk {
  /** The highest proposal number that this monitor has promised to follow. */
  term = 0;
  log: Entry = emptyLog;
  commit: Entry = emptyLog;
  gaps: readonly Gap[] | undefined;
  damage: Damage | undefined;
  /** This monitor has been in a quorum at least once. */
  joined = false;
  /** The store was emptied to copy another monitor's data, and that copy is not complete yet. */
  copying = false;

  /** Its own address was added to the copied monmap. */
  listed = false;

  constructor(readonly memberId: string, public map: MonMap) {}

  /** Whether the monitor can find its own address. After a copy it uses the copied monmap, which may not list it. */
  get knowsItself(): boolean {
    return this.joined || this.listed || this.commit === emptyLog ||
      this.commit.config.some((member) => member.id === this.memberId);
  }

  /** A store that was emptied for a copy still has its monmap, and so its cluster id. */
  get clusterId(): string {
    return clusterOf(this.map);
  }
  /** A store that has never been in a quorum shares its history with no other store. */
  get realm(): string {
    return this.joined ? this.clusterId : `made for ${this.memberId}`;
  }
  get pristine(): boolean {
    return !this.joined;
  }
}

export function storeOf(disk: Disk): MonitorStore {
  if (disk instanceof MonitorStore) return disk;
  throw new TypeError("Cannot start a monitor on the data of another service");
}
