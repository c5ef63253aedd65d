/**
 * The reason of a refusal, as data. Rules and alerts use it instead of the text, which may be reworded. Names, ids and
 * paths are strings; counts and times are numbers. A problem keeps its identity while only its numbers change.
 *
 * @module
 */
import type { Trouble } from "./fleet.ts";

/** Each kind of reason, with what was seen. */
export interface Reasons {
  // ---- hosts ---------------------------------------------------------------------------------------------------------

  /** No answer came from the node; `trouble` says why, where that is known. */
  readonly unreachable: { readonly node: string; readonly trouble?: Trouble["code"] | undefined };
  /** Something on the node cannot be read, so it is not known. */
  readonly unreadable: {
    readonly node: string;
    readonly what: "data" | "owner" | "latch" | "marks" | "processes";
  };
  /** No node of the service answers, so the fault may be in the management node's network. */
  readonly reachesNobody: { readonly nodes: readonly string[] };
  /** The login on the node works, and has no root rights. */
  readonly notRoot: { readonly node: string };
  /** Programs that the node needs are not installed. */
  readonly lacksPrograms: { readonly node: string; readonly programs: readonly string[] };
  readonly diskReadOnly: { readonly node: string };
  readonly diskFull: { readonly node: string };
  /** A person masked the unit, or stopped and disabled it. */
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
  /** `node` is the last member in the lists of these clients. */
  readonly lastAddress: { readonly node: string; readonly clients: readonly string[] };
  /** Removals have left clients with one member in their lists, or none. */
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
    /** Left out where the data does not tell whose it is. */
    readonly member?: string | undefined;
    readonly cluster?: string | undefined;
  };
  /** The latch on the node says that it was this member. */
  readonly latched: { readonly node: string; readonly member: string; readonly cluster: string };
  /** A process of the service runs on the node, or may. */
  readonly runs: { readonly node: string; readonly cluster?: string | undefined };
  /** Something answers at the service's address on the node, and no process of the service runs there. */
  readonly answers: { readonly node: string };
  /** A cluster without latches answers, but on too few of the desired nodes. */
  readonly notThisService: { readonly nodes: readonly string[]; readonly cluster?: string | undefined };
  /** This manager has seen the service formed, or the config says that it exists, and no host shows a trace of it. */
  readonly vanished: { readonly cluster?: string };
  /** Members with one cluster id follow different leaders. `nodes`: those that do not follow the leader of the largest group. */
  readonly twoLeaders: { readonly nodes: readonly string[] };
  readonly twoClusters: { readonly clusters: readonly string[]; readonly nodes: readonly string[] };
  /** One member id on several nodes. */
  readonly memberTwice: { readonly member: string; readonly nodes: readonly string[] };
  /** The node has this member's data at another address, and may not be the member's machine. */
  readonly possibleCopy: { readonly node: string; readonly member: string };
  /** What runs on a node, its data and its latch name different members. */
  readonly contradicts: {
    readonly node: string;
    readonly members: readonly [string, string];
    readonly clusters: readonly [string, string];
  };
  /** Data or a latch of another cluster than this service's own. */
  readonly foreignData: {
    readonly node: string;
    readonly cluster: string;
    readonly own?: string | undefined;
  };
  /** The node of a member holds the data of another one. */
  readonly wrongData: {
    readonly node: string;
    readonly member: string;
    readonly holds?: string | undefined;
  };
  /** The data of a member is not where it was, and nothing proves that it is gone. */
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

  /** No host has data of the service, but it has backups, or places for backups cannot be listed. */
  readonly backupsExist: { readonly newest?: string | undefined; readonly unlisted: readonly string[] };
  readonly twoBootstraps: { readonly tokens: readonly string[] };
  /** A bootstrap has begun with other members than the config names. */
  readonly otherBootstrap: { readonly begun: readonly string[]; readonly wanted: readonly string[] };
  /** Nodes that an unfinished bootstrap had started have lost their data. */
  readonly bootstrapLostData: { readonly nodes: readonly string[] };

  // ---- members and the quorum ------------------------------------------------------------------------------------------

  /** Nodes give different lists of members. */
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
  /** Nothing proves that a quorum is held, and nothing that it is lost. */
  readonly quorumUnknown: { readonly nodes: readonly string[] };
  /** The quorum is held, and nobody could read who the members are. */
  readonly membersUnread: { readonly nodes: readonly string[] };
  /** After a step fewer voters would be healthy than the quorum needs. `of`: the node or the member that it is about. */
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
  /** Something changed during this step that it does not declare. */
  readonly undeclaredEffect: { readonly change: string; readonly step: string };
  /** Something has undone Quorate's value of this setting twice. */
  readonly reverted: { readonly node: string; readonly setting: string };
  /** The next try is due in `waitMs`. */
  readonly triedJustNow: { readonly change: string; readonly tries: number; readonly waitMs: number };
  /** The service has had too many elections or exits. It counts as stable in `waitMs`, unless another follows. */
  readonly unstable: { readonly elections: number; readonly exits: number; readonly waitMs: number };
  /** A planned stop would depend on this voter, which counts again in `waitMs` if it stays healthy. */
  readonly justRecovered: { readonly node: string; readonly outages: number; readonly waitMs: number };
  /** The limit on removals is reached, so `of` waits for a later run. */
  readonly enoughRemoved: { readonly of: string; readonly removed: number; readonly voters: number };
  readonly keepsNobody: { readonly members: readonly string[] };
  readonly leaderStays: { readonly member: string };
  /** The member is on no node of the config. */
  readonly cannotFence: { readonly member: string };

  /** The service serves reads and refuses writes. `alarm` is its own word for why: NOSPACE, CORRUPT. */
  readonly refusesWrites: { readonly alarm: string };

  // ---- recovery and restore ------ ---------------------------------------------------------------------------------------

  /** Nodes have returned with the data of a cluster that `own` has replaced. */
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
  /** Other hosts reach the node, and this one does not. */
  readonly reachedByOthers: { readonly node: string; readonly by: readonly string[] };
  readonly noData: { readonly node?: string | undefined };
  /** The database of a member that cannot start has writes that the newest snapshot, or the newest usable disk, lacks. */
  readonly newerDatabase: { readonly node: string };
  readonly notDesired: { readonly node: string };
  /** The state has changed since the operator's confirmation. */
  readonly changedMeanwhile: Readonly<Record<never, never>>;

  // ---- this manager, its config, the files of an author -------------------------------------------------------------------

  /** A majority of the locks is not held, or this node's cannot be taken. */
  readonly notLocked: { readonly node?: string | undefined };
  readonly leaseUnknown: Readonly<Record<never, never>>;
  readonly paused: Readonly<Record<never, never>>;
  /** A change is due, and `policy.readOnly` is set. */
  readonly readOnly: Readonly<Record<never, never>>;
  /** A change is due and safe, and `policy.allow` lacks these kinds of work. `work`: the change in words. */
  readonly notAllowed: { readonly work: string; readonly kinds: readonly string[] };
  /** The node has the last member with the former version, and `policy.upgrade` asks for a person. */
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

  /** Versions or settings do not allow it. `what` is a word of the plugin. */
  readonly unsupported: {
    readonly what: string;
    readonly node?: string | undefined;
    readonly nodes?: readonly string[] | undefined;
    readonly member?: string | undefined;
    readonly setting?: string | undefined;
    /** The version that was asked for. */
    readonly version?: string | undefined;
  };
  /** Servers count the votes of `members`, and fewer than `needed` of them would serve without `without`. */
  readonly serverNeeded: {
    readonly members: readonly string[];
    readonly needed: number;
    readonly healthy: number;
    /** Left out: any one of them. */
    readonly without?: string | undefined;
  };
  /** Servers that go by these two lists need not share a majority. */
  readonly listsApart: { readonly lists: readonly [readonly string[], readonly string[]] };
  /** Whether a server has the recorded list is not known. */
  readonly listNotSeen: { readonly member: string };
  /** Servers still count one that is no member any more. */
  readonly stillCounted: { readonly node: string };
  /** The file of a server names another list than the one that it works with. */
  readonly listEdited: { readonly member: string; readonly node?: string | undefined };
  readonly leaderNotSeen: Readonly<Record<never, never>>;
}

export type ReasonKind = keyof Reasons;

/** One reason: its `kind`, and what was seen. */
export type Reason<K extends ReasonKind = ReasonKind> = {
  readonly [One in K]: { readonly kind: One } & Reasons[One];
}[K];
