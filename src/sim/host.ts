/**
 * A simulated host: what a node check can see of one, and what systemd does with the service's unit.
 *
 * @module
 */
import type { DataPlace, HostNode } from "../model/node.ts";
import type { RunHistory } from "./checks/invariants.ts";
import type { Disk, Entry, SimulatedPeer } from "./peer.ts";

/** A file system that a data directory can be on. */
interface Volume {
  /** What is mounted, and where. */
  readonly mount: string;
  /** Another one after the disk was replaced. */
  fsUuid: string;
  disk: Disk | undefined;
  /** Files that are in the data directory before there is any data, and are lost with it. */
  readonly files: Map<string, string>;
  /** What was set aside beside it, the newest last. */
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
 * The place of the data, as a mark records it. The id is a device number, as on XFS. All volumes have the same one, because a
 * boot can give a number to another device.
 */
export const placeOf = ({ mount, fsUuid }: Volume): DataPlace => ({
  dataPath: "data",
  fsId: "81100000000",
  mount,
  fsUuid,
});

export type Mark = ReadonlyMap<string, string>;
/** How long a unit gives a start, if nobody says otherwise: less than `policy.joinTimeout`, as on real hosts. */
export const UNIT_LIMIT_MS = 40_000;
type Restart = "on-abnormal" | "always" | "no";

export class Host {
  readonly name: string;
  /** Undefined: the host reports no machine, so the latches have no roster. */
  machineId: string | undefined;
  /** This data was written at another address, because the machine was renumbered or cloned. */
  moved: { readonly disk: Disk | undefined; readonly from: string; readonly isClone?: true } | undefined;
  /** Powered on; a frozen one is on and does nothing. */
  up = true;
  frozen = false;
  /** A signal has stopped the process of the service. The host itself works. */
  suspended = false;
  peer: SimulatedPeer | undefined;
  /** Settings that the running process was started with. */
  told: ReadonlyMap<string, string> | undefined;
  readonly env = new Map<string, string>();
  readonly marks = new Map<string, Mark>();
  /** Files outside of the data directory, and the newest entry that a snapshot in one holds. */
  readonly files = new Map<string, Entry>();
  volume: Volume;
  /** The host's data disk. It differs from `volume` while it is not mounted. */
  own: Volume;
  /** The data that a recovery has prepared, and not yet activated. */
  next: Disk | undefined;
  full = false;
  /** How often a fault has edited its settings. */
  edits = 0;
  /** Why the service exits at each start, such as an unreadable key. A running process is not affected. */
  broken: string | undefined;
  /** That fault is a limit which a start on empty data stays within. */
  startsEmpty = false;
  /** A manager has seen the unit start on empty data, so it cannot know of a later fault. */
  wasStartedEmpty = false;
  /** A manager has tested the next start, so it cannot know of a later fault. */
  passedRestartPreflight = false;
  /** Why the last start has failed. */
  lastError: string | undefined;
  /** Since when a firewall lets no connection in but SSH. Connections that the host opens work. */
  closedSince: number | undefined;
  fence = false;
  /** The content of the service's lock file. */
  lockLine = "";
  /** By node: when a manager has noted here that its member has returned. Lost with the power. */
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
  /** When the unit was last started, how often systemd has done so since somebody else did, and after how long it gives up. */
  startedAt = -Infinity;
  restarts = 0;
  limitMs = UNIT_LIMIT_MS;
  /** The start that was last given more time, by its turn. */
  lifted = -1;
  /** When a person stopped and disabled the unit, until that is taken back. */
  stoppedByPerson: number | undefined;
  /** Counts how often its disk lost its data. */
  losses: number;
  /** When that was last. */
  lostAt = -Infinity;
  /** Counts how often it was switched on. */
  boots = 0;
  /** Counts starts and stops: what was begun before the last of them is void. */
  turn = 0;
  lock: { readonly holder: string; readonly by: RunHistory } | undefined;

  constructor(readonly node: HostNode, fsUuid: string) {
    this.name = node.name;
    // Hosts differ in whether the first loss takes the disk with it.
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
  /** Its process has ended, and systemd starts it again in a moment. */
  get returns(): boolean {
    const { active, restart, result } = this.unit;
    return this.up && active === "failed" &&
      (restart === "always" || (restart === "on-abnormal" && (result === "signal" || result === "timeout")));
  }
  /** Any process of the service lives. */
  get process(): boolean {
    return this.peer !== undefined || this.unit.active === "activating";
  }
}
