/**
 * What a monitor has on its disk: its list of monitors, and all writes in their order. The last one may be accepted and not
 * committed.
 *
 * @module
 */
import type { RecordedMember } from "../../model/node.ts";
import { type Damage, type Disk, emptyLog, type Entry, type Gap } from "../peer.ts";

/** A list of monitors. Each change makes the next epoch. A monitor's place in it is its rank. */
export interface MonMap {
  readonly epoch: number;
  /** Of the whole storage cluster, which outlives its monitors. */
  readonly fsid: string;
  /** When the first map of these monitors was made: `20260101120000`. */
  readonly created: string;
  readonly members: readonly RecordedMember[];
}

/** The cluster id: the fsid, and the creation time of the monmap. */
export const clusterOf = ({ fsid, created }: MonMap): string => `${fsid}T${created}`;

export const names = (map: MonMap, id: string): boolean => map.members.some((member) => member.id === id);

/** The same change may have been finished by two leaders. */
export const isSame = (one: MonMap, other: MonMap): boolean =>
  one.epoch === other.epoch && one.members === other.members;

/** The map after a change. */
export const next = (map: MonMap, members: readonly RecordedMember[]): MonMap => ({
  ...map,
  epoch: map.epoch + 1,
  members,
});

export class MonitorStore implements Disk {
  /** The highest number of a proposal that it has promised to follow. */
  term = 0;
  log: Entry = emptyLog;
  commit: Entry = emptyLog;
  gaps: readonly Gap[] | undefined;
  damage: Damage | undefined;
  /** It was in a quorum once. */
  joined = false;
  /** It was emptied for a copy of another monitor's data, which is not whole yet. */
  copying = false;

  /** Its own address was added to the copied monmap. */
  listed = false;

  constructor(readonly memberId: string, public map: MonMap) {}

  /** After the copy it uses the copied monmap. If that does not list it, it finds no address. */
  get knowsItself(): boolean {
    return this.joined || this.listed || this.commit === emptyLog ||
      this.commit.config.some((member) => member.id === this.memberId);
  }

  /** A store that was emptied for a copy has kept its list of monitors. */
  get clusterId(): string {
    return clusterOf(this.map);
  }
  /** A store that has never been in a quorum has no part in any history. */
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
