/**
 * The reason of a refusal, as data. Rules and alerts use it instead of the text, which may be reworded. Names, ids and
 * paths are strings; counts and times are numbers. Two reasons that differ only in their numbers count as the same
 * problem.
 *
 * @module
 */
import type { Trouble } from "../io/fleet.ts";

/** Each kind of reason, with what was seen. */
export interface Reasons {
  // ---- hosts ---------------------------------------------------------------------------------------------------------

  /** No answer came from the node; `trouble` says why, where that is known. */
  readonly unreachable: { readonly node: string; readonly trouble?: Trouble["code"] | undefined };
  /** Something on the node cannot be read, so its state is unknown. */
  readonly unreadable: {
    readonly node: string;
    readonly what: "data" | "owner" | "latch" | "marks" | "processes";
  };
  /** No node of the service answers, so the fault may be in the management node's network. */
  readonly reachesNobody: { readonly nodes: readonly string[] };
  /** The login on the node works, but has no root privileges. */
  readonly notRoot: { readonly node: string };
  /** Programs that the node needs are not installed. */
  readonly lacksPrograms: { readonly node: string; readonly programs: readonly string[] };
  readonly diskReadOnly: { readonly node: string };
  readonly diskFull: { readonly node: string };
  /** An operator has masked the unit, or has stopped and disabled it. */
  readonly heldByPerson: { readonly node: string; readonly unit: "masked" | "disabled" };
  readonly inMaintenance: { readonly node: string };
  /** The client addresses could not be published. */
  readonly notPublished: Readonly<Record<never, never>>;
  /** A port of one node cannot be reached from another. */
  readonly pathBlocked: {
    readonly from: string;
    readonly to: string;
    readonly port: number;
    /** Set if the objection is only about full-size packets. */
    readonly largePackets?: "lost" | "unknown";
  };
  /** A removal would stop these units for good. */
  readonly stopsDependents: { readonly node: string; readonly units: readonly string[] };
  /** `node` is the only remaining member in the address lists of these clients. */
  readonly lastAddress: { readonly node: string; readonly clients: readonly string[] };
  /** After removals, the address lists of some clients name at most one member. */
  readonly clientStranded: Readonly<Record<never, never>>;
  /** A new client cannot connect with the client configuration of a host. */
  readonly clientCannotConnect: Readonly<Record<never, never>>;
  /** Units that use the service have failed. */
  readonly clientFailed: Readonly<Record<never, never>>;
  /** The config lacks this host, so Quorate can neither check nor fence it. */
  readonly notInConfig: { readonly node: string; readonly cluster?: string | undefined };
  /** The operator has named a host that is neither in the config nor a voter. */
  readonly noSuchHost: { readonly node: string };

  // ---- whose data and processes these are ------------------------------------------------------------------------------

