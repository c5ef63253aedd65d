/**
 * Parses and validates the text of `quorate.yaml`, and collects all its problems.
 *
 * @module
 */
import { digestOf } from "./digest.ts";
import { dirname, isAbsolute, join } from "node:path";
import * as v from "valibot";
import type { Policy } from "../model/facts/observation.ts";
import type { SshSettings } from "../ssh/config/settings.ts";
import { alertProblems, alertsOf } from "./alerts.ts";
import {
  isFile,
  lockProblems,
  memberProblems,
  ownAddresses,
  pluginProblem,
  sameHosts,
  unknownNodeIn,
  upgradeProblem,
  warnings,
} from "./checks.ts";
import type {
  Config,
  ConfigProblem,
  LockSettings,
  NodeConfig,
  OwnPlaybook,
  OwnPlugin,
  ServiceConfig,
} from "./config.ts";
import { alertWarnings, policyWarnings } from "./doubtful_policy.ts";
import { ConfigFindings } from "./findings.ts";
import { optionProblems, sharedOnNodes } from "./shared_ports_and_paths.ts";
import { type ConfigFormat, type PolicySection, readSections } from "./format.ts";
import { outdentedKey } from "./outdented_key.ts";
import { isMap, type Shape, withoutExtensions } from "./unknown_keys.ts";
import { misplacedSharedKeys, type SharedKeys, withSharedKeys } from "./shared_keys.ts";
import {
  fileSchema,
  nodeSchema,
  serviceSchema,
  type WrittenLock,
  type WrittenPolicy,
  type WrittenSsh,
} from "./schema.ts";
import { limited, type Place, readSource, type Said, type Source } from "./source_positions.ts";
import { versionsTwice, withoutV, withSources } from "./versions_and_archives.ts";
import { installerProblems, installerSettings } from "./inventory.ts";
import { publishProblems } from "./publish.ts";
import { readOnlyReason } from "./misread_values.ts";
import { nodeOptionProblems } from "./node_options.ts";
import { WrittenConfig } from "./written.ts";

export interface ConfigReading {
  /** Present only if there is no error. */
  readonly config?: Config;
  /**
   * The config of a file with errors, if all its nodes and services could be read. No other file of the folder may use those
   * nodes and services.
   */
  readonly claims?: Config;
  /** The config of a file whose only errors are playbooks that do not load. Their services have `brokenPlaybook`. */
  readonly checkable?: Config;
  /** In the order of the file. */
  readonly problems: readonly ConfigProblem[];
  /** Creates an error at a place in this file, for a conflict with another file. */
  readonly problemAt?: (place: Place, said: Said, on?: "key" | "value") => ConfigProblem;
}

/** The loaded custom plugins and playbooks, by their paths as the config writes them. */
export interface LoadedFiles {
  readonly plugins: ReadonlyMap<string, OwnPlugin | ConfigProblem>;
  readonly playbooks: ReadonlyMap<string, OwnPlaybook | ConfigProblem>;
}
const NONE: LoadedFiles = { plugins: new Map(), playbooks: new Map() };

/** The paths under `plugin:` and `playbook:`, as they are written. Empty if the text cannot be parsed. */
export function namedFiles(
  text: string,
  path: string,
): { readonly [K in keyof LoadedFiles]: readonly string[] } {
  const value = readSource(text, path).source?.value;
  const services = isMap(value) ? entries(value.services).map(([, one]) => one) : [];
  const of = (key: string) => [
    ...new Set(services.flatMap((one) => {
      const written = isMap(one) ? one[key] : undefined;
      return typeof written === "string" && isFile(written) ? [written] : [];
    })),
  ];
  return { plugins: of("plugin"), playbooks: of("playbook") };
}

/**
 * Parses a config without any I/O: `own` has its custom files. `path` appears in messages, and relative files start at its
 * folder. A relative `path` starts at `cwd`.
 */
