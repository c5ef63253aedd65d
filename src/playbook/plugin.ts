/**
 * The plugin contract: how Quorate learns to keep one kind of quorum service. A plugin holds no I/O. It gives shell
 * text to run on a node, pure functions that read the answers, and a playbook.
 *
 * @module
 */
import type { Change, VersionChange } from "../model/change.ts";
import type {
  Fingerprint,
  HostNode,
  Identity,
  NodeFacts,
  Notice,
  RecordedMember,
  ServiceView,
} from "../model/node.ts";
import type { Member, Observation } from "../model/observation.ts";
import type { Objection, Refusal } from "../model/refusal.ts";
import type { Tri } from "../model/tri.ts";
import type { Late } from "./command.ts";
import type { Probe } from "./probe.ts";
import type { SnapshotSight } from "./snapshot.ts";
import type { Step } from "./step.ts";
import type { Supervisor } from "./supervisor.ts";

/** The answer of one command that a check ran on a node; output decoded as UTF-8, at most 256 KiB of it. */
export interface Asked {
  readonly code: number | "timedOut";
  readonly out: string;
  readonly err: string;
}
/** All answers of a check, by the name that the check gave them. */
export type Asks = Readonly<Record<string, Asked>>;

/** What a plugin makes of a check's answers. */
export interface Sight {
  readonly view: ServiceView | undefined;
  /** Whose data lies on the disk, read without the service's help. */
  readonly disk: Identity | "none" | "unknown";
  /** The disk itself shows that it is a package's default to which nothing was ever written (S1). */
  readonly unwritten?: boolean;
  /** Its ids are those that every package's default has: another host may have them, too, and be no copy (S3). */
  readonly common?: boolean;
  /** The data has its member's ids, and nothing else: what a start on a disk that was wiped leaves (S3). */
  readonly blank?: boolean;
  /**
   * The service's own error, if it proves that the data on the disk is damaged. Only for errors that the check itself
   * provoked or read from a file; {@linkcode Service.fatalLine} covers the unit's journal. It counts only while no process runs.
   */
  readonly damage?: string | undefined;
  /** The last fatal line of a service that logs to a file instead of the journal. */
  readonly lastError?: string | undefined;
  /** An address that the member is configured or recorded with, and that its host no longer has. */
  readonly staleAddress?: string | undefined;
  /** The playbook enables its unit once it has joined, so that a disabled one is no person's word until then. */
  readonly joining?: boolean;
  /** The latch names other data than the member has: it is written again while the member is well. */
  readonly latchOutdated?: boolean;
  /** The data directory that the unit or the running process really uses, where that can be told (S3). */
  readonly dataPath: string | undefined;
  /** The same of the log, where the service has a {@linkcode Service.logDir}. */
  readonly logPath?: string | undefined;
  readonly settings: Readonly<Record<string, string>> | undefined;
  readonly installed: string | undefined;
  readonly notices: readonly Notice[];
}

/** What differs between a member's configuration on its node and what the config asks for. */
export interface Drift {
  readonly settings: Readonly<Record<string, string>>;
  /** The peer URL that the record should name. */
  readonly peerUrl?: string;
  /** What would only matter if its disk were lost: written without a restart, together with the latch. */
  readonly firstStart?: Readonly<Record<string, string>>;
  /** The other members wait for `firstStart`, so it is also written for a member that is to be removed. */
  readonly awaited?: true;
  /** The other members depend on this setting, so it is also written for a member that is to be removed. */
  readonly shared?: true;
  /**
   * The restart may stop the service: the member serves no clients, or the service was just recovered and still grows to its
   * full size (S19).
   */
  readonly mayStop?: true;
}

/** One step of a member's way to the version of the config. */
export interface Upgrade extends VersionChange {
  /** `to` is the earlier version: a downgrade. */
  readonly down?: true;
}

/** A TCP port at a node's address. Members talk to each other on `peer` ports. */
export interface ServicePort {
  readonly port: number;
  readonly use: "peer" | "client";
}