  readonly holdsData: {
    readonly node: string;
    /** Omitted if the data does not show which member it belongs to. */
    readonly member?: string | undefined;
    readonly cluster?: string | undefined;
  };
  /** The node's latch records that the node has run this member. */
  readonly latched: { readonly node: string; readonly member: string; readonly cluster: string };
  /** A process of the service runs on the node, or may be running. */
  readonly runs: { readonly node: string; readonly cluster?: string | undefined };
  /** Something answers at the service's address on the node, and no process of the service runs there. */
  readonly answers: { readonly node: string };
  /** A cluster without latches answers, but on too few of the desired nodes. */
  readonly notThisService: { readonly nodes: readonly string[]; readonly cluster?: string | undefined };
  /** No host shows a trace of the cluster, although this manager has seen it running, or the config says that it exists. */
  readonly vanished: { readonly cluster?: string };
  /** Members with one cluster id follow different leaders. `nodes`: those outside the group that the evidence favours, if any. */
  readonly twoLeaders: { readonly nodes: readonly string[] };
  /** The member on this node was started to join the cluster, and has served without the earlier voters. */
  readonly joinerServedAlone: { readonly node: string };
  readonly twoClusters: { readonly clusters: readonly string[]; readonly nodes: readonly string[] };
  /** Several nodes have the same member id. */
  readonly memberTwice: { readonly member: string; readonly nodes: readonly string[] };
  /** The node has this member's data at another address, and may not be the member's machine. */
  readonly possibleCopy: { readonly node: string; readonly member: string };
  /** Two facts that must agree do not (`src/classify/picture`). `nodes` are those in doubt. */
  readonly contradiction: {
    readonly about: "process" | "ports" | "ids" | "versions" | "majority";
    readonly nodes: readonly string[];
  };
  /** The node's process, data and latch do not all name the same member. */
  readonly contradicts: {
    readonly node: string;
    readonly members: readonly [string, string];
    readonly clusters: readonly [string, string];
  };
  /** The node has data or a latch of a different cluster. */
  readonly foreignData: {
    readonly node: string;
    readonly cluster: string;
    readonly own?: string | undefined;
  };
  /** The node of one member holds the data of another member. */
  readonly wrongData: {
    readonly node: string;
    readonly member: string;
    readonly holds?: string | undefined;
  };
  /** The data of a member is not at its recorded location, and nothing proves that it is lost. */
  readonly dataMissing: { readonly node: string; readonly member: string };
  /** The member cannot use its data, and is not rebuilt automatically. */
  readonly dataDamaged: { readonly node: string };
  /** An error suggests damage, and the tests before an unattended rebuild have not confirmed it. */
  readonly damageUnproven: { readonly node: string };
  /** The members' data differs. `groups` are member ids; `minority` is empty where no group is a majority. */
  readonly diverged: {
    readonly groups: readonly (readonly string[])[];
    readonly minority: readonly string[];
  };
  /** The cluster lacks writes that it had committed when `counter` had the value `committed`. */
  readonly rolledBack: { readonly counter: string; readonly committed: string };
  /** The data belongs to a current member. */
  readonly currentData: { readonly node: string; readonly member: string };
  /** This data may be the only copy of some writes. */
  readonly lastCopy: { readonly node: string; readonly member: string };
  /** The data that was set aside on the node may still be needed. */
  readonly asideNeeded: { readonly node: string; readonly path?: string | undefined };

  // ---- a bootstrap ---------------------------------------------------------------------------------------------------

  /** No host has data of the service, but backups exist, or some backup locations cannot be listed. */
  readonly backupsExist: { readonly newest?: string | undefined; readonly unlisted: readonly string[] };
  readonly twoBootstraps: { readonly tokens: readonly string[] };
  /** A bootstrap has begun with other members than the config names. */
  readonly otherBootstrap: { readonly begun: readonly string[]; readonly wanted: readonly string[] };
  /** Nodes that an unfinished bootstrap had started have lost their data. */
  readonly bootstrapLostData: { readonly nodes: readonly string[] };

  // ---- members and the quorum ------------------------------------------------------------------------------------------