export function parseConfig(
  text: string,
  path: string,
  format: ConfigFormat,
  own: LoadedFiles = NONE,
  cwd = ".",
  shared?: SharedKeys,
): ConfigReading {
  const { source: written, problems } = readSource(text, path);
  if (written === undefined) return { problems };
  const isEmpty = written.value === null || written.value === undefined;
  const noConfig = isEmpty ? EMPTY : misplacedSharedKeys(written.value, path);
  if (noConfig !== undefined) return { problems: [...problems, written.problem("error", [], noConfig)] };
  const source = withSharedKeys(written, shared?.source);
  const { config, findings, isComplete } = readValue(source, path, format, own, cwd);
  const foreign = [...own.plugins.values(), ...own.playbooks.values()].filter(isProblem);
  const all = [
    ...problems,
    ...foreign,
    ...shared?.errors ?? [],
    ...(["error", "warning"] as const).flatMap((severity) =>
      limited(
        findings.filter((f) => (f.severity ?? "error") === severity),
        (f) => source.problem(severity, f.place, f.said, f.on),
      )
    ),
  ];
  const sorted = [...new Map(all.map((p) => [JSON.stringify(p), p])).values()]
    .sort((a, b) => a.line - b.line || a.column - b.column);
  const errors = sorted.filter(({ severity }) => severity === "error");
  const problemAt: ConfigReading["problemAt"] = (...at) => source.problem("error", ...at);
  if (errors.length === 0) return { problems: sorted, config, problemAt };
  if (!isComplete) return { problems: sorted };
  const ofPlaybooks = new Set(
    [...own.playbooks.values()].filter(isProblem).map((one) => JSON.stringify(one)),
  );
  const isCheckable = errors.every((error) => ofPlaybooks.has(JSON.stringify(error)));
  return { problems: sorted, claims: config, ...isCheckable && { checkable: config, problemAt } };
}
const NOT_LOADED = { message: "the file was not loaded" };
const EMPTY = { message: "the file is empty", hint: "`quorate init` writes one to start with" };

const isProblem = (one: OwnPlugin | OwnPlaybook | ConfigProblem): one is ConfigProblem => "severity" in one;

/** Accepts any value, because each entry is parsed separately. It keeps the keys, for the hint about a misplaced one. */
const unchecked = ({ entries }: Shape): v.GenericSchema =>
  Object.assign(v.unknown(), { laterEntries: entries });

function readValue(
  source: Source,
  path: string,
  format: ConfigFormat,
  named: LoadedFiles,
  cwd: string,
) {
  const findings = new ConfigFindings(source);
  const value = withoutExtensions(source.value);
  const top = findings.parse(
    fileSchema(unchecked(nodeSchema), unchecked(serviceSchema(format.sections, undefined))),
    value,
    [],
  );
  const written = isMap(value) ? value : {};
  const folder = dirname(path);
  const ssh = withFilesIn(folder, top?.ssh ?? {});

  const wellIndented = (key: "nodes" | "services", schema: v.GenericSchema) =>
    entries(written[key]).filter((entry) => {
      const finding = outdentedKey(schema, entry, [key], key.slice(0, -1));
      if (finding !== undefined) findings.add([finding]);
      return finding === undefined;
    });

  const nodes = wellIndented("nodes", nodeSchema).flatMap(([name, value]): readonly NodeConfig[] => {
    const node = findings.parse(nodeSchema, value, ["nodes", name]);
    return node === undefined ? [] : [{
      name,
      host: node.host,
      address: node.address ?? node.host,
      labels: node.labels,
      ssh: sshSettings({ ...ssh, ...withFilesIn(folder, node.ssh) }),
    }];
  });
  const byName = new Map(nodes.map((node) => [node.name, node]));
  const nodeNames = new Set(entries(written.nodes).map(([name]) => name));
  const unknownNode = unknownNodeIn(nodeNames);

  const context: ServiceContext = {
    format,
    named,
    findings,
    folder,
    cwd,
    byName,
    nodeNames,
    unknownNode,
    schemas: new Map(),
  };
  const services = wellIndented("services", serviceSchema(format.sections, undefined))
    .flatMap(([name, value]) => readService(name, value, context) ?? []);
  findings.add(sameHosts(nodes), ownAddresses(services), sharedOnNodes(services));

  findings.add(alertProblems(top?.alerts), alertWarnings(top?.alerts));
  const lock = top?.lock;
  if (lock !== undefined) findings.add(lockProblems(lock, written.services));
  const config: Config = {
    path,
    ssh: sshSettings(ssh),
    ...(lock === undefined ? {} : { lock: lockSettings(lock, folder) }),
    nodes,
    services,
    ...(top?.metrics === undefined ? {} : { metrics: top.metrics }),
    ...(top?.alerts === undefined ? {} : { alerts: alertsOf(top.alerts, folder) }),
    written: new WrittenConfig(written, source.last),
  };
  const isComplete = entries(written.nodes).length === nodes.length &&
    entries(written.services).length === services.length &&
    services.every(({ name, members }) => hasAllMembers(written.services, name, members.length));
  return { findings: findings.all, config, isComplete };
}

