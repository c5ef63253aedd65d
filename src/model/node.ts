/**
 * The facts that one check of a node reports about one service (`src/node`). A value that could not be read is `unknown`,
 * never a default.
 *
 * @module
 */
import type { Trouble } from "./fleet.ts";
import type { Tri } from "./tri.ts";
import type { Hold, MaintenanceEntry } from "./maintenance.ts";
import type { Connections } from "./clients.ts";
import type { Fingerprint, Identity, RecordedMember, ServiceView } from "./service_view.ts";
import type { Notice } from "./notice.ts";
import type { LatchHistory, Position } from "./position.ts";

export { type Expiry, EXPIRY_WARNING_MS, type Notice } from "./notice.ts";
export type * from "./service_view.ts";

/** A host of the config. */
export interface HostNode {
  readonly name: string;
  /** The name or address for SSH. */
  readonly host: string;
  /** The address in the member's peer and client URLs. */
  readonly address: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Set for a host that the config no longer has (S17): the name that it had there. */
  readonly formerName?: string;
  /** The id of the member that such a host had. */
  readonly formerId?: string;
  /** The manager's record of such a host. S33 decides whether a run may change it. */
  readonly former?: FormerHost;
}

/** What a manager has recorded about the member on a host. */
export interface FormerHost extends Identity {
  readonly machine: string;
  /** The operator has given the host up in the `recover` or `restore` that replaced its cluster. */
  readonly isGivenUp: boolean;
}

/** A member's data that is not at the member's recorded address, and is not proven to be on the member's machine. */
export interface PossibleCopy extends Identity {
  readonly recordedAt: string;
  /** The node's machine, compared with the roster. `shared`: the ids are equal, but another voter has that id too. */
  readonly machine: "same" | "shared" | "other" | "unknown";
  /** Whether the member's port answers at the recorded address. */
  readonly original: "answers" | "silent" | "untested";
}

/** The location of a member's data (S3). `src/node/mount_proof.ts` compares a recorded one with the present one. */
export interface DataPlace {
  readonly dataPath: string;
  /** `stat -f -c %i`: the id of the file system that holds the data directory. Some file systems give the device's number. */
  readonly fsId: string;
  /** `ROOT POINT`, as `/proc/self/mountinfo` has them: what of the file system is mounted, and where. */
  readonly mount?: string;
  /** Undefined for a file system without one, and where the node cannot tell. */
  readonly fsUuid?: string;
  /** Where the log was, for a service whose log has its own directory. */
  readonly log?: Omit<DataPlace, "log">;
}

/** The place of one directory whose mount is known. */
export type MountedDisk = Omit<DataPlace, "log"> & { readonly mount: string };

/** The machine of a node. */
export interface Machine {
  /** Undefined if the host has no usable id. */
  readonly id: string | undefined;
  /** Set if the firmware has only a placeholder for its UUID. Records of release 0.6.0 have this value, or none, in place of `id`. */
  readonly placeholderId?: string;
  /** The place of the data, and then that of a separate log. */
  readonly disks: readonly MountedDisk[];
  /** The places of other data of the member's process, such as a Kafka broker's topics. */
  readonly otherDisks?: readonly (MountedDisk & { readonly isUnused?: true })[];
  /** The data directory is a symbolic link. */
  readonly hasLinkedData?: true;
  /** The UUIDs of the file systems that udev knows. Only read on a node without a latch. */
  readonly attached: readonly string[];
}

/** What the latches record about one voter (`roster.ts`). */
export interface RosterEntry {
  readonly member: string;
  readonly node: string;
  readonly peerUrl: string;
  readonly machine: Machine["id"];
  readonly disks: Machine["disks"];
  readonly otherDisks?: readonly MountedDisk[];
}

/** The mark that Quorate writes on a node when it first finds a healthy member there (S3). */
export interface Latch extends Identity, DataPlace {
  /** The voters' nodes when the latch was written: evidence of the size of a cluster that does not answer. */
  readonly voters: readonly string[];
  readonly roster?: readonly RosterEntry[];
  readonly history?: LatchHistory;
  /**
   * The clusters that `recover` or `restore` has replaced with this one (S19). Their members are retired wherever they
   * appear.
   */
  readonly former?: readonly string[];
  /**
   * The latch must be written again: it is from version 0.1.0, which recorded no `mount`, or the log has moved, or an
   * interrupted fence has left the member running.
   */
  readonly outdated?: true;
}

