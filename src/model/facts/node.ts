/**
 * The facts that one check of a node reports about one service (`src/node`). A value that could not be read is `unknown`,
 * never a default.
 *
 * @module
 */
import type { ApprovedPlan } from "../policy/approval_record.ts";
import type { AdviceText } from "../advice/advice_text.ts";
import type { Trouble } from "../io/fleet.ts";
import type { GivenSettings } from "../settings/settings.ts";
import type { Tri } from "./tri.ts";
import type { Hold, MaintenanceEntry } from "../policy/maintenance.ts";
import type { Connections } from "../network/clients.ts";
import type { Fingerprint, Identity, RecordedMember, ServiceView } from "./service_view.ts";
import type { JoinRecord } from "../quorum/join_record.ts";
import type { Notice } from "../problems/notice.ts";
import type { LatchHistory, Position } from "../history/position.ts";

export { type Expiry, EXPIRY_WARNING_MS, type Notice } from "../problems/notice.ts";
export type * from "./service_view.ts";

/** A host of the config. */
export interface HostNode {
  readonly name: string;
  /** The name or address for SSH. */
  readonly host: string;
  /** The address in the member's peer and client URLs. */
  readonly address: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Only for a host that was deleted from the config (S17): the name that it had in the config. */
  readonly formerName?: string;
  /** Only for a host that was deleted from the config: the id of its member. */
  readonly formerId?: string;
  /**
   * Only for a host that was deleted from the config: the manager's record of it. S33 decides whether a run may change
   * the host.
   */
  readonly former?: FormerHost;
}

/** What a manager has recorded about the member on a host. */
export interface FormerHost extends Identity {
  readonly machine: string;
  /** The operator has declared the host lost in the `recover` or `restore` that replaced its cluster. */
  readonly isGivenUp: boolean;
}

/** A member's data that is not at the member's recorded address, and is not proven to be on the member's machine. */
export interface PossibleCopy extends Identity {
  readonly recordedAt: string;
  /**
   * How the node's machine id compares with the member's recorded one. `shared`: the ids are equal, but another voter
   * has that id too.
   */
  readonly machine: "same" | "shared" | "other" | "unknown";
  /** Whether the member's port answers at the recorded address. */
  readonly original: "answers" | "silent" | "untested";
}

/** The location of a member's data (S3). `src/node/mount_proof.ts` compares a recorded one with the present one. */
export interface DataPlace {
  readonly dataPath: string;
  /** `stat -f -c %i`: the id of the file system that holds the data directory. Some file systems give the device's number. */
  readonly fsId: string;
  /** `ROOT POINT` from `/proc/self/mountinfo`: the directory of the file system that is mounted, and its mount point. */
  readonly mount?: string;
  /** The UUID of the file system. Undefined if it has none, or if the node cannot read it. */
  readonly fsUuid?: string;
  /** The location of the log, for a service that keeps its log in a separate directory. */
  readonly log?: Omit<DataPlace, "log">;
}

/** The location of a directory whose mount point is known. */
export type MountedDisk = Omit<DataPlace, "log"> & { readonly mount: string };

/** What identifies the machine of a node: its id and its disks. */
export interface Machine {
  /** Undefined if the host has no usable id. */
  readonly id: string | undefined;
  /**
   * Set if the firmware has only a placeholder for its UUID. Stored records may have this value, or none, in place of
   * `id`.
   */
  readonly placeholderId?: string;
  /** The location of the data directory, followed by that of the log if it has a separate directory. */
  readonly disks: readonly MountedDisk[];
  /** The locations of other data of the member's process, such as a Kafka broker's topics. */
  readonly otherDisks?: readonly (MountedDisk & { readonly isUnused?: true })[];
  /** The data directory is a symbolic link. */
  readonly hasLinkedData?: true;
  /** The UUIDs of the file systems that udev knows. Only read on a node without a latch. */
  readonly attached: readonly string[];
}

/** What the latches record about one voter (`src/model/quorum/roster.ts`). */
export interface RosterEntry {
  readonly member: string;
  readonly node: string;
  readonly peerUrl: string;
  readonly machine: Machine["id"];
  readonly disks: Machine["disks"];
  readonly otherDisks?: readonly MountedDisk[];
}

/**
 * The file that Quorate writes on a node when it first finds a healthy member there (S3). It records the member's ids
 * and disk.
 */
export interface Latch extends Identity, DataPlace {
  /** The voters' nodes when the latch was written. They show the size of the cluster even if it does not answer. */
  readonly voters: readonly string[];
  readonly roster?: readonly RosterEntry[];
  readonly history?: LatchHistory;
  /**
   * The clusters that `recover` or `restore` has replaced with this one (S19). Their members are retired wherever they
   * appear.
   */
  readonly former?: readonly string[];
  /**
   * The latch must be written again: it has no `mount`, or the log has moved, or an interrupted fence has left the
   * member running.
   */
  readonly outdated?: true;
}

