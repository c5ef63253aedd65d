/**
 * What one look at one node says about one service. Every value comes from the node check (`src/node`), parsed;
 * what could not be read is `unknown`, never a default.
 *
 * @module
 */
import type { Trouble } from "./fleet.ts";
import type { Problem } from "./problem.ts";
import type { IsStrict } from "./refusal.ts";
import type { Position } from "./position.ts";
import type { Tri } from "./tri.ts";
import type { Hold, MaintenanceEntry } from "./maintenance.ts";
import type { Connections } from "./clients.ts";

/** A host of the config. */
export interface HostNode {
  readonly name: string;
  /** Where SSH goes. */
  readonly host: string;
  /** The service's own network: peer and client URLs are made of it. */
  readonly address: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Set for a host that the config no longer has (S17): the name that it had there. */
  readonly formerName?: string;
  /** The id of the member that such a host had. */
  readonly formerId?: string;
}

/** Which member of which cluster: both ids as the service prints them (etcd: lower-case hex). */
export interface Identity {
  readonly clusterId: string;
  readonly memberId: string;
}

/** Where data was when an identity was written down (S3): `src/node/mount_proof.ts` compares it with what is there later. */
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

/** What Quorate leaves on a node at the first healthy sight of a member (S3). */
export interface Latch extends Identity, DataPlace {
  /** The voters' nodes when the latch was written: evidence of the size of a cluster that does not answer. */
  readonly voters: readonly string[];
  readonly roster?: readonly RosterEntry[];
  /**
   * Clusters of this service that a person gave up for this one (S19), by `recover` or `restore`: what is left of them
   * is fenced and set aside wherever it turns up.
   */
  readonly former?: readonly string[];
  /**
   * The latch was written by version 0.1.0, which had no `mount`, or before the log was moved to another directory; or a
   * fence beside it was broken off, and the member runs on. It is written again once the member's data is seen.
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
  /** Why `state` is unknown, or the error that points to damage. */
  readonly why?: string;
}

/** A member as a service's own record names it. */
export interface RecordedMember {
  readonly id: string;
  /** Empty: it was registered and never started (S25). */
  readonly name: string;
  readonly role: "voter" | "learner" | "observer";
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
}

/**
 * A summary of a member's data at one point of the replicated history. Members that report the same `at` must report the same
 * `is`; otherwise their data has diverged (S27). Both texts are shown to operators.
 */
export interface Fingerprint {
  /** The point in the history, such as `index 32`. */
  readonly at: string;
  /** The data at that point, such as `revision 22`. */
  readonly is: string;
  /** The two parts may have been read a moment apart. A difference proves nothing, and only starts a thorough comparison. */
  readonly approximate?: true;
  /** Why it does not cover all data. A difference counts, but equality does not prove that two members belong together. */
  readonly partial?: string;
}

/** Why a member that runs, and may answer reads, does not count as a voter (S5). */
export interface WriteFault {
  /** A clause about the member, such as "its transaction log does not grow". */
  readonly why: string;
  /** What an operator has to do. Left out: a restart helps. */
  readonly fix?: string;
}

