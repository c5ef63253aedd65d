/**
 * Makes a plugin from its description: groups the capabilities, fills in the defaults, and binds it to a service.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import type {
  CertificatesCapability,
  ConfigurationCapability,
  InspectionCapability,
  MembershipCapability,
  RecoveryCapability,
  RunbookCapability,
  Service,
  ServiceCore,
  UpgradeCapability,
} from "./plugin.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { withExpiry } from "../checks/certificate_expiry.ts";
import { withOwner } from "../checks/other_owner.ts";
import { certificateShell, certificateTask } from "../certificates.ts";
import { secretFileTasks, type SettingsInFiles } from "../secret_files.ts";
import type { Late } from "../dsl/command.ts";
import { lateValue } from "../dsl/late_values.ts";
import type { Adopt } from "./adopt.ts";
import { type Cases, stepsOf } from "../dsl/playbook.ts";
import type { SnapshotSight } from "./snapshot.ts";
import type { SnapshotBytes } from "../../model/io/store.ts";
import type { DefragPolicy } from "../../model/policy/defrag_thresholds.ts";
import { acceptsNodeOptions } from "./node_options.ts";
import { type InForce, withOptionsInForce } from "./options_in_force.ts";
import { type BackupCommands, bindTask, type Task } from "../dsl/task.ts";
import { BACKUP, backupFacts, type BackupSettings, backupSteps } from "../standard/backup.ts";
import { areOptionsOf, type Options, type OptionsOf, type OptionsSpec } from "./options.ts";

/** What a plugin is bound to: one service of a config. */
export interface Binding<O = Options> {
  readonly name: string;
  readonly options: O;
  /** Every host under `nodes:`. */
  readonly nodes: readonly HostNode[];
  /** `version:` of the service. */
  readonly version?: string | undefined;
  /** `policy.defrag` of the service. */
  readonly defrag?: DefragPolicy | undefined;
  readonly backup?: BackupSettings | undefined;
  /** If options differ between nodes, `options` are those of one node, and this gives those of any other, such as its ports. */
  readonly optionsOn?: ((node: string) => O) | undefined;
}

/** A plugin as the config and the engine see it. */
export interface Plugin {
  readonly name: string;
  readonly options: OptionsSpec;
  /**
   * Binds the plugin to a service, with its own playbook or another one. Throws TypeError for options that were not parsed
   * with the plugin's own spec.
   */
  bind(to: Binding, playbook?: Cases<unknown>): Service;
  /** Its own playbook, for `withTable`. */
  readonly playbook?: Cases<never> | undefined;
  /** Must finish before `bind` or `adopt` is used. The config loader calls it for each plugin that a config uses. */
  load?(): Promise<void>;
  /** Its playbook upgrades members, so a service can have `version:`. */
  readonly upgrades?: true;
  /** It has tasks for `policy.defrag`. */
  readonly defragments?: true;
  /** It has the commands for `policy.backup.every` and `quorate backup`. */
  readonly backup?: true;
  /** How `quorate init --from` adopts an existing cluster. If omitted, the plugin cannot adopt one. */
  readonly adopt?: Adopt | undefined;
  /** Reads the metadata of a snapshot file. If omitted, the contents of snapshots are unknown. */
  readonly readSnapshot?: ((file: SnapshotBytes) => Promise<SnapshotSight>) | undefined;
  /** Why these options forbid changes, whatever the hosts have. `validate` reports that as an error. */
  unsupportedOptions?(to: Binding): Refusal | undefined;
}

/** The optional capabilities, by the name under which a description groups their fields. */
export interface Capabilities {
  /**
   * It must have `caughtUp`, or `joinsAs: "voter"` if the service has neither `register` nor `promote`. Without
   * `askPeers` and `readPeers`, a member on an unreachable host never counts as dead. If the member list names no
   * learners, let a joining node report itself as `learner`.
   */
  readonly membership?: Partial<MembershipCapability>;
  /**
   * If omitted, no setting is managed. With a `settingsTable`, `read` reports `running`, `joiner` predicts the next
   * start, and your steps write what `settingsLikePeers` returns.
   */
  readonly configuration?: Partial<ConfigurationCapability>;
  /** If omitted, the network and the data are not inspected. */
  readonly inspection?: InspectionCapability;
  /** If omitted, the service cannot be upgraded. */
  readonly upgrade?: UpgradeCapability;
  /**
   * If omitted, `recover` and `restore` refuse. If their change has `behind`, your steps must end expired leases or
   * sessions.
   */
  readonly recovery?: Partial<RecoveryCapability>;
  /** If omitted, `plan -o sh` fills in current values, and leaves checks to the operator. */
  readonly runbook?: Partial<Pick<RunbookCapability, "probeShell">> & {
    /** If undefined, the runbook shows the current value, or a word that the operator has to replace. */
    readonly lateShell?: (...args: Parameters<Service["lateShell"]>) => string | undefined;
  };
}