/** The context that all services of one file share while they are read. */
interface ServiceContext {
  readonly format: ConfigFormat;
  readonly named: LoadedFiles;
  readonly findings: ConfigFindings;
  readonly folder: string;
  readonly cwd: string;
  /** The valid nodes. */
  readonly byName: ReadonlyMap<string, NodeConfig>;
  /** The names of all nodes, including those with errors. */
  readonly nodeNames: ReadonlySet<string>;
  readonly unknownNode: (name: string) => Said;
  /** A cache by the value of `plugin:`, because building a schema costs more than using it. */
  readonly schemas: Map<unknown, ReturnType<typeof serviceSchema>>;
}

/** Undefined if the service or its plugin is invalid. */
function readService(name: string, value: unknown, context: ServiceContext): ServiceConfig | undefined {
  const { named, findings, folder, cwd, byName, nodeNames, unknownNode, schemas } = context;
  const { plugins, sections } = context.format;
  const place = ["services", name];
  const raw = isMap(value) ? value : {};
  const loaded = typeof raw.plugin === "string" ? named.plugins.get(raw.plugin) : undefined;
  const own = loaded === undefined || isProblem(loaded) ? undefined : loaded;
  const plugin = own?.plugin ?? plugins.find((p) => p.name === raw.plugin);
  const schema = schemas.get(raw.plugin) ?? serviceSchema(sections, plugin, own && String(raw.plugin));
  schemas.set(raw.plugin, schema);
  const service = findings.parse(schema, value, place);
  findings.add(
    ...sections.map((section) =>
      section.keyProblems?.(isMap(raw.policy) ? raw.policy[section.key] : undefined, [...place, "policy"]) ??
        []
    ),
    pluginProblem(raw.plugin, plugins, [...place, "plugin"]),
  );
  // If the config has no valid node, an error for each member would only repeat that.
  if (nodeNames.size > 0) {
    findings.add(
      memberProblems(raw.members, nodeNames, unknownNode, [...place, "members"]),
      memberProblems(raw.spares, nodeNames, unknownNode, [...place, "spares"], raw.members),
    );
  }
  const playbook = service?.playbook === undefined ? undefined : named.playbooks.get(service.playbook);
  if (typeof raw.plugin === "string" && isFile(raw.plugin) && loaded === undefined) {
    findings.add([{ place: [...place, "plugin"], said: NOT_LOADED }]);
  }
  if (service?.playbook !== undefined && playbook === undefined) {
    findings.add([{ place: [...place, "playbook"], said: NOT_LOADED }]);
  }
  if (service === undefined || plugin === undefined) return undefined;
  const absoluteFolder = isAbsolute(folder) ? folder : join(cwd, folder);
  const nodesNamed = (names: readonly string[]): readonly NodeConfig[] =>
    [...new Set(names)].flatMap((node) => byName.get(node) ?? []);
  const config: ServiceConfig = {
    name,
    plugin,
    ...(own === undefined ? {} : { own }),
    ...playbook && (isProblem(playbook) ? { brokenPlaybook: playbook } : { playbook }),
    members: nodesNamed(service.members),
    ...(service.spares?.length ? { spares: nodesNamed(service.spares) } : {}),
    ...(service.publish?.length ? { publish: service.publish } : {}),
    ...installerSettings(name, service, absoluteFolder),
    ...(service.version === undefined ? {} : { version: withoutV(service.version) }),
    options: withSources(service.options, absoluteFolder),
    ...(service.nodeOptions === undefined ? {} : { nodeOptions: service.nodeOptions }),
    policy: {
      ...policyOf(service.policy, sections, folder),
      ...service.existing && { existing: true },
      ...service.confirmedCopy !== undefined && { confirmedCopy: service.confirmedCopy },
      ...isMap(raw.policy) && raw.policy.removeUnfenced === false && { onlyListedHosts: true },
    },
  };
  findings.add(
    config.version === undefined ? [] : upgradeProblem(config, [...place, "version"]),
    optionProblems(plugin.options, config.options, [...place, "options"]),
    nodeOptionProblems(config, nodeNames, place),
    publishProblems(service.publish ?? [], [...place, "publish"]),
    installerProblems(service, place),
    versionsTwice(service.options, [...place, "options"]),
    ...sections.map((section) => section.problems?.(config, [...place, "policy"]) ?? []),
    warnings(name, service.members.length, config.policy, place),
    policyWarnings(config, raw.policy, [...place, "policy"]),
  );
  return { ...config, digest: digestOf(config) };
}