/** What the service on one node says, heard on that node: a vantage of its own. */
export interface ServiceView {
  /** Its own claim of who it is. */
  readonly identity: Identity | undefined;
  /** S5, first signal: a linearizable read through this member. */
  readonly linearizable: Tri;
  /** S5, second signal: its local status answers and names a leader. */
  readonly local: Tri;
  /**
   * S19: `yes` if the member itself has answered, in this check, that it has no leader. A query that was refused, timed out or
   * cannot be parsed is `unknown`. Left out: `yes` if the member reported its `identity` and no `leaderId`, and `local` is `no`.
   */
  readonly leaderless?: Tri;
  /**
   * Quorate lacks something to query the running member, such as a login: what an operator has to do. A clause without its full stop.
   * Such a member is neither restarted nor replaced, so leave this out after a mere timeout.
   */
  readonly toQuery?: string;
  /** The option that `toQuery` asks for, if it is not set and takes a path. The suggested command then includes it. */
  readonly missingPathOption?: string;
  /**
   * S5, the proof: this very process has stored a write during the check, or seconds before it. Left out: the plugin cannot test that, and
   * the member's own answer has to do.
   */
  readonly durable?: Tri;
  /**
   * For a service whose proof of the quorum involves no write. `probe`: `durable` is the result of a write that a majority must
   * commit. `index`: nothing is written, so the member counts for the margin only if it has reached the leader's index.
   */
  readonly storageProof?: "probe" | "index";
  /** The member list that it gave; `linearizable` says whether it may be taken for the truth (S2). */
  readonly members: readonly RecordedMember[] | undefined;
  /**
   * Ids of the members that made up the quorum when `linearizable` was answered with yes, where one such read speaks for all of
   * them. Theirs may then be `unknown`. Left out: each member reads for itself.
   */
  readonly inQuorum?: readonly string[];
  /**
   * This member itself, if it is a learner that no command has registered, and that no member list names. It counts as a member
   * while the quorum is held, until the list has its id.
   */
  readonly learner?: RecordedMember;
  /** By member id: members that this one knows to be unable to acknowledge or serve a write, itself included. */
  readonly writeFaults?: Readonly<Record<string, WriteFault>>;
  /** It was not asked for a linearizable read, since another member reads for all; see `check` of a plugin's service. */
  readonly couldRead?: true;
  readonly leaderId: string | undefined;
  readonly role: "voter" | "learner" | "observer" | undefined;
  /** Raft term and applied index (ZooKeeper: epoch and zxid), for "caught up" and for ranking survivors. */
  readonly term: bigint | undefined;
  readonly index: bigint | undefined;
  /** S32: what the quorum has committed. It counts only if `linearizable` is `yes`. Left out: a rollback is not noticed. */
  readonly committed?: Position;
  readonly fingerprints?: readonly Fingerprint[];
  readonly version: string | undefined;
  /** For `status` only. No quota: the database has no limit. */
  readonly database?: { readonly bytes: number; readonly quotaBytes?: number };
  /** NOSPACE, CORRUPT … */
  readonly alarms: readonly string[];
  /** One member, localhost URLs only, nothing ever written (S1). */
  readonly pristine: Tri;
  /** Its data has never listed another member, not even a removed one. `unknown`: it lists none now, and its data could not be read. */
  readonly alwaysAlone?: true | "unknown";
  /** It has never been in a quorum, so its cluster id may be a provisional one. Only changes the advice of S3. */
  readonly neverJoined?: true;
  /** What was said instead of an answer. */
  readonly trouble: string | undefined;
}

/** The lock of a service on a node (S20) that nobody held when the node was looked at. */
interface FreeLock {
  /** What the last holder left in it; empty where nobody has held it since the node was booted. */
  readonly line: string;
  /** For how long it had been free, by the node's own clock. */
  readonly freeMs: number;
}

/** Only the notices of custom plugins and tests may leave out their certainty, which is then unknown. */
type StatedCertainty = IsStrict extends true ? Required<Pick<Problem, "certainty">>
  : Pick<Problem, "certainty">;

/** A condition that a check has found, such as a disk that fills. The assessment turns it into a warning, and judges its advice. */
export interface Notice extends Pick<Problem, "effect">, StatedCertainty {
  readonly code:
    | "disk"
    | "certificate"
    | "clock"
    | "alarm"
    | "version"
    | "reach"
    | "network"
    | "client"
    | "unit"
    | "tool"
    | "spare"
    | "maintenance"
    | "zone"
    | "zonesSurvived"
    | "aside"
    | "identity"
    /** The cluster works, but would find no quorum after a stop of all members. `init` and `audit` report it too. */
    | "coldStart"
    | "backup";
  readonly text: string;
  /** Nothing is wrong: only `--verbose` shows it. */
  readonly minor?: true;
  /** The node only passes on what the service reports, so the fault may be on another host. */
  readonly relayed?: true;
  /** The whole service refuses writes until a person has acted. */
  readonly alarm?: Alarm;
  /** Set if the problem can keep the cluster from forming a quorum: what an operator has to do. */
  readonly cure?: string;
  /** The acknowledged writes that `cure` may discard, as a noun phrase. Left out: unknown. */
  readonly loses?: string;
  /** The certificate that the notice is about. */
  readonly expiry?: Expiry;
  /** Certificates from the service's CA that are stored beside the member's own, and that the config does not name. */
  readonly nearby?: readonly Pick<Expiry, "path" | "untilMs">[];
  /** For `spare`: the node that a spare replaces, or has replaced. */
  readonly about?: string;
}