/** What Quorate writes on every node before a bootstrap touches any of them. */
export interface Intent {
  readonly token: string;
  /** Node names, in config order. */
  readonly members: readonly string[];
}

export interface UnitFacts {
  /** As systemd calls the unit. Left out: unknown, or another supervisor. */
  readonly name?: string;
  readonly load: "loaded" | "masked" | "not-found" | "unknown";
  readonly active: "active" | "activating" | "deactivating" | "inactive" | "failed" | "unknown";
  /** `systemctl is-enabled`: enabled, disabled, masked, static … */
  readonly enabled: string;
  readonly restarts: number | undefined;
  /** systemd's `Result=`: success, exit-code, signal, timeout … */
  readonly result: string;
  readonly mainPid: number | undefined;
  /** Active units that systemd stops together with this one, directly or through another unit. Left out: none. */
  readonly dependents?: readonly string[];
  /** Why it does not start at boot, and what enables it. Under systemd, only for an enabled unit whose target is disabled. */
  readonly disabled?: { readonly what: string; readonly now: string };
  /** The file with which Quorate has overridden the member's settings for one start only. Left out: there is none. */
  readonly temporaryOverride?: string;
  /** The command with which an operator stops the member and keeps it stopped. Left out: that of systemd. */
  readonly stopCommand?: string;
}

export interface DataFacts {
  /**
   * `pristine`: a package's own default, never written to; counts as empty, and is set aside all the same (S1).
   *
   * `blank`: the ids of a member are there, but its data is not. Either the member was started on a wiped disk, or it has
   * lost one of its two disks. It must not start under its old id: it could vote a second time, because it has forgotten its
   * votes.
   *
   * `damaged`: the data is there, and an error says that the service cannot use it. If the data no longer
   * says whose it is, `identity` comes from the latch.
   */
  readonly state: "present" | "empty" | "pristine" | "blank" | "damaged" | "unknown";
  /** Read from the disk itself; `none` where there is no data, `unknown` where it cannot be read. */
  readonly identity: Identity | "none" | "unknown";
  /** These ids are those of any package's default, so they are no proof of a copy. */
  readonly common?: true;
  readonly place: DataPlace | undefined;
  /** `state` is unknown only because the files cannot be read: they are there, and in the right place. */
  readonly unreadable?: true;
  /** `state` is damaged only by an error in a log, which a fault of the host can cause too. */
  readonly suspected?: true;
  /** `state` is unknown because the service uses another directory than the config names. */
  readonly isElsewhere?: true;
  /** Why `state` is unknown, or the error that points to damage. */
  readonly why?: string;
}

/** A node lock (S20) that was free during the check. */
interface FreeLock {
  /** The line that the last holder wrote into it; empty if nobody has held it since the boot. */
  readonly line: string;
  /** For how long it had been free, by the node's own clock. */
  readonly freeMs: number;
}

/** Data that was set aside on a node (S14), by the name that it was given then. */
export interface Aside extends Identity {
  readonly path: string;
  /** When, in UTC, e.g. `20260101T120000Z`: sorts by age. */
  readonly at: string;
  /** When its newest file was written, by the node's clock. Only read on a node without other data. */
  readonly writtenMs?: number;
  /** The member id is a reusable name, of which the path has only the letters and digits. */
  readonly named?: true;
}

