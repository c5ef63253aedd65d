/**
 * The plugin contract. A plugin does no I/O. It supplies shell text that runs on a node, pure functions that parse the
 * output, and a playbook. This file has the core; the optional parts are in `capabilities/`.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import type { Launch } from "./launch.ts";
import type { Change } from "../../model/runs/change.ts";
import type { Provision } from "../../model/network/inventory.ts";
import type {
  Fingerprint,
  HostNode,
  Identity,
  LogEnd,
  NodeFacts,
  Notice,
  RecordedMember,
  ServiceView,
  Succession,
} from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Position } from "../../model/history/position.ts";
import type { Objection } from "../../model/problems/refusal.ts";
import type { GivenSettings } from "../../model/settings/settings.ts";
import type { Command } from "../dsl/command.ts";
import type { Step } from "../dsl/step.ts";
import type { SourceFacts } from "../standard/backup.ts";
import type { CertificatesCapability } from "./capabilities/certificates.ts";
import type { ConfigurationCapability } from "./capabilities/configuration.ts";
import type { InspectionCapability } from "./capabilities/inspection.ts";
import type { MembershipCapability } from "./capabilities/membership.ts";
import type { RecoveryCapability } from "./capabilities/recovery.ts";
import type { RunbookCapability } from "./capabilities/runbook.ts";
import type { UpgradeCapability } from "./capabilities/upgrade.ts";

export type * from "./capabilities/certificates.ts";
export type * from "./capabilities/configuration.ts";
export type * from "./capabilities/inspection.ts";
export type * from "./capabilities/membership.ts";
export type * from "./capabilities/recovery.ts";
export type * from "./capabilities/runbook.ts";
export type * from "./capabilities/upgrade.ts";
export type { Need, SettingsAnswer, SettingsTest } from "./node_tests.ts";
import type { NodeTest } from "./node_tests.ts";
import type { Asked, Asks } from "./asks.ts";
import type { StepContext } from "../dsl/case_context.ts";
import type { Supervisor } from "./supervisor.ts";
import type { ServiceTask } from "../dsl/task.ts";

export type { Asked, Asks, StepContext };

/** What a plugin parses from the answers of a check. */
export interface NodeReading {
  readonly view: ServiceView | undefined;
  /** The owner of the data on the disk, read without help from the service. */
  readonly disk: Identity | "none" | "unknown";
  /** Each place that states an id of the member, if the service has several. Quorate reports a difference. */
  readonly statedIds?: NodeFacts["statedIds"];
  /** The disk itself shows that it is a package's default to which nothing was ever written (S1). */
  readonly unwritten?: boolean;
  /** The data has the ids that every default installation has. So another host with the same ids need not be a copy (S3). */
  readonly common?: boolean;
  /** The data has the member's ids and nothing else, as after a start on a wiped disk (S3). */
  readonly blank?: boolean;
  /**
   * The service has started a cluster of its own; see `NodeFacts`. The view then does not serve. `disk` has the ids of the
   * latch and is `blank`, unless it holds other data.
   */
  readonly impostor?: "empty" | "unproven";
  /** The name of a tool that runs on the node now, takes no lock, and may restart or change members. */
  readonly otherTool?: string;
  /** The check could not use the service's tools, because they are still being unpacked. */
  readonly toolsPending?: true;
  /** The data is in a place that each stop erases, such as a container. `what` describes that, and `now` is the advice. */
  readonly volatile?: { readonly what: string; readonly now: AdviceText };
  /**
   * An error that points to damaged data on the disk. Only for errors that the check itself
   * provoked or read from a file; {@linkcode Service.fatalLine} covers the unit's journal. It counts only while no process runs.
   */
  readonly damage?: string | undefined;
  /** The last fatal line of a service that logs to a file instead of the journal. */
  readonly lastError?: string | undefined;
  /** An address that the member is configured or recorded with, and that its host no longer has. */
  readonly staleAddress?: string | undefined;
  /** Despite `staleAddress`, the member serves at the node's address once the playbook has started it. */
  readonly startsAtNewAddress?: boolean | undefined;
  /**
   * The playbook enables the unit only after the join. Until then, a disabled unit does not mean that an operator stopped
   * it.
   */
  readonly joining?: boolean;
  /** The name that `membership.renaming` has stored on the node. */
  readonly newName?: string | undefined;
  /** The process also does other work, as a Kafka broker does. */
  readonly sharesProcess?: boolean;
  /** The node has taken over the id of a lost member. */
  readonly tookOver?: Succession | undefined;
  /** The end of the member's log. It is only needed of a member that is stopped or has no leader. */
  readonly logEnd?: LogEnd | undefined;
  /**
   * S32: positions that the disk of a member which does not serve proves, in the counters of `view.committed`. Every later reading
   * of the cluster must reach each of them, so the uncommitted end of a log does not qualify.
   */
  readonly storedPositions?: readonly Position[] | undefined;
  /** The position of data that lists no other member, or has `neverJoined` a quorum. It lets `rebuild` judge another cluster's data. */
  readonly unshared?: { readonly position: Position; readonly neverJoined?: true } | undefined;
  /**
   * Fingerprints that were read from the disk of a member that does not serve (S27). Leave out whatever is torn or
   * unreadable.
   */
  readonly storedFingerprints?: readonly Fingerprint[] | undefined;
  /**
   * The positions in the member's newest log file; see `NodeFacts`. They are only needed if a misconfigured member can
   * accept writes alone.
   */
  readonly newestLog?: NodeFacts["newestLog"];
  /** The member list on the disk. It is only needed of a member that has no leader, and whose view has no `members`. */
  readonly storedMembers?: readonly RecordedMember[] | undefined;
  /** The latch names other data than the member has. It is written again while the member is healthy. */
  readonly latchOutdated?: boolean;
  /** The data directory that the unit or the running process really uses, if that is known (S3). */
  readonly dataPath: string | undefined;
  /** The same for the log, if the service has a {@linkcode Service.logDir}. */
  readonly logPath?: string | undefined;
  readonly settings: Readonly<Record<string, string>> | undefined;
  /**
   * What the running process was given, after the service's own precedence, and the settings that the cluster stores. Only needed with
   * a `settingsTable`. Omit it if it is unknown.
   */
  readonly running?: GivenSettings | undefined;
  /** Facts that are no settings, in a type of the plugin (`PluginDetails`). The plugin finds them again in `NodeFacts`. */
  readonly details?: object | undefined;
  readonly installed: string | undefined;
  readonly notices: readonly Notice[];
}

