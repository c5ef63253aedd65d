/**
 * How a plugin says which `options:` its services take: as plain data, from which the config reader, its messages and
 * the JSON Schema for editors are all made.
 *
 * @module
 */
import type { HostNode } from "../model/node.ts";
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
import type { Observation } from "../model/observation.ts";
import { withExpiry } from "./certificate_expiry.ts";
import { certificateShell, certificateTask } from "./certificates.ts";
import type { Late } from "./command.ts";
import { lateValue } from "./late_values.ts";
import type { Adopt } from "./adopt.ts";
import { type Cases, stepsOf } from "./playbook.ts";
import type { SnapshotBytes, SnapshotSight } from "./snapshot.ts";
import type { DefragPolicy } from "../model/maintenance.ts";
import { type BackupCommands, bindTask, type Task } from "./task.ts";

interface About {
  /** One sentence for editors and error messages. */
  readonly doc: string;
  /** The sibling option that must be given wherever this one is (a certificate needs its key). */
  readonly needs?: string;
  /** What two services on one node, or two options of one service, must not share: they would break each other. */
  readonly exclusive?: "unit" | "path" | "port";
  /** It may differ between nodes: under `nodeOptions:`, or with `{node}` in a text. See `per_node.ts`. */
  readonly perNode?: true;
}

/** An option with a default is always there, a required one must be written, any other may be absent. */
type Presence<T> =
  | { readonly default: T; readonly required?: never }
  | { readonly default?: never; readonly required?: boolean };

export type OptionSpec =
  & About
  & (
    /** Text without control characters; `pattern` is a regular expression, `example` what to show when it fails. */
    | { readonly kind: "string"; readonly pattern?: string; readonly example?: string } & Presence<string>
    /** An absolute path on the node. `example` is shown in the config that `init` writes. */
    | { readonly kind: "path"; readonly example?: string } & Presence<string>
    | { readonly kind: "integer"; readonly min?: number; readonly max?: number } & Presence<number>
    | { readonly kind: "boolean" } & Presence<boolean>
    /** Written as `500ms`, `5s`, `10m` or `1h`, also as the default; read in milliseconds. */
    | { readonly kind: "duration" } & Presence<string>
    /**
     * A map of texts by name. `keys` is a regular expression for the names, and `example` a valid name for the error message.
     * `values` and `valueExample` are the same for the texts.
     */
    | {
      readonly kind: "map";
      readonly keys?: string;
      readonly example?: string;
      readonly values?: string;
      readonly valueExample?: string;
    }
      & Presence<Readonly<Record<string, string>>>
    /** A list of at least one text. */
    | { readonly kind: "list" } & Presence<readonly string[]>
    /** Options that are there, or absent as a whole. */
    | {
      readonly kind: "group";
      readonly options: OptionsSpec;
      /** Exactly one of these options must be given. */
      readonly oneOf?: readonly string[];
      readonly default?: never;
      readonly required?: never;
    }
  );

export type OptionsSpec = { readonly [name: string]: OptionSpec };

interface Kinds {
  readonly string: string;
  readonly path: string;
  readonly integer: number;
  readonly boolean: boolean;
  readonly duration: number;
  readonly list: readonly string[];
  readonly map: Readonly<Record<string, string>>;
}
type ValueOf<O extends OptionSpec> = O extends { readonly kind: keyof Kinds } ? Kinds[O["kind"]]
  : O extends { readonly options: infer S extends OptionsSpec } ? OptionsOf<S>
  : never;
type Sure = { readonly default: unknown } | { readonly required: true };

/** What reading options by a spec gives. */
export type OptionsOf<S extends OptionsSpec> =
  & { readonly [K in keyof S as S[K] extends Sure ? K : never]: ValueOf<S[K]> }
  & { readonly [K in keyof S as S[K] extends Sure ? never : K]?: ValueOf<S[K]> };

/** Options that were read by some spec. */
export type Options = { readonly [name: string]: OptionValue | undefined };
export type OptionValue = string | number | boolean | readonly string[] | Options;

export const isOptions = (value: OptionValue | undefined): value is Options =>
  typeof value === "object" && !Array.isArray(value);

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
  /** If options differ between nodes, `options` are those of one node, and this gives those of any other, such as its ports. */
  readonly optionsOn?: ((node: string) => O) | undefined;
}