/** The line of a log that says why the service exited. */
export interface FatalLine {
  /** Without timestamps and stack traces. Quorate shortens it. */
  readonly line: string;
  /** The line proves that the data is damaged. Wrong permissions, a full disk and wrong settings are no damage. */
  readonly damaged: boolean;
}

/** Compares the members' data more thoroughly than a check does, for example by a hash of all keys (S27). */
export interface Comparison {
  /**
   * Shell text for the node of one voter: lines of `ask NAME SECONDS COMMAND…`. All voters get the same `seen`, so that they
   * can be asked about the same point of the history.
   */
  ask(node: HostNode, seen: Observation): string;
  /** No fingerprints: the member gave no usable answer. */
  read(asks: Asks, node: HostNode): readonly Fingerprint[];
}

/** What a service is called and where it lies on one node. */
export type Placement = Pick<Service, "unit" | "dataDir" | "logDir">;

/** A plugin bound to one service of a config: its options are read, everything here is pure. */
export interface Service {
  readonly plugin: string;
  readonly name: string;
  readonly unit: string;
  readonly dataDir: string;
  /**
   * Where it keeps its log, if not in the data directory: a part of the data, and mostly on another disk. Who has lost either
   * part is `blank`.
   */
  readonly logDir?: string | undefined;
  /**
   * The same three on one node, where they are called after it. `unit` and `dataDir` then only stand for them in texts. Left
   * out: all nodes have the same.
   */
  placeOn?(node: HostNode): Placement;
  /** The service's process as `/proc/PID/comm` names it. */
  readonly process: string;
  /** Names of all hosts of the config: no step runs anywhere else. Left out: that is not checked. */
  readonly hosts?: ReadonlySet<string>;
  /** Programs that a node needs, besides sh, coreutils, flock and systemctl. */
  readonly programs: readonly string[];
  /** Those that steps of the playbook install on a node that has none of them. Left out: a person has to install all of them. */
  readonly brings?: readonly string[];
  /** Shell functions (POSIX sh) that this plugin's checks and commands call; sent along where they are called. */
  readonly shell: string;
  /** What runs the process. Left out: systemd. */
  readonly supervisor?: Supervisor;

  /**
   * Shell text that asks the service on this node: lines of `ask NAME SECONDS COMMAND…`. `reads`: a member that leaves the
   * linearizable read to another one (`couldRead`) is to do it, because that one was not heard.
   */
  check(node: HostNode, reads?: boolean): string;
  read(asks: Asks, node: HostNode): Sight;
  /** Shell text for the node of a healthy member: it asks about members whose own nodes cannot be reached (S4). */
  askPeers(members: readonly RecordedMember[], from: HostNode): string;
  readPeers(asks: Asks, members: readonly RecordedMember[]): Readonly<Record<string, Tri>>;

  /** The ports that a member on this node listens on. Left out: the network between the members is not checked (S28). */
  ports?(node: HostNode): readonly ServicePort[];
  /** Left out: only the fingerprints of a check are compared. */
  readonly comparison?: Comparison;
  /** Finds the fatal line in the end of the journal of a failed start. Left out: the last line is quoted, and proves nothing. */
  fatalLine?(log: string): FatalLine | undefined;

  /** A new member is a learner first (S8), which is what leaving this out says; or a voter as soon as it has the data. */
  readonly joinsAs?: "learner" | "voter";

  /**
   * Member ids are names, which can be given again: a node that leaves and comes back has the same one, and its old data is pruned like
   * that of any former member. Left out: no id comes again, and old data of a current member is kept.
   */
  readonly namesMembers?: true;

  /**
   * The members in the answer of a command that has just changed them, where the service gives them after the change: saves
   * the look that would ask for them. Undefined, or left out: the answer does not say. `before`: the members as they were
   * counted right before the command, for an answer that only says what has changed.
   */
  recordIn?(output: string, before?: readonly RecordedMember[]): readonly RecordedMember[] | undefined;

  /**
   * What the node of a healthy member says in `settings` and `forbids` or `derived` need, for hosts that exist by name only
   * (`FakeFleet`). Left out: they need nothing.
   */
  sampleSettings?(members: readonly RecordedMember[]): Readonly<Record<string, string>>;