/** Whether every member that the service lists was found among the nodes. */
const hasAllMembers = (services: unknown, name: string, members: number): boolean => {
  const one = isMap(services) ? services[name] : undefined;
  return isMap(one) && Array.isArray(one["members"]) && new Set(one["members"]).size === members;
};

const entries = (value: unknown): readonly (readonly [string, unknown])[] =>
  isMap(value) ? Object.entries(value) : [];

const placedIn = (folder: string) => (one: string): string =>
  isAbsolute(one) || one.startsWith("~") ? one : join(folder, one);

function lockSettings({ etcd, ttl, prefix, ...files }: WrittenLock, folder: string): LockSettings {
  const placed = Object.entries(files).map(([name, file]) => [name, placedIn(folder)(file)]);
  return { etcd, ttlMs: ttl, prefix, ...Object.fromEntries(placed) };
}

function withFilesIn(folder: string, written: WrittenSsh): WrittenSsh {
  const { identityFiles, knownHosts } = written;
  return {
    ...written,
    ...(identityFiles === undefined ? {} : { identityFiles: identityFiles.map(placedIn(folder)) }),
    ...(knownHosts === undefined ? {} : { knownHosts: knownHosts.map(placedIn(folder)) }),
  };
}

function sshSettings({ become, connectTimeout, ...same }: WrittenSsh): SshSettings {
  return {
    ...same,
    ...(become === "sudo" ? { become } : {}),
    ...(connectTimeout === undefined ? {} : { connectTimeoutMs: connectTimeout }),
  };
}

const policyOf = (written: WrittenPolicy, sections: readonly PolicySection[], folder: string): Policy => ({
  stabilizeMs: written.stabilize,
  deadAfterMs: written.deadAfter,
  deadlineMs: written.deadline,
  joinTimeoutMs: written.joinTimeout,
  backup: false,
  ...readSections(sections, written, placedIn(folder)),
  paused: written.paused,
  ...(written.allow && { allow: written.allow }),
  ...(written.window && { window: written.window }),
  ...(written.readOnly === undefined ? {} : { readOnly: readOnlyReason(written.readOnly) }),
  removalWindowMs: written.removalWindow,
  replaceAfterMs: written.replaceAfter,
  replaceLimit: written.replaceLimit,
  ...(written.minMembers === undefined ? {} : { minMembers: written.minMembers }),
  moveAll: written.moveAll,
  removeUnfenced: written.removeUnfenced,
  ...(written.stopDependents ? { stopDependents: written.stopDependents } : {}),
  repairTries: written.repairTries,
  ...(written.restartAfter === false ? {} : { restartAfterMs: written.restartAfter }),
  ...(written.startCheck ? {} : { skipStartCheck: true }),
  alertAfterMs: written.alertAfter,
  ...(written.upgrade === undefined ? {} : { upgrade: written.upgrade }),
});