/** A plugin as the config and the engine see it. */
export interface Plugin {
  readonly name: string;
  readonly options: OptionsSpec;
  /**
   * Binds it to a service, with its own playbook or another one. Throws TypeError for options that were not read by this
   * plugin's own spec.
   */
  bind(to: Binding, playbook?: Cases<unknown>): Service;
  /** Its playbook upgrades members, so a service can have `version:`. */
  readonly upgrades?: true;
  /** It has tasks for `policy.defrag`. */
  readonly defragments?: true;
  /** The commands of `policy.backup.every` and `quorate backup` for a service. Left out: it has no backups. */
  backup?(to: Binding): BackupCommands<undefined>;
  /** How it takes over what others built (`quorate init --from`); left out: it does not. */
  readonly adopt?: Adopt;
  /** What a snapshot file that its playbook fetched holds; left out: nobody can tell. */
  readSnapshot?(file: SnapshotBytes): Promise<SnapshotSight>;
}

/** The optional capabilities, by the name under which a description groups their members. */
export interface Capabilities {
  readonly membership?: Partial<MembershipCapability>;
  readonly configuration?: Partial<ConfigurationCapability>;
  readonly inspection?: InspectionCapability;
  readonly upgrade?: UpgradeCapability;
  readonly recovery?: Partial<RecoveryCapability>;
  readonly runbook?: Partial<Pick<RunbookCapability, "probeShell">> & {
    /** Undefined: the runbook shows the current value, or a word that the operator has to replace. */
    readonly lateShell?: (...args: Parameters<Service["lateShell"]>) => string | undefined;
  };
}

/** Members of the core that have a default. `derived` always knows `clusterId` and `voters` (node names, separated by commas). */
type Defaulted = "programs" | "shell" | "forbids" | "derived";
type Groups = Required<Capabilities>;

/**
 * A service as its plugin describes it: the core without the steps, which its playbook gives, and any capabilities. The members
 * of a capability may also be written directly in the description.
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
    /** What the cases of the playbook find as `options`. */
    readonly facts: B;
  };

/** What a description cannot do without. The compiler says so as well, but a plugin may run without one. */
const needed: {
  readonly texts: readonly (keyof Described<unknown>)[];
  readonly functions: readonly (keyof Described<unknown>)[];
} = { texts: ["unit", "dataDir", "process"], functions: ["check", "read", "claims"] };