/** The unit, the directories and the binaries of a service on one node. */
export type Placement =
  & Pick<Service, "unit" | "dataDir" | "logDir" | "brings" | "certificates" | "prelude" | "nodeTests">
  & Partial<Pick<Service, "programs" | "dataFiles">>;

/**
 * A plugin bound to one service of a config: the core, and the fields of all capabilities side by side. Every function is
 * pure, except `renaming.follow`.
 */
export interface Service
  extends
    ServiceCore,
    CertificatesCapability,
    MembershipCapability,
    ConfigurationCapability,
    InspectionCapability,
    UpgradeCapability,
    RecoveryCapability,
    RunbookCapability {
  /** The plugin has options that may differ between nodes, under `nodeOptions:`. */
  readonly hasNodeOptions?: boolean;
  /** `provision:` of the config. */
  readonly provision?: Provision;
  /** `options.installCommands` of the config, which plans and the journal hide. */
  readonly installCommands?: Readonly<Record<string, string>>;
  /** The file or directory whose size a backup of this member has at most. If omitted, the plugin has no backups. */
  backupData?(source: Omit<SourceFacts<never>, "options">): string | undefined;
  /** The plugin cannot verify a backup; see `BackupCommands`. */
  readonly cannotVerify?: true;
  /** The command with which a drill restores a copy on this member's node. If omitted, the plugin has none. */
  backupReadBack?(source: Omit<SourceFacts<never>, "options">, revision: string): Command | undefined;
}