  /** The member's record points at this node (S3's last resort: its peer URL). */
  claims(member: RecordedMember, node: HostNode): boolean;
  /** A learner is in sync with the leader, both seen in this observation. */
  caughtUp(learner: ServiceView, leader: ServiceView): Tri;
  drift(facts: NodeFacts, node: HostNode, member: Member, seen: Observation): Drift;
  /**
   * Whether the files have changed since the process was started, so that a restart may make it serve. Only asked while no
   * member serves. Left out: never.
   */
  outdated?(facts: NodeFacts): boolean;
  /**
   * The program on this node was replaced, and the former one can be put back. A member that runs it and is not healthy is
   * repaired like one that has ended: if it hangs, systemd may not notice. Left out: never.
   */
  exchanged?(facts: NodeFacts): boolean;
  /**
   * The members to upgrade next on the way to `version`, which is `version:` of the config as it is written. A refusal if
   * this version cannot be reached. `mayGoBack`: downgrades are allowed. Left out: the service cannot be upgraded.
   */
  upgrades?(version: string, seen: Observation, mayGoBack: boolean): readonly Upgrade[] | Refusal;
  /** Rules of the service's versions, as data (S22): why this change must not be made now. */
  forbids(change: Change, seen: Observation): Objection | undefined;

  /** A derived value of the newest observation, or undefined while it does not exist. */
  derived(key: string, seen: Observation, desired: readonly HostNode[]): string | undefined;
  /** How a runbook reads a late value: a shell expression without quotes, e.g. `etcdctl … | awk …`. */
  lateShell(late: Late, seen: Observation, desired: readonly HostNode[]): string;
  /** How a runbook asks a probe: a command whose exit status answers, or undefined where only a person can tell. */
  probeShell(probe: Probe, seen: Observation, desired: readonly HostNode[]): string | undefined;

  /** How a lost service is looked at before a person gives it up (S19); undefined: it can only be restored, or not at all. */
  readonly survey: Survey | undefined;
  /** Why this snapshot cannot be restored on a node; undefined as a whole: none can. */
  readonly cannotRestore: ((snapshot: SnapshotSight, on: NodeFacts) => Refusal | undefined) | undefined;

  /** The steps of a change. */
  steps(change: Change, context: StepContext): readonly Step[];
}

/** How far the log of a member goes: that of the highest (term, index) holds what was committed, if any of them does. */
export interface LogEnd {
  readonly term: bigint;
  readonly index: bigint;
  /** As the service's own tools write it; left out: `term T, index I`. */
  readonly called?: string;
}

/** What a node says of itself, and of hosts that nobody else can ask. */
export interface Surveyed {
  /** Read from the disk; `none` where there is no data. */
  readonly log: LogEnd | "none" | "unknown";
  /** The data has all that the log says, also where it counts as `blank`: another hand has put it there. */
  readonly complete?: true;
  /** Why it is unknown. */
  readonly why?: string;
  /** The log is damaged after `log`; the text says what that loses. `recover` shows it before it asks for confirmation. */
  readonly gap?: string;
  /** The member list in this node's data, where the service can read it without a quorum. It may be newer than the latches. */
  readonly members?: readonly RecordedMember[];
  /** Those of the silent hosts on which the service answers this node. */
  readonly answering: readonly string[];
  /** The cluster whose data lies ready to take the place of the node's own (`readyIn`), `none`, or `unknown`. */
  readonly ready?: string;
}

export interface Survey {
  /** Shell text: lines of `ask NAME SECONDS COMMAND…`, with `$dir` as in a check. */
  ask(node: HostNode, silent: readonly HostNode[]): string;
  read(asks: Asks, silent: readonly HostNode[]): Surveyed;
}

export interface StepContext {
  readonly seen: Observation;
  readonly desired: readonly HostNode[];
  /** False when the config asks for no snapshots (S18). */
  readonly backup: boolean;
  /** What is left of a join's grace, in milliseconds (S8). */
  readonly joinTimeoutMs: number;
}