/**
 * The fields of the core that have a default. `derived` always knows `clusterId` and `voters` (node names, separated by
 * commas).
 */
type Defaulted = "programs" | "shell" | "forbids" | "derived";
type Groups = Required<Capabilities>;

/**
 * A service as its plugin describes it: the core without the steps, which its playbook gives, and any capabilities. The
 * fields of a capability may also be written directly in the description.
 */
export type Described<B> =
  & Omit<ServiceCore, "plugin" | "name" | "steps" | Defaulted>
  & Partial<Pick<ServiceCore, Defaulted>>
  & Capabilities
  & CertificatesCapability
  & Groups["membership"]
  & Groups["configuration"]
  & Groups["inspection"]
  & Groups["upgrade"]
  & Groups["recovery"]
  & Groups["runbook"]
  & {
    /** The value that the cases of the playbook get as `options`. */
    readonly facts: B;
  };

/** The required fields of a description. A custom plugin may be loaded without a compiler. */
const needed: {
  readonly texts: readonly (keyof Described<unknown>)[];
  readonly functions: readonly (keyof Described<unknown>)[];
} = { texts: ["unit", "dataDir", "process"], functions: ["check", "read", "claims"] };

/** What an author passes to `definePlugin`. `S` is the spec of the options, and `B` the type of the facts. */
interface PluginDefinition<S extends OptionsSpec, B> {
  readonly name: string;
  readonly options: S;
  readonly playbook: Cases<B>;
  describe(to: Binding<OptionsOf<S>>): Described<B>;
  readonly adopt?: Adopt;
  readSnapshot?(file: SnapshotBytes): Promise<SnapshotSight>;
  unsupportedOptions?(to: Binding<OptionsOf<S>>): Refusal | undefined;
  /** The tasks that `policy.defrag` turns on. They run with any playbook. */
  defrag?(policy: DefragPolicy): readonly Task<B>[];
  /** Where Quorate writes the config's settings. If one is a secret, those files are closed to other users. */
  settingsInFiles?(options: OptionsOf<S>): SettingsInFiles | undefined;
  /**
   * The options with which a node joins or starts while the policy holds back an edit of the settings. If omitted, only the
   * `equal` rows of `settingsTable` keep the peers' values.
   */
  optionsInForce?(options: OptionsOf<S>, inForce: InForce): Options;
  /** Needs `readSnapshot`. */
  readonly backup?: BackupCommands<B>;
}

/**
 * Makes a plugin. `describe` gets the options as its own spec types them; the playbook's cases get what `describe` gives
 * as `facts`.
 *
 * A plugin does no I/O: it consists of shell text and pure functions. If a function throws, Quorate refuses changes to
 * that service, and tries again in the next run. examples/metad is a complete example of the four parts:
 *
 * 1. `options` become the parser and the JSON Schema. `exclusive` keeps two services on a node from sharing a unit, path
 *    or port.
 * 2. A shell function identifies a data directory, also while the service is stopped; see `ServiceLayout.diskId`. If
 *    other files may remain after a wipe, set `dataPattern`.
 * 3. `describe` returns a `ServiceCore`. Its `check` returns lines of `ask NAME SECONDS COMMAND`, in which `$dir` is the
 *    data directory, and `$pid` the service's process. Its `read` gets each output by name, and returns a `NodeReading`.
 *    Quorate trusts a member list only with `linearizable`, and `recover` needs `leaderless`. If an answer cannot be
 *    parsed, return `"unknown"`, never a default.
 * 4. `standardPlaybook` makes the playbook from `Operations`, `layout` and `context`. Give `registerStep` an `undo`, or
 *    a failed join leaves the learner in the list. For other orders, write a table with `defineTable`, from
 *    `standardPhases`, `upgradePhases` and `recoveryPhases`.
 *
 * `Capabilities` has the optional parts. `adopt` enables `--from` (see `adoptWith`), and `backup` with `readSnapshot`
 * enables backups. `nodeTests` lists readiness checks and preflights; without a `rebuild` test, only an operator can
 * rebuild a member.
 *
 * A refusal of `forbids` says only what is wrong and what corrects it. Give it `remedies` or `preconditions`, so that
 * programs can follow it, and an `effect` if its advice needs a restart or a stop.
 *
 * @example
 * ```ts
 * import { type Cases, definePlugin, type Described } from "quorate";
 *
 * interface Facts {
 *   readonly unit: string;
 *   readonly port: number | undefined;
 * }
 * export const pluginOf = (playbook: Cases<Facts>, described: (facts: Facts) => Described<Facts>) =>
 *   definePlugin({
 *     name: "example",
 *     options: {
 *       unit: { kind: "string", doc: "The systemd unit.", default: "example.service" },
 *       port: { kind: "integer", doc: "The client port.", min: 1, max: 65535 },
 *     },
 *     playbook,
 *     describe: ({ options }) => described({ unit: options.unit, port: options.port }),
 *   });
 * ```
 */