  /** Nodes report different member lists. */
  readonly listsDiffer: { readonly nodes: readonly string[] };
  /** The node of a member cannot be reached, and no other member says that it serves. */
  readonly memberSilent: { readonly member: string; readonly node?: string | undefined };
  /** The process of a member runs, and does not serve. */
  readonly notServing: { readonly node: string };
  /** No member serves, and too few can be started; `missing` are the nodes that cannot. */
  readonly quorumLost: {
    readonly missing: readonly string[];
    readonly needed: number;
    readonly voters: number;
  };
  /** The quorum is proven neither held nor lost. */
  readonly quorumUnknown: { readonly nodes: readonly string[] };
  /** The quorum is held, but the member list could not be read on any node. */
  readonly membersUnread: { readonly nodes: readonly string[] };
  /**
   * After a step, fewer voters would be healthy than the quorum needs. `of` is the node or member that the step
   * affects.
   */
  readonly quorumAtRisk: {
    readonly step: string;
    readonly of: string;
    readonly voters: number;
    readonly healthy: number;
  };
  /** A step would lower the margin while these members are unhealthy. */
  readonly marginAtRisk: { readonly step: string; readonly of: string; readonly members: readonly string[] };
  /** The node needs a restart for these settings, and a cluster of one or two voters serves nothing meanwhile. */
  readonly restartStopsAll: {
    readonly node: string;
    readonly settings: Readonly<Record<string, string>>;
    readonly peerUrl?: string | undefined;
    readonly voters: number;
  };
  /** A member has joined and is not a voter yet, so `node` waits. */
  readonly joinUnderWay: { readonly member: string; readonly node?: string };
  readonly notRecorded: { readonly node: string };
  readonly notInSync: { readonly node: string; readonly member: string };
  /** A change has failed too often. `change` is its key, such as `add:n4`. */
  readonly triedInVain: { readonly change: string; readonly tries: number };
  /** During this step, the cluster changed in a way that the step does not declare. */
  readonly undeclaredEffect: { readonly change: string; readonly step: string };
  /** Something has undone Quorate's value of this setting twice. */
  readonly reverted: { readonly node: string; readonly setting: string };
  /** The change has just failed. Its next try is due in `waitMs`. */
  readonly triedJustNow: { readonly change: string; readonly tries: number; readonly waitMs: number };
  /** The service has had too many elections or exits. It counts as stable in `waitMs`, unless another follows. */
  readonly unstable: { readonly elections: number; readonly exits: number; readonly waitMs: number };
  /**
   * A planned stop would depend on this voter, which has only just recovered. It counts again after `waitMs` if it
   * stays healthy.
   */
  readonly justRecovered: { readonly node: string; readonly outages: number; readonly waitMs: number };
  /** The limit on removals is reached, so the removal of the member `of` waits for a later run. */
  readonly enoughRemoved: { readonly of: string; readonly removed: number; readonly voters: number };
  /** `members:` lists fewer than three nodes, and no operator has permitted the shrink. */
  readonly tooFewMembers: { readonly listed: number };
  readonly keepsNobody: { readonly members: readonly string[] };
  readonly leaderStays: { readonly member: string };
  /** The member matches no node of the config, so Quorate cannot fence it. */
  readonly cannotFence: { readonly member: string };

  /**
   * The service serves reads, but refuses writes. `alarm` is the service's name for the cause, such as NOSPACE or
   * CORRUPT.
   */
  readonly refusesWrites: { readonly alarm: string };

  // ---- recovery and restore ------ ---------------------------------------------------------------------------------------

  /** Nodes have returned with the data of `cluster`, which a recovery has replaced with the cluster `own`. */
  readonly givenUpIsBack: {
    readonly cluster: string;
    readonly own?: string | undefined;
    readonly nodes: readonly string[];
  };
  readonly quorumHeld: { readonly cluster?: string | undefined; readonly nodes: readonly string[] };
  /** The service runs on these nodes, and has not reported that it has no leader. */
  readonly unqueried: { readonly nodes: readonly string[] };
  /** A majority of the voters still have their data. */
  readonly enoughData: { readonly nodes: readonly string[]; readonly voters: number };
  readonly notFenced: { readonly node: string };
  /** The node was named with `--gone`, but it answers. */
  readonly notGone: { readonly node: string };
  /** Other hosts reach the node, but the management node does not. */
  readonly reachedByOthers: { readonly node: string; readonly by: readonly string[] };
  readonly noData: { readonly node?: string | undefined };
  /** The database of a member that cannot start has writes that the newest snapshot, or the newest usable disk, lacks. */
  readonly newerDatabase: { readonly node: string };
  readonly notDesired: { readonly node: string };
  /** The state has changed since the operator's confirmation. */
  readonly changedMeanwhile: Readonly<Record<never, never>>;

  // ---- this manager, its config, the files of an author -------------------------------------------------------------------

