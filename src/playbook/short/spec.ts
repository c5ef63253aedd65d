/**
 * The description that the author of a plugin in the short form writes. docs/plugins.md is the guide.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import type { Adopt } from "../contract/adopt.ts";
import type { Described } from "../contract/define_plugin.ts";
import type { OptionsOf, OptionsSpec } from "../contract/options.ts";
import type { Command } from "../dsl/command.ts";
import type { Cases } from "../dsl/playbook.ts";
import type { AllOperations } from "../standard/operations.ts";
import type { PlanContext } from "../standard/steps.ts";

/** The options that every plugin in the short form has. */
export interface BaseOptions {
  readonly unit: string;
  readonly dataDir: string;
  readonly port: number;
}

/** A node as its peers know it. */
export interface Endpoint {
  readonly name: string;
  /** The node's `address` in the config, or else its `host`, so it may be a name. */
  readonly address: string;
  /** `address` for a URL: an IPv6 address has brackets. */
  readonly host: string;
  /** Its entry in the member list. */
  readonly url: string;
}

/** The node that a command runs on. */
export interface OnNode<O> extends Endpoint {
  readonly options: O;
}

/** A node that starts for the first time. */
interface OnNewNode<O> extends OnNode<O> {
  /** All members at that moment, including this one. */
  readonly members: readonly Endpoint[];
}

/** A node that joins a cluster. */
interface OnJoiningNode<O> extends OnNewNode<O> {
  /** The URLs of healthy members. */
  readonly peers: readonly string[];
  /** Undefined while the cluster is being created. */
  readonly clusterId: string | undefined;
  /** In a repair, the `attributes` that this node's member had before its removal. Otherwise empty. */
  readonly attributes: Attributes;
}

/** A member's own settings in the member list, such as its priority or tags. They must be JSON, and no secret. */
export type Attributes = Readonly<Record<string, unknown>>;

/** A command about `member`, which a healthy voter runs. Use its texts unchanged: some are filled in right before it runs. */
export interface OnVoter<O> {
  readonly options: O;
  /** The address of the voter that runs the command. */
  readonly address: string;
  readonly leaderAddress: string;
  /** `host` and `leaderHost` are those two addresses in URL form: an IPv6 address has brackets. */
  readonly host: string;
  readonly leaderHost: string;
  /** `attributes` are those of `join`. Only `register` and `promote` get them. */
  readonly member: Endpoint & { readonly id: string; readonly attributes?: Attributes };
}

/**
 * How a member starts for the first time. The parts apply in this order.
 *
 * Files are written as root, and a new one is readable by all. If a command adds a running node as a voter, put it into
 * `afterStart`. Like the commands that change members, `beforeStart` and `afterStart` should return within 25 seconds.
 */
export interface FirstStart {
  /** Variables to set in `envFile`. Its other lines stay. */
  readonly env?: Readonly<Record<string, string>>;
  /** Whole files to write, by their absolute paths. */
  readonly files?: Readonly<Record<string, string>>;
  /** Runs in the empty data directory. */
  readonly beforeStart?: Command;
  /** Runs after the unit has started, and is repeated for up to 20 seconds until it succeeds. */
  readonly afterStart?: Command;
}

/**
 * The status that a running member reports. Omit any field that its answer does not contain.
 *
 * Ids consist of letters, digits and `_.:@+=-`. `term` and `index` are needed for `promote`, and to notice a member that
 * stays behind.
 */
export interface RaftStatus {
  readonly clusterId?: string | undefined;
  readonly memberId: string | undefined;
  /** `null` only if the member says that it has no leader. */
  readonly leaderId: string | null | undefined;
  readonly term?: string | number | bigint | undefined;
  /** The position in its log. Quorate promotes a learner whose index is close to the leader's. See also `writeProbe`. */
  readonly index?: string | number | bigint | undefined;
  readonly version?: string | undefined;
  /** The member itself is a learner. Set this if a learner cannot list the members. */
  readonly isLearner?: boolean | undefined;
  readonly members: readonly ListedMember[] | undefined;
}

/** An entry of the member list. */
export interface ListedMember {
  readonly id: string | undefined;
  readonly url: string | undefined;
  /** It is joining, and is going to get a vote. */
  readonly isLearner?: boolean | undefined;
  /**
   * It is never going to vote. Quorate reports it as an observer, and does not manage it. Do not list it under
   * `members:`; a recovery needs it under `nodes:`, to fence it.
   */
  readonly isNonVoter?: boolean | undefined;
  /**
   * `join` gets them back when this member is repaired. Another node does not inherit them, and a recovery drops them.
   */
  readonly attributes?: Attributes | undefined;
  /** False for a member that was registered, and has never started. */
  readonly hasStarted?: boolean | undefined;
  /** Only read on the leader: this member has answered within the election timeout. */
  readonly isInContact?: boolean | undefined;
}