export const definePlugin = <const S extends OptionsSpec, B>(plugin: PluginDefinition<S, B>): Plugin => ({
  name: plugin.name,
  options: plugin.options,
  playbook: plugin.playbook,
  ...(plugin.playbook.upgrade === undefined ? {} : { upgrades: true }),
  ...(plugin.adopt === undefined ? {} : { adopt: plugin.adopt }),
  ...(plugin.readSnapshot === undefined ? {} : { readSnapshot: plugin.readSnapshot }),
  ...(plugin.defrag === undefined ? {} : { defragments: true }),
  ...(plugin.unsupportedOptions && {
    unsupportedOptions({ options, optionsOn, ...to }: Binding): Refusal | undefined {
      return areOptionsOf(plugin.options, options)
        ? plugin.unsupportedOptions?.({ ...to, options, optionsOn: typed(plugin.options, optionsOn) })
        : undefined;
    },
  }),
  ...(plugin.backup && plugin.readSnapshot && { backup: true }),
  bind(to, playbook) {
    const bindTo = (options: Options): Service =>
      bind(plugin, { ...to, options }, playbook ?? plugin.playbook);
    const { options } = to;
    const { optionsInForce } = plugin;
    return optionsInForce === undefined || !areOptionsOf(plugin.options, options)
      ? bindTo(options)
      : withOptionsInForce(bindTo(options), to.nodes, (inForce) => bindTo(optionsInForce(options, inForce)));
  },
});

function bind<S extends OptionsSpec, B>(
  plugin: PluginDefinition<S, B>,
  to: Binding,
  playbook: Cases<B>,
): Service {
  const { name, options, nodes, version, defrag, backup } = to;
  if (!areOptionsOf(plugin.options, options)) {
    throw new TypeError(`Cannot bind ${plugin.name} to ${name}: its options were not read by its own spec`);
  }
  const optionsOn = typed(plugin.options, to.optionsOn);
  const description = plugin.describe({ name, options, nodes, version, optionsOn });
  const { facts } = description;
  const own = flatten(description);
  requireCore({ ...own });

  const ownerCheck = own.settingsFile && withOwner(own, own.settingsFile);
  const managedCertificates = own.certificates?.issue && own.certificates;
  const builtInTasks: Task<B>[] = [];
  if (managedCertificates) {
    builtInTasks.push(certificateTask(managedCertificates, name, own.unit, playbook.restartMember));
  }
  if (defrag) builtInTasks.push(...plugin.defrag?.(defrag) ?? []);
  const inFiles = plugin.settingsInFiles?.(options);
  if (inFiles) builtInTasks.push(...secretFileTasks<B>(inFiles));
  const tasks = [...builtInTasks, ...playbook.tasks ?? []];
  const cases = builtInTasks.length > 0 ? { ...playbook, tasks } : playbook;
  const derived: Service["derived"] = (key, seen, desired) =>
    own.derived?.(key, seen, desired) ?? clusterValue(key, seen);

  return {
    ...defaultsFor(own),
    ...own,
    ...(managedCertificates && { shell: `${own.shell ?? ""}\n${certificateShell}` }),
    ...ownerCheck,
    ...(own.certificates && withExpiry({ ...own, ...ownerCheck }, own.certificates)),
    plugin: plugin.name,
    name,
    hosts: namesOf(nodes),
    hasNodeOptions: acceptsNodeOptions(plugin.options),
    ...playbook.hookNames && { hooks: playbook.hookNames },
    derived,
    lateShell: (late, seen, desired) =>
      own.lateShell?.(late, seen, desired) ??
        `echo ${lateValue(late, seen, { derived }, desired) ?? `REPLACE-WITH-${lateName(late)}`}`,
    tasks: tasks.map((task) => bindTask(task, { service: name, options: facts })),
    ...(plugin.backup && bindBackup(plugin.backup, facts)),
    steps(change, context) {
      const caseContext = { ...context, service: name, options: facts };
      if (change.case === "task" && change.task === BACKUP && plugin.backup) {
        return backupSteps(plugin.backup, { ...change, ...caseContext }, backup, cases.backup);
      }
      return stepsOf(cases, change, caseContext);
    },
  };
}

