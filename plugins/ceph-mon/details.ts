import type { DetailsOf, PluginDetails, Settings } from "quorate";
import type { MonmapEntry } from "./check/mon_status.ts";

/** The facts that the node check reads about a monitor, besides its settings. */
interface MonitorFacts {
  /** The state that the monitor reports, e.g. `probing`. */
  readonly state: string;
  /** The lowest major version that may join. */
  readonly minRelease: number;
  /** The cluster is in stretch mode. */
  readonly stretched: true;
  /** The name of the tiebreaker, in stretch mode. */
  readonly tiebreaker: string;
  /** By name: the entries of the monitor's map that have more than the defaults. */
  readonly entries: Readonly<Record<string, MonmapEntry>>;
  /** The entry of a removed monitor, which the next monitor on this node gets. */
  readonly keptEntry: MonmapEntry;
  /** The path of a file of some storage cluster on the node; empty if there is none. */
  readonly trace: string;
  /** The host runs Proxmox VE. Only read while its monitor is stopped. */
  readonly isProxmox: true;
  /** The host has the directory of an OSD. */
  readonly hasOsds: true;
  /** The monitors have rejected the key of this node. */
  readonly keyRejected: true;
  /** The store uses LevelDB, which Ceph 17 and later cannot open. */
  readonly leveldb: true;
  /** `public_network` from the node's own files, variables and flags. */
  readonly network: string;
  /** `public_network` in the config database, by section: `global`, `mon`, `mon.NAME` or `mon/host:NAME`. */
  readonly storedNetworks: Readonly<Record<string, string>>;
  /** The settings that must be equal in that database, by section. Only the node that has read the database has them. */
  readonly storedSettings: Readonly<Record<string, Settings>>;
  /** Those that the ceph.conf or the unit of a stopped monitor has, and those that Quorate's drop-in gives it. */
  readonly hostSettings: Settings;
  readonly writtenSettings: Settings;
  /** The operator has set `CEPH_ARGS` for the unit of a stopped monitor. */
  readonly hasCephArgs: true;
  /** `ceph-conf` has timed out. */
  readonly isConfigUnread: true;
  /** `public_addr` or `public_addrv`, which Ceph prefers to `public_network`. */
  readonly ownAddress: string;
  /** `public_bind_addr`. If it is set, the monitor may advertise an address that its host does not have. */
  readonly bindAddress: string;
  /** The host's addresses, separated by blanks. Not read while the monitor is in the quorum. */
  readonly addresses: string;
  /** The features that the monitor's map requires, and those that the installed release has. Separated by blanks. */
  readonly needsFeatures: string;
  readonly hasFeatures: string;
  /** `mon_data_avail_crit` for the next start. Of a running monitor, it is read only while the disk is nearly full. */
  readonly leastFreePercent: string;
  /** The addresses and host names in `mon_host`, separated by blanks. */
  readonly monHosts: string;
  /** Why Ceph cannot read the node's config file. */
  readonly badConfig: string;
  /** `keyring` in ceph.conf, on a node without a store, if it names only files that do not exist. */
  readonly lostKeyring: string;
  /** The unknown files in a data directory that has no store. */
  readonly strangers: string;
}
export type MonitorDetails = PluginDetails<MonitorFacts>;

export const detailsOf: DetailsOf<MonitorFacts> = (facts) => facts?.details ?? {};