/** A command that reads a member's data, or a function that makes it from the options. */
type DataCommand<O> = Command | { make(on: { readonly options: O }): Command }["make"];

/**
 * The data of a member. The commands run confined in its directory, also while the service runs.
 *
 * They have a private network, cannot signal the member, and get no `secret()`. What they leave running is killed.
 * `clusterId` and `memberId` see the data read-only. `logEnd` and `backupOffline` get a writable copy in /var/tmp, and a
 * private /tmp and /run. Without room for the copy, or before systemd 240, they see the data read-only too. Where
 * `unshare` cannot create namespaces, as without root, all run unconfined.
 *
 * The first `apply` records an id without a command in `.member.quorate-ids`, or with `sharesDir` in `.FILE.quorate-ids`.
 * Until then, the data of a stopped member is unknown. If you replace data by hand, delete that file too.
 */
export interface RaftData<O = BaseOptions> {
  /** The default of `options.dataDir`. */
  readonly dir: string;
  /** A file in `dir` that every member has, and a wiped node has not. It may contain `/` and `*`. */
  readonly file: string;
  /** `file` is all of the data, and the rest of `dir` belongs to others. */
  readonly sharesDir?: true;
  /** Prints the id of the cluster. If omitted, Quorate records it in a hidden file beside the data. */
  readonly clusterId?: DataCommand<O>;
  /** Prints the id of the member. If omitted, Quorate records it in a hidden file beside the data. */
  readonly memberId?: DataCommand<O>;
  /** Prints `TERM INDEX` of the last log entry, from a writable copy. `recover` needs it. */
  readonly logEnd?: DataCommand<O>;
  /** `logEnd` or `backupOffline` writes, or starts the service. They then fail on a host that cannot give them a confined copy. */
  readonly needsCopy?: true;
}

/** The value that the playbook of such a plugin gets as `options`. */
export interface RaftFacts<O = BaseOptions> {
  readonly options: O;
  readonly nodes: readonly HostNode[];
}

/** A service with one leader and a member list that a majority changes. Its commands run as the user of its unit. */
export interface RaftService<S extends OptionsSpec = Record<never, never>, O = BaseOptions & OptionsOf<S>> {
  readonly name: string;
  /** The process name, as in `/proc/PID/comm`. */
  readonly process: string;
  /** The default of `options.unit`. */
  readonly unit: string;
  /** The default of `options.port`, the TCP port in a member's URL. */
  readonly port: number;
  /** A node as the member list shows it. An IPv6 `host` has brackets. Default: `HOST:PORT`. */
  url?(host: string, port: number): string;
  readonly data: RaftData<O>;
  /**
   * Further options, beside `unit`, `dataDir` and `port`. They are the same for all members. For example, `{ httpPort: {
   * kind: "integer", doc: "The client port.", default: 4001 } }` gives each command `options.httpPort`.
   */
  readonly options?: S;
  /**
   * The defaults of the options `statusTimeout`, `logEndTimeout` and `copyTimeout`, such as "10s".
   *
   * - `status` (3s) limits `status`, `quorumRead`, `writeProbe` and the commands for ids, which may each print 256 KiB.
   * - `logEnd` (2m) limits that command, and again the copy before it.
   * - `copy` (1h) limits `backupOffline`, its copy, `restore` and `restoreServer`.
   */
  readonly timeouts?: { readonly status?: string; readonly logEnd?: string; readonly copy?: string };
  /** Binaries that each node needs. */
  readonly programs?: readonly string[];
  /** The unit's environment file, for `env`. */
  readonly envFile?: string;
  /** The service reports no cluster id, so Quorate assigns one. An adopted cluster is called `unnamed`. */
  readonly hasClusterId?: false;
  /** The id of a node's member, if its settings choose it. If omitted, the service generates a new id at each join. */
  idOf?(node: Endpoint): string;
  /**
   * Every member of a new cluster runs `create`. If omitted, the first one does, and the others `join` it.
   *
   * They run it in any order, so its `afterStart` must not wait for a quorum. Once the cluster has formed, the settings
   * of `join` replace those of `create`, without a restart.
   */
  readonly createsTogether?: true;