/**
 * The file that Quorate writes on every node before a bootstrap changes any of them. An interrupted bootstrap resumes
 * from it.
 */
export interface Intent {
  readonly token: string;
  /** Node names, in config order. */
  readonly members: readonly string[];
}

export interface UnitFacts {
  /** The unit's name in systemd. Omitted if it is unknown, or if the supervisor is not systemd. */
  readonly name?: string;
  readonly load: "loaded" | "masked" | "not-found" | "unknown";
  readonly active: "active" | "activating" | "deactivating" | "inactive" | "failed" | "unknown";
  /** `systemctl is-enabled`: enabled, disabled, masked, static … */
  readonly enabled: string;
  readonly restarts: number | undefined;
  /** systemd's `Result=`: success, exit-code, signal, timeout … */
  readonly result: string;
  readonly mainPid: number | undefined;
  /** A start of the unit ends when its process runs, and does not wait until the service is ready. */
  readonly isActiveAtOnce?: true;
  /**
   * Active units that systemd stops together with this one, directly or through another unit. Omitted if there are
   * none.
   */
  readonly dependents?: readonly string[];
  /**
   * Why the service does not start at boot (`what`), and how to enable it (`now`). Under systemd, it is only set for an
   * enabled unit whose target is disabled.
   */
  readonly disabled?: { readonly what: string; readonly now: AdviceText };
  /** The file with which Quorate has overridden the member's settings for one start only. Omitted if there is none. */
  readonly temporaryOverride?: string;
  /** The command with which an operator stops the member and keeps it stopped. Defaults to the systemd command. */
  readonly stopCommand?: string;
}

export interface DataFacts {
  /**
   * The state of the data directory.
   * - `pristine`: the default data of a package, never written to. It counts as empty, but is still set aside (S1).
   * - `blank`: the ids of a member are there, but its data is not. Either the member was started on a wiped disk, or it
   *   has lost one of its two disks. It must not start under its old id, because it has forgotten its votes and could
   *   vote twice.
   * - `damaged`: the data is there, but an error says that the service cannot use it. If the ids in the data are
   *   unreadable, `identity` comes from the latch.
   */
  readonly state: "present" | "empty" | "pristine" | "blank" | "damaged" | "unknown";
  /** The cluster id and member id on the disk. `none` if there is no data, and `unknown` if the ids cannot be read. */
  readonly identity: Identity | "none" | "unknown";
  /**
   * Every default installation of the package has these same ids, so finding them on two nodes does not prove that data
   * was copied.
   */
  readonly common?: true;
  readonly place: DataPlace | undefined;
  /** `state` is unknown only because the files cannot be read: they are there, and in the right place. */
  readonly unreadable?: true;
  /** `state` is `damaged` only because of an error in a log, which a fault of the host could also cause. */
  readonly suspected?: true;
  /** `state` is unknown because the service uses another directory than the config names. */
  readonly isElsewhere?: true;
  /** `state` is `empty` because a newly formatted disk has replaced the recorded one. */
  readonly isOnNewDisk?: true;
  /** Why `state` is unknown, or the error that points to damage. */
  readonly why?: string;
}

/** A node lock (S20) that was free during the check. */
interface FreeLock {
  /** The line that the last holder wrote into it; empty if nobody has held it since the boot. */
  readonly line: string;
  /** How long the lock had been free, on the node's own clock. */
  readonly freeMs: number;
}

/** A data directory that was set aside on a node (S14). The ids and the time are parsed from the directory's name. */
export interface Aside extends Identity {
  readonly path: string;
  /** When the data was set aside, in UTC, such as `20260101T120000Z`. This format sorts by age. */
  readonly at: string;
  /** When the newest file in the directory was written, on the node's clock. Only read on a node without other data. */
  readonly writtenMs?: number;
  /** The member id is a reusable name, and the path contains only the letters and digits of that name. */
  readonly named?: true;
}

/**
 * Measurements of a member's process. They distinguish a process that hangs from one that is loading its data or
 * catching up.
 */
export interface Activity {
  /** Changes with every start of the process. */
  readonly run: string;
  /** The bytes that the process has read or received. Writes are not counted, because they may be only log output. */
  readonly workBytes: number;
  /** The resident memory of the process. */
  readonly memoryBytes?: number;
  /** The size of the member's data on disk. Only read while the member does not serve. */
  readonly storedBytes?: number;
  /** How long the process has been running, in milliseconds. */
  readonly ageMs?: number;
  /** How long the check took on the node, in milliseconds, including the time that the member took to answer. */
  readonly checkMs?: number;
  /** A signal, such as SIGSTOP, has suspended the process. */
  readonly stopped?: true;
  /** The most frequent error in the member's log. Only read while the member does not serve. */
  readonly error?: string;
  /** An error that the current process has logged, and that suggests damaged data. */
  readonly damage?: string;
  /**
   * Set if the process has only just started, after repeated restarts by its supervisor. `line`: why the previous
   * process exited.
   */
  readonly crashLoop?: { readonly line?: string; readonly damaged: boolean };
}