/** An expiry is reported this long before. */
export const EXPIRY_WARNING_MS = 30 * 86_400_000;

export interface Expiry {
  readonly path: string;
  readonly use: "ca" | "server" | "peer" | "client";
  /** In milliseconds since 1970. */
  readonly untilMs: number;
  /** By the node's clock. `expiring`: an operator has to act within 30 days. */
  readonly state: "valid" | "expiring" | "expired";
  /** The service has a signer. */
  readonly managed: boolean;
}

interface Alarm {
  /** The service's own word: NOSPACE, CORRUPT … */
  readonly name: string;
  /** What a person has to do, with the commands. */
  readonly unblock: string;
  /** These commands as a script that root can run on this node. Left out: they need an operator's judgment. */
  readonly script?: string;
}

/** Data that was set aside on a node (S14), by the name that it was given then. */
export interface Aside extends Identity {
  readonly path: string;
  /** When, in UTC, e.g. `20260101T120000Z`: sorts by age. */
  readonly at: string;
  /** The member id is a name, without what is no letter and no digit, and names can be given again. */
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
  /** Why it was not. */
  readonly trouble: Trouble | undefined;
  /** It was not reached, and yet let us in: its answer did not come, or not whole. */
  readonly heard?: true;
  /** The login has no root rights: it can look, and change nothing. */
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
  /** Left out: the host could not list them. */
  readonly connections?: Connections;
  /** What the running process does. */
  readonly activity?: Activity;
  /**
   * The IP addresses of the host without loopback, and those of them that the node's address resolves to if it is a name. Not read
   * beside a latched member that serves.
   */
  readonly addresses?: { readonly all: readonly string[]; readonly named: readonly string[] };
  /** An address that the member is configured or recorded with, and that its host no longer has. */
  readonly staleAddress?: string;
  /** Despite `staleAddress`, the member serves at the node's address once the playbook has started it. */
  readonly startsAtNewAddress?: true;
  /**
   * The service has started a cluster of its own, in place of the latched member or on a removed node. `empty`: that cluster began
   * without data. `unproven`: an operator may have restored it.
   */
  readonly impostor?: "empty" | "unproven";
  /** What was seen to lie aside, the oldest first. */
  readonly aside: readonly Aside[];
  readonly latch: Latch | "none" | "unknown";
  /** Only read for a service that has `newIds`. */
  readonly machine?: Machine;
  readonly intent: Intent | "none" | "unknown";
  /** Marked before its first start as `new`; where the data then was. */
  readonly started: DataPlace | "none" | "unknown";
  /** Quorate itself fenced this node: the mask on the unit is ours. */
  readonly fenced: Tri;
  /** The fence is that of a `provision` command which has not succeeded yet. */
  readonly provisioning?: true;
  /** It has not joined yet, as far as is written there, and its unit is enabled only then. */
  readonly joining?: true;
  /** The name that the node's member has in place of the configured one (`member_name.ts`). */
  readonly newName?: string;
  /** The process also does other work. Without a member it keeps running on its data, and may join with that data. */
  readonly sharesProcess?: true;
  /** The node has the id of a lost member. */
  readonly tookOver?: Succession;
  /** It was fenced because this node was to begin again (S19): whether it has, that node's latch tells. */
  readonly decider?: string | undefined;
  readonly lock: FreeLock | "held" | "unknown";
  readonly view: ServiceView | undefined;
  /** The end of its log, if the check has read it. Without a quorum, `status` ranks the nodes by it. */
  readonly logEnd?: LogEnd;
  /** Read from the disk of a member that does not serve. A difference prevents a start without a quorum, so each must be exact (S27). */
  readonly storedFingerprints?: readonly Fingerprint[];
  /** The first position in its newest log file, and the last position on its disk. They order the starts (S27). */
  readonly newestLog?: { readonly first: bigint; readonly last: bigint };
  /** The member list on its disk, if the check has read it. Without a quorum, it shows which disks have a vote. */
  readonly storedMembers?: readonly RecordedMember[];
  /** Keys of the service's own configuration as they stand on the node, for `repairConfig`. */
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
