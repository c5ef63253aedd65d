/**
 * A simulated host: the state that a node check can see, and the state of the service's systemd unit.
 *
 * @module
 */
import type { DataPlace, HostNode } from "../model/facts/node.ts";
import type { RunHistory } from "./checks/invariants.ts";
import type { OwnCluster } from "./faults/own_cluster.ts";
import type { Disk, Entry, SimulatedPeer } from "./peer.ts";

/** A file system that a data directory can be on. */
interface Volume {
  /** The mounted device and its mount point. */
  readonly mount: string;
  /** The id of the file system. It changes when the disk is replaced. */
  fsUuid: string;
  disk: Disk | undefined;
  /** Files that are in the data directory before there is any data, and are lost with it. */
  readonly files: Map<string, string>;
  /** This root disk has another device number than the unmounted data disk. A boot ends that. */
  hasOwnNumber?: boolean;
  /** The data directories that were set aside on this file system, the newest last. */
  aside: readonly SetAside[];
}

/** Empties the data directory. */
export function erase(volume: Volume): void {
  volume.disk = undefined;
  volume.files.clear();
}

/** Data that was set aside, under the name that a real node gives it. */
interface SetAside {
  readonly path: string;
  readonly at: string;
  readonly disk: Disk;
}

/**
 * The place of the data, as a mark records it. The id is a device number, as on XFS. After a boot, each volume has the same
 * number, because a boot can give a number to another device.
 */
export const placeOf = ({ mount, fsUuid, hasOwnNumber }: Volume): DataPlace => ({
  dataPath: "data",
  fsId: hasOwnNumber ? "80100000000" : "81100000000",
  mount,
  fsUuid,
});

export type Mark = ReadonlyMap<string, string>;
/** The unit's default time limit for a start. It is shorter than `policy.joinTimeout`, as on real hosts. */
export const UNIT_LIMIT_MS = 40_000;
type Restart = "on-abnormal" | "always" | "no";

export class Host {
  readonly name: string;
  /** If undefined, the host reports no machine, so the latches have no roster. */
  machineId: string | undefined;
  /** This data was written at another address, because the machine was renumbered or cloned. */
  moved: { readonly disk: Disk | undefined; readonly from: string; readonly isClone?: true } | undefined;
  /** The host is powered on. A frozen host is on, but does nothing. */
  up = true;
  frozen = false;
  /** A signal has stopped the process of the service. The host itself works. */
  suspended = false;
  peer: SimulatedPeer | undefined;
  /** Settings that the running process was started with. */
  told: ReadonlyMap<string, string> | undefined;
  readonly env = new Map<string, string>();
  readonly marks = new Map<string, Mark>();
  /** The snapshots outside the data directory, by path, each with the newest entry that it holds. */
  readonly files = new Map<string, Entry>();
  volume: Volume;
  /** The host's data disk. It differs from `volume` while it is not mounted. */
  own: Volume;
  /** The data that a recovery has prepared, and not yet activated. */
  next: Disk | undefined;
  full = false;
  /** How often a fault has edited the service's settings on this host. */
  edits = 0;
  /** Why the service exits at each start, such as an unreadable key. A running process is not affected. */
  broken: string | undefined;
  /** The fault in `broken` is a resource limit, and a start on empty data stays within that limit. */
  startsEmpty = false;
  /** A manager has seen the unit start on empty data, so it cannot know of a later fault. */
  wasStartedEmpty = false;
  /** A manager has tested the next start, so it cannot know of a later fault. */
  passedRestartPreflight = false;
  /** Why the last start has failed. */
  lastError: string | undefined;
  /** Since when a firewall has blocked all incoming connections except SSH. Outgoing connections still work. */
  closedSince: number | undefined;
  /** The host's settings make an empty member start a cluster of its own (faults/own_cluster.ts). */
  electsItself: "withSameId" | "withOtherId" | undefined;
  ownCluster: OwnCluster | undefined;
  /** How often the data of such a cluster was set aside. */
  keptClusters = 0;
  fence = false;
  /** The content of the service's lock file. */
  lockLine = "";
  /** By node: when a manager noted on this host that the node's member has returned. A power failure erases these notes. */
  readonly returnNotes = new Map<string, number>();
  unit: {
    loaded: boolean;
    enabled: boolean;
    active: "inactive" | "activating" | "active" | "failed";
    result: string;
    restart: Restart;
  } = { loaded: true, enabled: false, active: "inactive", result: "success", restart: "on-abnormal" };
  clockMs = 0;
  /** The added delay of each message to or from the host. */
  slowMs = 0;
  /** How long a start needs to load the data. Infinity: it hangs. */
  loadsMs = 0;
  /** When the present process has loaded its data. */
  loadedAt = 0;
  /**
   * When the unit was last started, how often systemd has restarted it automatically since then, and the time limit of a
   * start.
   */
  startedAt = -Infinity;
  restarts = 0;
  limitMs = UNIT_LIMIT_MS;
  /** The `turn` of the last start whose time limit was extended. */
  lifted = -1;
  /** When an operator stopped and disabled the unit. Undefined once the unit is enabled again. */
  stoppedByPerson: number | undefined;
  /** How often the host's disk has lost its data. */
  losses: number;
  /** When the disk last lost its data. */
  lostAt = -Infinity;
  /** The others have acknowledged a write while this host had no data, and its service has not run since. */
  wasServedWithout = false;
  /** How often the host was powered on. */
  boots = 0;
  /** Counts the starts and stops of the unit. A scheduled event of an earlier start or stop is ignored. */
  turn = 0;
  lock: { readonly holder: string; readonly by: RunHistory } | undefined;

  constructor(readonly node: HostNode, fsUuid: string) {
    this.name = node.name;
    // Every second loss also replaces the disk. On half of the hosts, that is the first loss.
    this.losses = Number(/\d*$/.exec(node.name)?.[0] ?? 0) % 2;
    this.own = this.volume = { mount: "/ /data", fsUuid, disk: undefined, files: new Map(), aside: [] };
  }
  /** A new operating system, on which the data directory is empty. By default it is on the root file system. */
  install(fsUuid: string, mount = "/ /"): void {
    this.machineId ??= this.name;
    this.own = this.volume = { mount, fsUuid, disk: undefined, files: new Map(), aside: [] };
    for (const files of [this.marks, this.env, this.files]) files.clear();
    this.unit.enabled = false;
  }
  get awake(): boolean {
    return this.up && !this.frozen;
  }
  /** Whether the process has exited, and systemd is about to restart it. */
  get returns(): boolean {
    const { active, restart, result } = this.unit;
    return this.up && active === "failed" &&
      (restart === "always" || (restart === "on-abnormal" && (result === "signal" || result === "timeout")));
  }
  /** Whether any process of the service is running. */
  get process(): boolean {
    return this.peer !== undefined || this.unit.active === "activating" || this.servesAlone;
  }
  get servesAlone(): boolean {
    return this.ownCluster?.disk === this.volume.disk && this.ownCluster !== undefined &&
      this.unit.active === "active";
  }
}