  /** Asks the member on this node. It must also answer without a quorum. */
  status(on: OnNode<O>): Command;
  /** Reads the output of a `status` that has succeeded. If it throws, the member's state is unknown. */
  parse(output: string, on: OnNode<O>): RaftStatus;
  /** Succeeds only if a majority confirms a request through this member. If omitted, `isInContact` proves the quorum. */
  quorumRead?(on: OnNode<O>): Command;
  /**
   * Succeeds only if a majority commits a harmless write, and the member on this node has stored it. It runs in every check. Left
   * out: a planned stop relies on the voters that have reached the leader's `index`.
   */
  writeProbe?(on: OnNode<O>): Command;
  /** How a failed `status` shows that the service has refused its login. */
  readonly login?: {
    /** Matches its output, or the error of `parse`. Default: the usual words, such as "unauthorized". */
    readonly refused?: RegExp;
    /** The option that supplies the login. */
    readonly option?: string;
  };

  /** Starts a new cluster. A plain command is `beforeStart`. `token` is unique to this cluster. */
  create(on: OnNewNode<O> & { readonly token: string }): Command | FirstStart;
  join(on: OnJoiningNode<O>): Command | FirstStart;
  /**
   * The settings of a member that list its peers. Quorate writes them on every member after each change of the member list,
   * without a restart. If omitted, a member keeps the settings of its `join`.
   *
   * An unreachable member gets them when it is back, but its unit may have started on the old list by then.
   */
  peerSettings?(on: OnNewNode<O>): Pick<FirstStart, "env" | "files">;
  remove(on: OnVoter<O>): Command;
  /**
   * Makes the healthy member on this node remove itself. `remove` is then used only for other members.
   *
   * Add it if the service would add a running member again, as one with gossip does. Such a service also adds a replaced
   * host that returns. The next `apply` removes that member, but the scenario `replaceDead` of `check --on` fails.
   */
  leave?(on: OnNode<O>): Command;
  /** Adds `member` as a learner, before its first start. Omit it if `join` makes a learner. */
  register?(on: OnVoter<O>): Command;
  /**
   * Gives a learner its vote. Omit it if the service does that itself. With it, and without `createsTogether`, a new
   * cluster begins with one member, and the others are added one by one.
   */
  promote?(on: OnVoter<O>): Command;
  /** Makes `member` the leader. It runs on the present leader, if SSH reaches that. */
  transfer?(on: OnVoter<O>): Command;

  /**
   * Writes a backup of the running member to `file`. It must also succeed right before or after a member change. It has
   * at most an hour, and at least 10 minutes before a member change.
   */
  backup?(on: OnNode<O> & { readonly file: string }): Command;
  /**
   * Like `backup`, but from a writable copy of a member's files. It runs confined, like `data.logEnd`. `recover` needs
   * it.
   */
  backupOffline?(on: OnNode<O> & { readonly file: string }): Command;
  /**
   * Turns the backup `file` into the data of a new cluster of one. The command must write only to its working directory.
   *
   * It also runs beside a live member to test each backup, which does not compare the data. Both new ids must be known
   * before the service starts: the member's from `data.memberId` or `idOf`, and the cluster's from `data.clusterId`,
   * `hasClusterId` or `restoredClusterId`.
   */
  restore?(on: OnNode<O> & { readonly file: string }): Command | Omit<FirstStart, "afterStart">;
  /**
   * For a service that restores only into a running cluster: runs a new cluster of one in the foreground, on its working directory.
   * Quorate repeats the command of `restore` until it succeeds, and stops this server. Both run in a private network.
   *
   * They cannot see the real data directory, /run or /tmp. `restore` must not use a Unix socket elsewhere, which could
   * reach the live member. The host needs `ip`, `nsenter` and systemd 240. For Consul, this is `consul agent -server
   * -bootstrap -data-dir .` with the node's name and address, and `restore` is `consul snapshot restore`.
   */
  restoreServer?(on: OnNode<O>): Command;
  /** Prints the id of the new cluster, right after `restore` and in the same place. For a service without `data.clusterId`. */
  restoredClusterId?(on: OnNode<O>): Command;

  /** Replaces single parts of what Quorate derives. Each function gets the derived ones. */
  readonly override?: {
    operations?(derived: AllOperations<PlanContext<O>>): Partial<AllOperations<PlanContext<O>>>;
    describe?(derived: Described<RaftFacts<O>>): Partial<Described<RaftFacts<O>>>;
    playbook?(derived: Cases<RaftFacts<O>>): Partial<Cases<RaftFacts<O>>>;
    adopt?(derived: Adopt): Adopt;
  };
}

/** `RaftService` as the code in this folder uses it, with only the base options. */
export type Spec = RaftService<OptionsSpec, BaseOptions>;