/** What every service has. */
export interface ServiceCore {
  readonly plugin: string;
  readonly name: string;
  readonly unit: string;
  readonly dataDir: string;
  /**
   * The directory of the log, if that is outside the data directory. The log is part of the data, and is usually on another
   * disk. A member that has lost either part is `blank`.
   */
  readonly logDir?: string | undefined;
  /**
   * Shell patterns of files that a member cannot do without, relative to `dataDir` and to `logDir`. A latched member does not
   * start unless each pattern matches a file. If omitted, the service itself refuses to start on an empty disk.
   *
   * With `sharesDir`, `data` is the plain name of the one file that has all data. Only that file and its hidden companions
   * (`.NAME.*`) are set aside, and only a process that uses it counts as the service's.
   */
  readonly dataFiles?:
    | { readonly data: string; readonly log?: string; readonly sharesDir?: true }
    | undefined;
  /**
   * Matches the paths in `dataDir` that may hold a member's data. With such a file, a member's directory never counts as wiped,
   * whatever `read` says. Default: every file that is neither hidden nor empty.
   */
  readonly dataPattern?: RegExp;
  /**
   * The unit and the directories on one node, if they differ between nodes. `unit` and `dataDir` are then only used in
   * messages. If omitted, all nodes have the same.
   */
  placeOn?(node: HostNode): Placement;
  /** The service's process as `/proc/PID/comm` names it. */
  readonly process: string;
  /** What identifies the service in units and processes, if the name of its process does not. */
  readonly launch?: Launch;
  /** Names of all hosts of the config: no step runs anywhere else. If omitted, that is not checked. */
  readonly hosts?: ReadonlySet<string>;
  /** Binaries that a node needs, besides sh, coreutils, flock and systemctl. */
  readonly programs: readonly string[];
  /** The binaries that the playbook installs on a node that has none of them. If omitted, an operator installs all of them. */
  readonly brings?: readonly string[];
  /** Shell functions (POSIX sh) that this plugin's checks and commands call; sent along where they are called. */
  readonly shell: string;
  /**
   * Functions of `shell` that the check of a healthy member does not call. The first check of a node is sent without them, and is
   * repeated in full if it calls one. Such a call exits only its own subshell, so never list a function whose failure or empty output
   * permits something. If omitted, every check is sent in full.
   */
  readonly rareFunctions?: readonly string[];
  /** What runs the process. Default: systemd. */
  readonly supervisor?: Supervisor;
  /**
   * Lines of shell text that run before this command of a step or a task, such as those that put its tools on the PATH. `isReadOnly`:
   * the command is the test of a need, so these lines must not write among the marks.
   */
  prelude?(command: string, isReadOnly?: boolean): string;

  /**
   * Shell text that checks the service on this node: lines of `ask NAME SECONDS COMMAND…`. `reads`: this member must do the
   * linearizable read itself (`couldRead`), because the member that usually does it gave no answer.
   */
  check(node: HostNode, reads?: boolean): string;
  read(asks: Asks, node: HostNode): NodeReading;
  /** Each check tests that the members store writes (`durable`). If omitted, Quorate never reports that a write has committed. */
  readonly testsWrites?: true;
  /** How much longer than the usual 8 seconds `check` and `askPeers` may take, in milliseconds. */
  readonly extraCheckMs?: number;
  /** How long an election may take with a member's settings. Until then, no lost quorum is reported. Default: 5000. */
  electionMs?(settings: Readonly<Record<string, string>>): number;
  /**
   * Whether the entry in the member list points at this node, usually by its peer URL. S3 uses this only if no id shows
   * which node has the member.
   */
  claims(member: RecordedMember, node: HostNode): boolean;
  /** Why this change must not be made now, for example because of a fault in the service's version (S22). */
  forbids(change: Change, seen: Observation): Objection | undefined;

  /** The functions that its author would have to add for each command. If omitted, messages name those of `definePlugin`. */
  readonly lacks?: Readonly<Record<"restore" | "recover", readonly string[]>>;

  /** Samples of the shell text that its commands pass to another shell, by the function that returns each. `check` tests their syntax. */
  readonly innerScripts?: Readonly<Record<string, string>>;

  /** The files of settings that its steps write on a node. `check --on` restores them. */
  readonly writtenFiles?: (node: HostNode) => readonly string[];

  /** Its tests on a node. If omitted, only the unit, the folders and the free space are tested. */
  readonly nodeTests?: readonly NodeTest[];

  /** A derived value of the newest observation, or undefined while it does not exist. */
  derived(key: string, seen: Observation, desired: readonly HostNode[]): string | undefined;
  /** The tasks of its playbook. */
  readonly tasks?: readonly ServiceTask[];
  /** The names of the hooks that its playbook has. If omitted, it has none. */
  readonly hooks?: readonly string[];
  /** The steps of a change. */
  steps(change: Change, context: StepContext): readonly Step[];
}