/** The end of a member's log. If any log has all committed writes, the log with the highest (term, index) has them. */
export interface LogEnd {
  readonly term: bigint;
  readonly index: bigint;
  /** The position as the service's own tools print it. Defaults to `term T, index I`. */
  readonly called?: string;
}

/** An id that one place on a node states. All places on a node must agree. */
export interface StatedId {
  readonly of: "member" | "cluster";
  readonly id: string;
  /** The place, as a noun phrase: a path, or such as "node.id in /etc/kafka/server.properties". */
  readonly place: string;
  /** `data`: only the service writes it. `list`: the host's entry in a member list that an operator edits. */
  readonly kind: "data" | "setting" | "list";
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
  /** Set if `unit` belongs to something other than this service: the evidence, as a clause. */
  readonly foreignUnit?: string;
  /** Units that do not belong to this service, but which have its start guard. */
  readonly strayGuards?: readonly string[];
  /**
   * The member serves, but not from the data directory that its latch records. `used` is the directory that it uses,
   * and is omitted if its files have disappeared from the recorded directory.
   */
  readonly misplaced?: { readonly latched: string; readonly used?: string };
  /** Whether any process of this service is running. */
  readonly process: Tri;
  readonly data: DataFacts;
  /** The ids in the node's directories and settings. Only needed of a member that does not serve. */
  readonly statedIds?: readonly StatedId[];
  /** The last fatal log line of a service that has failed, shortened. */
  readonly lastError?: string;
  /**
   * A settings file or a binary that has changed since the service failed. The errors of the failed start may no longer
   * apply.
   */
  readonly changedSinceExit?: string;
  /** The TCP connections on the service's ports. Omitted if the host could not list them. */
  readonly connections?: Connections;
  /** Measurements that show whether the running process makes progress. */
  readonly activity?: Activity;
  /**
   * `all`: the host's IP addresses, except loopback. `named`: those of them to which the node's configured host name
   * resolves. Not read on a node whose member has a latch and serves.
   */
  readonly addresses?: {
    readonly all: readonly string[];
    readonly named: readonly string[];
    /** On this host, the node's name resolves to a loopback address, as it does with Debian's default /etc/hosts. */
    readonly isNameLoopback?: true;
    /** The loopback addresses to which it resolves. */
    readonly loopback?: readonly string[];
  };
  /** An address that the member is configured or recorded with, and that its host no longer has. */
  readonly staleAddress?: string;
  /**
   * Set if the node's data may be a copy of another member's data (S3). `src/observe` sets it after tests from several
   * nodes.
   */
  readonly possibleCopy?: PossibleCopy;
  /** Despite `staleAddress`, the member serves at the node's address once the playbook has started it. */
  readonly startsAtNewAddress?: true;
  /**
   * The service has started a cluster of its own, in place of the latched member or on a removed node. `empty`: that cluster began
   * without data. `unproven`: an operator may have restored it. `joiner`: the node did so instead of joining.
   */
  readonly impostor?: "empty" | "unproven" | "joiner";
  /** Set from the first start of a joining member until the earlier voters have confirmed the join. */
  readonly join?: JoinRecord;
  /** The data that was set aside, the oldest first. */
  readonly aside: readonly Aside[];
  readonly latch: Latch | "none" | "unknown";
  /** The machine's id and disks. Only read for a service that has the capability `newIds`. */
  readonly machine?: Machine;
  readonly intent: Intent | "none" | "unknown";
  /** Where the data was when a bootstrap first started the member. */
  readonly started: DataPlace | "none" | "unknown";
  /** Quorate has fenced this node. */
  readonly fenced: Tri;
  /** The node is fenced because its `provision` command has not succeeded yet. */
  readonly provisioning?: true;
  /** The node has the mark of an unfinished join. Its unit is enabled only after the join. */
  readonly joining?: true;
  /** The name that the node's member has in place of the configured one (`src/model/quorum/member_name.ts`). */
  readonly newName?: string;
  /**
   * The process also has another role, such as a Kafka broker. It keeps running on its data after its member is
   * removed, and may join again with that data.
   */
  readonly sharesProcess?: true;
  /** Set if the node has taken over the id of a lost member. */
  readonly tookOver?: Succession;
  /**
   * Set if a recovery has fenced this node (S19): the node on which the new cluster starts. That node's latch shows
   * whether the recovery finished.
   */
  readonly decider?: string | undefined;
  readonly lock: FreeLock | "held" | "unknown";
  readonly view: ServiceView | undefined;
  /** The end of the member's log, if the check has read it. Without a quorum, `status` ranks the nodes by it. */
  readonly logEnd?: LogEnd;
  /**
   * Fingerprints of the data on the disk of a member that does not serve. They must be exact, because a difference
   * prevents a start without a quorum (S27).
   */
  readonly storedFingerprints?: readonly Fingerprint[];
  /**
   * The first position in the member's newest log file, and the last position on its disk. They decide in which order
   * stopped members start (S27).
   */
  readonly newestLog?: { readonly first: bigint; readonly last: bigint };
  /**
   * The committed positions on the disk of a member that does not serve. If the cluster later reports a lower position,
   * it was rolled back (S32).
   */
  readonly storedPositions?: readonly Position[];
  /**
   * Set for data whose history no other member shares, and whose position `view.committed` lacks: a standalone server, a
   * stopped cluster of one, or a member that has `neverJoined` a quorum. Only `rebuild` reads it (S15).
   */
  readonly unshared?: { readonly position: Position; readonly neverJoined?: true };
  /** The member list on the member's disk, if the check has read it. Without a quorum, it shows which disks have a vote. */
  readonly storedMembers?: readonly RecordedMember[];
  /** The service's own settings on the node, for `repairConfig`. */
  readonly settings: Readonly<Record<string, string>> | undefined;
  /** What the running process was given, and what the cluster stores. Omitted if that is unknown. */
  readonly running?: GivenSettings;
  /** The plugin compares settings, but could not read those of the running process. */
  readonly hasUnreadSettings?: true;
  /** Any other facts that the plugin has read on the node, in the plugin's own type (`PluginDetails`). */
  readonly details?: object | undefined;
  /** The version of the installed binary, such as "3.5.16". */
  readonly installed: string | undefined;
  /** Changes with every boot of the host. Only read for a service that has tasks. */
  readonly boot?: string;
  /** This node's copy of the mark `maintenance`, by the node that each entry is about. */
  readonly maintenanceMark?: Readonly<Record<string, MaintenanceEntry>>;
  /** The text of this node's mark `pause`. Empty if the mark exists, but cannot be read. */
  readonly pauseMark?: string;
  /** This node's copy of the mark `approval`. */
  readonly approvedPlan?: ApprovedPlan;
  /** The serial number of the last accepted rollback, from the node's mark `accepted` (S32). */
  readonly acceptance?: number;
  /** The ids of this node's data, if the accepted rollback has discarded the later history that this data contains. */
  readonly givenUp?: Identity;
  /** Set if this node is in maintenance, according to the copies of the mark on all members' nodes. */
  readonly hold?: Hold;
  /** A directory whose disk is too full for Quorate's marks and drop-ins. */
  readonly noRoomIn?: string;
  /**
   * A data directory in which the running process cannot create files. The member still serves only because its files
   * are already open.
   */
  readonly unwritable?: string;
  /** A shutdown of the host is scheduled, as by `shutdown -r +60`. */
  readonly shutdownScheduled?: true;
  /** A manager has sent a reboot, and the host is still up. */
  readonly rebootPending?: true;
  /** The name of a tool that runs on the node now, takes no lock, and may restart or change members. */
  readonly otherTool?: string;
  /**
   * Set if the service keeps its data where each stop erases it, such as inside its container. `what` is the situation,
   * and `now` the fix.
   */
  readonly volatile?: { readonly what: string; readonly now: AdviceText };
  /** Why the check of a task has failed, by the name of the task. */
  readonly taskErrors?: Readonly<Record<string, string>>;
  /** The output of each task's check, by the name of the task; none if the check failed. */
  readonly tasks?: Readonly<Record<string, string>>;
  /** The check could not use the tools of the service, because they are still being unpacked. A later check can. */
  readonly toolsPending?: true;
  /** Tools that are missing on the node. */
  readonly missing: readonly string[];
  /** The node's clock minus the manager's clock, in milliseconds. */
  readonly clockOffsetMs: number | undefined;
  readonly disk:
    | {
      readonly freeBytes: number;
      readonly totalBytes: number;
      readonly readOnly: boolean;
      /** The file system has no inode left. `freeBytes` is 0 then, because no file can be created. */
      readonly noInodes?: true;
      /** The additional free space that is reserved for root. Omitted if the member's process does not run as root. */
      readonly reservedBytes?: number;
      /**
       * Set if this is the disk of the log, and not of the data. If a member has two disks, the one that is read-only
       * or has less free space is reported.
       */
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

/**
 * A member id that has moved to another host. `from`: the peer URLs of its former hosts, which a static member list may
 * still contain. `to`: the peer URL of its present host.
 */
export interface Succession {
  readonly from: readonly string[];
  readonly to: string;
}