/** Moves the fields of each capability to the top level of the description. */
function flatten(description: Described<unknown>) {
  const { facts: _, membership, configuration, inspection, upgrade, recovery, runbook, ...core } =
    description;
  return {
    ...core,
    ...membership,
    ...configuration,
    ...inspection,
    ...upgrade,
    ...recovery,
    ...runbook,
  };
}

function requireCore(fields: Readonly<Record<string, unknown>>): void {
  const lacking = needed.texts.find((name) => typeof fields[name] !== "string") ??
    needed.functions.find((name) => typeof fields[name] !== "function");
  if (lacking !== undefined) throw new TypeError(`what describe() returns has no ${lacking}`);
}

/** The defaults for the fields that a plugin leaves out. */
function defaultsFor({ joinsAs, askPeers }: ReturnType<typeof flatten>) {
  return {
    programs: [],
    shell: "",
    caughtUp: () => {
      if (joinsAs === "voter") return "no";
      throw new TypeError("describe() must return caughtUp, because a member is a learner");
    },
    askPeers: () => "",
    ...(askPeers === undefined && { lacksAskPeers: true }),
    readPeers: (_, members) => Object.fromEntries(members.map((member) => [member.id, "unknown"])),
    drift: () => ({ settings: {} }),
    forbids: () => undefined,
    probeShell: () => undefined,
    survey: undefined,
    cannotRestore: undefined,
  } satisfies Partial<Service>;
}

function bindBackup<B>(
  commands: BackupCommands<B>,
  options: B,
): Pick<Service, "backupData" | "cannotVerify" | "backupReadBack"> {
  return {
    backupData: (source) => commands.data(backupFacts({ ...source, options })),
    ...(commands.cannotVerify && { cannotVerify: true }),
    ...(commands.readBack && {
      backupReadBack: (source, revision) =>
        commands.readBack?.(backupFacts({ ...source, options }), revision),
    }),
  };
}

const typed = <S extends OptionsSpec>(
  spec: S,
  optionsOn: Binding["optionsOn"],
): Binding<OptionsOf<S>>["optionsOn"] =>
  optionsOn && ((node) => {
    const options = optionsOn(node);
    if (areOptionsOf(spec, options)) return options;
    throw new TypeError(`The options of ${node} were not parsed with the plugin's own options spec`);
  });

const names = new WeakMap<readonly HostNode[], ReadonlySet<string>>();

/** The names of the nodes. All services of a config share one cached set. */
function namesOf(nodes: readonly HostNode[]): ReadonlySet<string> {
  const known = names.get(nodes) ?? new Set(nodes.map((node) => node.name));
  names.set(nodes, known);
  return known;
}

/** The derived values that every service has. They need a member list from a linearizable read (S2). */
function clusterValue(key: string, seen: Observation): string | undefined {
  if (seen.state !== "held") return undefined;
  if (key === "clusterId") return seen.clusterId;
  if (key !== "voters") return undefined;
  const voters = seen.members.filter((member) => member.role === "voter");
  return voters.flatMap((member) => member.node ?? []).sort().join();
}
const lateName = (late: Late): string =>
  late.late === "derived" ? late.key : `id-of-${"node" in late.of ? late.of.node : late.of.member}`;