/**
 * Makes a plugin. `describe` gets the options as its own spec types them; the playbook's cases get what `describe` gives
 * as `facts`.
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
export const definePlugin = <const S extends OptionsSpec, B>(plugin: {
  readonly name: string;
  readonly options: S;
  readonly playbook: Cases<B>;
  describe(to: Binding<OptionsOf<S>>): Described<B>;
  readonly adopt?: Adopt;
  readSnapshot?(file: SnapshotBytes): Promise<SnapshotSight>;
  /** The tasks that `policy.defrag` turns on. They run with any playbook. */
  defrag?(policy: DefragPolicy): readonly Task<B>[];
  /** Needs `readSnapshot`. */
  readonly backup?: BackupCommands<B>;
}): Plugin => ({
  name: plugin.name,
  options: plugin.options,
  ...(plugin.playbook.upgrade === undefined ? {} : { upgrades: true }),
  ...(plugin.adopt === undefined ? {} : { adopt: plugin.adopt }),
  ...(plugin.readSnapshot === undefined ? {} : { readSnapshot: plugin.readSnapshot }),
  ...(plugin.defrag === undefined ? {} : { defragments: true }),
  ...(plugin.backup && plugin.readSnapshot && {
    backup(to: Binding): BackupCommands<undefined> {
      const { options } = to, { backup } = plugin;
      if (backup === undefined || !areOptionsOf(plugin.options, options)) {
        throw new TypeError(`Cannot back up ${to.name}: its options were not read by its own spec`);
      }
      const { facts } = plugin.describe({ ...to, options, optionsOn: typed(plugin.options, to.optionsOn) });
      return {
        data: (f) => backup.data({ ...f, options: facts }),
        take: (f) => backup.take({ ...f, options: facts }),
        verify: (f) => backup.verify({ ...f, options: facts }),
      };
    },
  }),
  bind({ name, options, nodes, version, defrag, optionsOn }, playbook) {
    if (!areOptionsOf(plugin.options, options)) {
      throw new TypeError(`Cannot bind ${plugin.name} to ${name}: its options were not read by its own spec`);
    }
    const { facts, membership, configuration, inspection, upgrade, recovery, runbook, ...flat } = plugin
      .describe({ name, options, nodes, version, optionsOn: typed(plugin.options, optionsOn) });
    const own = {
      ...flat,
      ...membership,
      ...configuration,
      ...inspection,
      ...upgrade,
      ...recovery,
      ...runbook,
    };
    const given: Readonly<Record<string, unknown>> = { ...own };
    const lacking = needed.texts.find((name) => typeof given[name] !== "string") ??
      needed.functions.find((name) => typeof given[name] !== "function");
    if (lacking !== undefined) throw new TypeError(`what describe() returns has no ${lacking}`);
    const chosen: Cases<B> = playbook ?? plugin.playbook;
    const managed = own.certificates?.issue && own.certificates;
    const builtIn: readonly Task<B>[] = [
      ...managed ? [certificateTask(managed, name, own.unit)] : [],
      ...(defrag && plugin.defrag?.(defrag)) ?? [],
    ];
    const cases = builtIn.length > 0 ? { ...chosen, tasks: [...builtIn, ...chosen.tasks ?? []] } : chosen;
    const derived: Service["derived"] = (key, seen, desired) =>
      own.derived?.(key, seen, desired) ?? clusterValue(key, seen);
    return {
      programs: [],
      shell: "",
      caughtUp: () => {
        if (own.joinsAs === "voter") return "no";
        throw new TypeError("describe() must return caughtUp, because a member is a learner");
      },
      askPeers: () => "",
      readPeers: (_, members) => Object.fromEntries(members.map((m) => [m.id, "unknown"])),
      drift: () => ({ settings: {} }),
      forbids: () => undefined,
      probeShell: () => undefined,
      survey: undefined,
      cannotRestore: undefined,
      ...own,
      ...(managed && { shell: `${own.shell ?? ""}\n${certificateShell}` }),
      ...(own.certificates && withExpiry(own, own.certificates)),
      plugin: plugin.name,
      name,
      hosts: namesOf(nodes),
      derived,
      lateShell: (late, seen, desired) =>
        own.lateShell?.(late, seen, desired) ??
          `echo ${lateValue(late, seen, { derived }, desired) ?? `REPLACE-WITH-${lateName(late)}`}`,
      tasks: (cases.tasks ?? []).map((task) => bindTask(task, { service: name, options: facts })),
      steps: (change, context) => stepsOf(cases, change, { ...context, service: name, options: facts }),
    };
  },
});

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

/** All services of a config share one set. */
function namesOf(nodes: readonly HostNode[]): ReadonlySet<string> {
  const known = names.get(nodes) ?? new Set(nodes.map((n) => n.name));
  names.set(nodes, known);
  return known;
}

/** Values that follow from the record of any service; only the linearizable one counts (S2). */
function clusterValue(key: string, seen: Observation): string | undefined {
  if (seen.state !== "held") return undefined;
  if (key === "clusterId") return seen.clusterId;
  if (key !== "voters") return undefined;
  return seen.members.flatMap((m) => m.role === "voter" && m.node !== undefined ? [m.node] : []).sort()
    .join();
}
const lateName = (late: Late): string =>
  late.late === "derived" ? late.key : `id-of-${"node" in late.of ? late.of.node : late.of.member}`;

/** Whether a value is what reading by this spec would give. */
export function areOptionsOf<S extends OptionsSpec>(spec: S, value: unknown): value is OptionsOf<S> {
  if (typeof value !== "object" || value === null) return false;
  const given = new Map<string, unknown>(Object.entries(value));
  return Object.entries(spec).every(([name, option]) => {
    const one = given.get(name);
    if (one === undefined) return option.default === undefined && option.required !== true;
    switch (option.kind) {
      case "string":
      case "path":
        return typeof one === "string";
      case "integer":
      case "duration":
        return typeof one === "number";
      case "boolean":
        return typeof one === "boolean";
      case "list":
        return Array.isArray(one) && one.every((text) => typeof text === "string");
      case "map":
        return typeof one === "object" && one !== null &&
          Object.values(one).every((text) => typeof text === "string");
      case "group":
        return areOptionsOf(option.options, one);
    }
  });
}