/** Tells a process that hangs from one that loads its data or catches up. */
export interface Activity {
  /** Changes with every start of the process. */
  readonly run: string;
  /** The bytes that it has read or received. What it writes may be only its log. */
  readonly workBytes: number;
  /** Its resident memory. */
  readonly memoryBytes?: number;
  /** The size of its data on disk. Only read while it does not serve. */
  readonly storedBytes?: number;
  /** For how long it has run, in milliseconds. */
  readonly ageMs?: number;
  /** How long the check took on its node, in milliseconds. That includes its answers. */
  readonly checkMs?: number;
  /** A signal has stopped it. */
  readonly stopped?: true;
  /** The error that its log repeats most often. Only read while it does not serve. */
  readonly error?: string;
  /** The log of this very process suggests that its data is damaged. */
  readonly damage?: string;
  /** The process is young, and its supervisor has just restarted it repeatedly. `line`: why the process before it exited. */
  readonly crashLoop?: { readonly line?: string; readonly damaged: boolean };
}

/** The end of a member's log. If any log has all committed writes, the log with the highest (term, index) has them. */
export interface LogEnd {
  readonly term: bigint;
  readonly index: bigint;
  /** As the service's own tools write it; left out: `term T, index I`. */
  readonly called?: string;
}

export interface NodeFacts {
  readonly node: string;
  readonly reached: boolean;
  /** Why the node was not reached. */
  readonly trouble: Trouble | undefined;
  /** The login succeeded, but the check returned no complete answer. */
  readonly heard?: true;
  /** The login is not root's, so Quorate can check the node but not change it. */
  readonly notRoot?: true;
  readonly unit: UnitFacts;
  /** Why that unit is not the service's own, as a clause. */
  readonly foreignUnit?: string;
  /** The units that have this service's start guard from an earlier release, and are not its own. */
  readonly strayGuards?: readonly string[];
  /** The member serves, but not from the directory in its latch. Without `used`, its files are gone from there. */
  readonly misplaced?: { readonly latched: string; readonly used?: string };
  /** Any process of this service is alive. */
  readonly process: Tri;
  readonly data: DataFacts;
  /** The last fatal log line of a service that has failed, shortened. */
  readonly lastError?: string;
  /** A settings file or a binary that has changed since the service failed. The errors of that start have expired. */
  readonly changedSinceExit?: string;
  /** Left out: the host could not list them. */
  readonly connections?: Connections;
  /** What the running process does. */
  readonly activity?: Activity;
  /**
   * The IP addresses of the host without loopback, and those of them that the node's address resolves to if it is a name. Not read
   * beside a latched member that serves.
   */
  readonly addresses?: {
    readonly all: readonly string[];
    readonly named: readonly string[];
    /** The name resolves to a loopback address there, as Debian's /etc/hosts has it for the host's own name. */
    readonly isNameLoopback?: true;
  };
  /** An address that the member is configured or recorded with, and that its host no longer has. */
  readonly staleAddress?: string;
  /** Set by the observation, after tests from several nodes (S3). */
  readonly possibleCopy?: PossibleCopy;
  /** Despite `staleAddress`, the member serves at the node's address once the playbook has started it. */
  readonly startsAtNewAddress?: true;
  /**
   * The service has started a cluster of its own, in place of the latched member or on a removed node. `empty`: that cluster began
   * without data. `unproven`: an operator may have restored it.
   */
  readonly impostor?: "empty" | "unproven";
  /** The data that was set aside, the oldest first. */
  readonly aside: readonly Aside[];
  readonly latch: Latch | "none" | "unknown";
  /** Only read for a service that has `newIds`. */
  readonly machine?: Machine;
  readonly intent: Intent | "none" | "unknown";
  /** Where the data was when a bootstrap first started the member. */
  readonly started: DataPlace | "none" | "unknown";
  /** Quorate has fenced this node. */
  readonly fenced: Tri;
  /** The fence is that of a `provision` command which has not succeeded yet. */
  readonly provisioning?: true;
  /** The node has the mark of an unfinished join. Its unit is enabled only after the join. */
  readonly joining?: true;
  /** The name that the node's member has in place of the configured one (`member_name.ts`). */
  readonly newName?: string;
  /** The process also does other work. Without a member it keeps running on its data, and may join with that data. */
  readonly sharesProcess?: true;
  /** The node has the id of a lost member. */
  readonly tookOver?: Succession;
  /**
   * A recovery has fenced the node (S19). This names the node of the new cluster, whose latch shows whether the recovery
   * finished.
   */
  readonly decider?: string | undefined;
  readonly lock: FreeLock | "held" | "unknown";
  readonly view: ServiceView | undefined;
  /** The end of its log, if the check has read it. Without a quorum, `status` ranks the nodes by it. */
  readonly logEnd?: LogEnd;
  /** Read from the disk of a member that does not serve. A difference prevents a start without a quorum, so each must be exact (S27). */
  readonly storedFingerprints?: readonly Fingerprint[];
  /** The first position in its newest log file, and the last position on its disk. They order the starts (S27). */
  readonly newestLog?: { readonly first: bigint; readonly last: bigint };
  /** Read from the disk of a member that does not serve. Every later reading of the cluster must reach each of them (S32). */
  readonly storedPositions?: readonly Position[];
  /** The member list on its disk, if the check has read it. Without a quorum, it shows which disks have a vote. */
  readonly storedMembers?: readonly RecordedMember[];
  /** The service's own settings on the node, for `repairConfig`. */
  readonly settings: Readonly<Record<string, string>> | undefined;
  /** What else the plugin has read there, in a type of its own (`PluginDetails`). */
  readonly details?: object | undefined;
  /** Version of the installed program, e.g. "3.5.16". */
  readonly installed: string | undefined;
  /** Changes with every boot of the host. Only read for a service that has tasks. */
  readonly boot?: string;
  /** This node's copy of the mark `maintenance`, by the node that each entry is about. */
  readonly maintenanceMark?: Readonly<Record<string, MaintenanceEntry>>;
  /** The serial number in the mark `accepted` (S32). */
  readonly acceptance?: number;
  /** The ids of the data on this node whose history that acceptance has given up. */
  readonly givenUp?: Identity;
  /** This node is in maintenance, by the copies of all members. */
  readonly hold?: Hold;
  /** A directory whose disk is too full for Quorate's marks and drop-ins. */
  readonly noRoomIn?: string;
  /** A directory of the data in which the running process cannot create files. It serves only through the files that it has open. */
  readonly unwritable?: string;
  /** A shutdown of the host is scheduled, as by `shutdown -r +60`. */
  readonly shutdownScheduled?: true;
  /** A manager has sent a reboot, and the host is still up. */
  readonly rebootPending?: true;
  /** The name of a tool that runs on the node now, takes no lock, and may restart or change members. */
  readonly otherTool?: string;
  /** The service keeps its data in a place that each stop erases, such as its container: the situation, and what helps. */
  readonly volatile?: { readonly what: string; readonly now: string };
  /** Why the check of a task has failed, by the name of the task. */
  readonly taskErrors?: Readonly<Record<string, string>>;
  /** The output of each task's check, by the name of the task; none if the check failed. */
  readonly tasks?: Readonly<Record<string, string>>;
  /** The check could not use the tools of the service, because they are still being unpacked. A later check can. */
  readonly toolsPending?: true;
  /** Tools that are missing on the node. */
  readonly missing: readonly string[];
  /** The node's clock minus ours, in milliseconds. */
  readonly clockOffsetMs: number | undefined;
  readonly disk:
    | {
      readonly freeBytes: number;
      readonly totalBytes: number;
      readonly readOnly: boolean;
      /** The file system has no inode left. `freeBytes` is 0 then, because no file can be created. */
      readonly noInodes?: true;
      /** More free space, which only root may use. Left out: the process is not root's. */
      readonly reservedBytes?: number;
      /** What the disk holds; left out: the data. Of two disks, the one that is read-only or has less room is reported. */
      readonly holds?: "log";
      /** The directory whose file system was measured. It may not exist yet. */
      readonly path?: string;
    }
    | undefined;
  readonly notices: readonly Notice[];
}

/** The member runs on files that were deleted, or that are only in its container. */
export const runsWithoutData = (facts: NodeFacts | undefined): boolean =>
  facts?.process === "yes" && (facts.data.state === "empty" || facts.volatile !== undefined);

/** The peer URLs of a member's former hosts, which a static member list may still have, and that of its present host. */
export interface Succession {
  readonly from: readonly string[];
  readonly to: string;
}