  /** This manager does not hold the locks of a majority of the nodes, or cannot take the lock of `node`. */
  readonly notLocked: { readonly node?: string | undefined };
  readonly leaseUnknown: Readonly<Record<never, never>>;
  /** The config has lost the end of the last accepted one, and no operator has confirmed that. */
  readonly configCutOff: Readonly<Record<never, never>>;
  /** `overdue`: a stated pause has outlasted its time, or its record cannot be read. */
  readonly paused: { readonly overdue?: true };
  /** A change is due, and `policy.readOnly` is set. */
  readonly readOnly: Readonly<Record<never, never>>;
  /** A change is due and safe, and `policy.allow` lacks these kinds of work. `work`: the change in words. */
  readonly notAllowed: { readonly work: string; readonly kinds: readonly string[] };
  /** Planned work waits for its time. `work`: the change in words. `until`: ISO 8601 in UTC, if the time is known. */
  readonly deferred: {
    readonly work: string;
    readonly by: "window" | "plan" | "approval" | "canary" | "playbook";
    readonly until?: string;
  };
  /** The id in `--plan` does not match the present plan, or its plan is finished. */
  readonly planDiffers: { readonly id: string };
  /** An approved plan is still unfinished, or this manager still has another config. */
  readonly planOverdue: { readonly id: string; readonly config: "same" | "other" };
  /** The node has the last member on the old version, and `policy.upgrade` pauses for an operator before that member. */
  readonly upgradePaused: { readonly node: string; readonly version: string };
  /** A backup, or its copy to `target`, has failed or is overdue. */
  readonly backupMissing: { readonly target?: string | undefined };
  /** Certificates of members, or their CAs, expire within 30 days or have expired. */
  readonly certificateExpires: { readonly of: "ca" | "member"; readonly expired: boolean };
  /** These members run with expired certificates, and a rule forbids their restart. */
  readonly runsExpired: { readonly nodes: readonly string[] };
  /** Some members would reject a certificate from the CA that replaces the old one. */
  readonly newCaNotLoaded: Readonly<Record<never, never>>;
  readonly notWritable: Readonly<Record<never, never>>;
  /** A step is in a forbidden position, or its id is not unique. */
  readonly wrongStep: { readonly step: string };
  /** A condition of a step cannot be evaluated. */
  readonly stepUnknown: { readonly step: string };
  /** A condition that a step requires is false. */
  readonly stepForbids: { readonly step: string };
  /** An operator's own playbook or plugin threw an error, or returned steps that cannot run. `place`: file, line and column. */
  readonly fileFault: { readonly place: string };

  // ---- what only one service knows ----------------------------------------------------------------------------------------

  /** The service's version or settings do not allow the change. `what` is the plugin's keyword for the limitation. */
  readonly unsupported: {
    readonly what: string;
    readonly node?: string | undefined;
    readonly nodes?: readonly string[] | undefined;
    readonly member?: string | undefined;
    readonly setting?: string | undefined;
    /** The version that was asked for. */
    readonly version?: string | undefined;
  };
  /**
   * Running servers count the votes of `members`. If the server `without` stopped, fewer than `needed` of those members
   * would serve.
   */
  readonly serverNeeded: {
    readonly members: readonly string[];
    readonly needed: number;
    readonly healthy: number;
    /** The server that would stop. If omitted, the problem applies to the stop of any one of `members`. */
    readonly without?: string | undefined;
  };
  /** Servers that use these two member lists could form majorities that do not overlap. */
  readonly listsApart: { readonly lists: readonly [readonly string[], readonly string[]] };
  /** It is unknown whether this server uses the current member list. */
  readonly listNotSeen: { readonly member: string };
  /** Running servers still count the vote of a server that is no longer a member. */
  readonly stillCounted: { readonly node: string };
  /** A server's config file has a different member list than its running process uses. */
  readonly listEdited: { readonly member: string; readonly node?: string | undefined };
  readonly leaderNotSeen: Readonly<Record<never, never>>;
}

export type ReasonKind = keyof Reasons;

/** One reason: its `kind`, and the facts that belong to that kind. */
export type Reason<K extends ReasonKind = ReasonKind> = {
  readonly [One in K]: { readonly kind: One } & Reasons[One];
}[K];
