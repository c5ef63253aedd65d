/**
 * From the text of `quorate.yaml` to a config, or to everything that is wrong with it.
 *
 * @module
 */
import { dirname, isAbsolute, join } from "node:path";
import * as v from "valibot";
import { A_DURATION, durationHint } from "../model/duration.ts";
import type { Policy } from "../model/observation.ts";
import type { SshSettings } from "../ssh/config/settings.ts";
import type { WrittenAlerts } from "./alerts.ts";
import {
  alertProblems,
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
  Alerts,
  Config,
  LockSettings,
  NodeConfig,
  OwnPlaybook,
  OwnPlugin,
  Problem,
  ServiceConfig,
} from "./config.ts";
import { alertWarnings, policyWarnings } from "./doubtful_policy.ts";
import { optionProblems, sharedOnNodes } from "./shared_ports_and_paths.ts";
import { type ConfigFormat, type PolicySection, readSections } from "./format.ts";
import { outdentedKey } from "./outdented_key.ts";
import { isMap, keyProblems, labelOf } from "./unknown_keys.ts";
import {
  fileSchema,
  nodeSchema,
  serviceSchema,
  type WrittenLock,
  type WrittenPolicy,
  type WrittenSsh,
} from "./schema.ts";
import { type Finding, limited, type Place, readSource, type Said, type Source } from "./source_positions.ts";
import { versionsTwice, withoutV, withSources } from "./versions_and_archives.ts";
import { installerProblems, installerSettings } from "./inventory.ts";
import { publishProblems } from "./publish.ts";
import { nodeOptionProblems } from "./node_options.ts";
import { Written } from "./written.ts";

export interface Reading {
  /** Only where no problem is an error. */
  readonly config?: Config;
  /**
   * What a file with errors would keep, where all of its nodes and services could be made out: another file of the folder
   * must not take it over for a slip in this one.
   */
  readonly claims?: Config;
  /** In the order of the file. */
  readonly problems: readonly Problem[];
  /** An error at a place of the file, for what shows only beside other files. */
  readonly problemAt?: (place: Place, said: Said, on?: "key" | "value") => Problem;
}

/** The files of the operator's own that a config names, loaded; by the text that names them. */
export interface Named {
  readonly plugins: ReadonlyMap<string, OwnPlugin | Problem>;
  readonly playbooks: ReadonlyMap<string, OwnPlaybook | Problem>;
}
const NONE: Named = { plugins: new Map(), playbooks: new Map() };

/** What `plugin:` and `playbook:` of the services name by a path, as it is written; nothing where nothing can be read. */
export function namedFiles(text: string, path: string): { readonly [K in keyof Named]: readonly string[] } {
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
 * Reads a config. `path` is for messages, and relative files start at its folder; nothing is opened: `own` holds the
 * files that it names. A relative `path` starts at `cwd`.
 */
export function parseConfig(
  text: string,
  path: string,
  format: ConfigFormat,
  own: Named = NONE,
  cwd = ".",
): Reading {
  const { source, problems } = readSource(text, path);
  if (source === undefined) return { problems };
  if (source.value === null || source.value === undefined) {
    return { problems: [...problems, source.problem("error", [], EMPTY)] };
  }
  const { config, findings, whole } = readValue(source, path, format, own, cwd);
  const foreign = [...own.plugins.values(), ...own.playbooks.values()].filter(isProblem);
  const all = [
    ...problems,
    ...foreign,
    ...(["error", "warning"] as const).flatMap((severity) =>
      limited(
        findings.filter((f) => (f.severity ?? "error") === severity),
        (f) => source.problem(severity, f.place, f.said, f.on),
      )
    ),
  ];
  const sorted = [...new Map(all.map((p) => [JSON.stringify(p), p])).values()]
    .sort((a, b) => a.line - b.line || a.column - b.column);
  if (sorted.some((p) => p.severity === "error")) {
    return { problems: sorted, ...(whole ? { claims: config } : {}) };
  }
  return { problems: sorted, config, problemAt: (...at) => source.problem("error", ...at) };
}
const NOT_LOADED = { message: "the file was not loaded" };
const EMPTY = { message: "the file is empty", hint: "`quorate init` writes one to start with" };

const isProblem = (one: OwnPlugin | OwnPlaybook | Problem): one is Problem => "severity" in one;

function readValue(
  source: Source,
  path: string,
  { plugins, sections }: ConfigFormat,
  named: Named,
  cwd: string,
) {
  const findings: Finding[] = [];
  // Not `push(...)`: the number of arguments is limited.
  const note = (...lists: readonly Iterable<Finding>[]): void => {
    for (const list of lists) for (const finding of list) findings.push(finding);
  };
  /** What a schema makes of a value, or undefined when a value is wrong. Unknown keys do not end the look at the rest. */
  const read = <S extends v.GenericSchema>(schema: S, value: unknown, place: Place) => {
    note(keyProblems(schema, value, place));
    const result = v.safeParse(schema, value);
    note((result.issues ?? []).flatMap((issue) => valueFindings(issue, source, place)));
    return result.success ? result.output : undefined;
  };

  const value = isMap(source.value)
    ? Object.fromEntries(Object.entries(source.value).filter(([key]) => !key.startsWith("x-")))
    : source.value;
  const top = read(fileSchema(v.unknown(), v.unknown()), value, []);
  const written = isMap(value) ? value : {};
  const folder = dirname(path);
  const ssh = withFilesIn(folder, top?.ssh ?? {});

  const inPlace = (key: "nodes" | "services", schema: v.GenericSchema) =>
    entries(written[key]).filter((entry) => {
      const finding = outdentedKey(schema, entry, [key], key.slice(0, -1));
      if (finding !== undefined) findings.push(finding);
      return finding === undefined;
    });

  const nodes = inPlace("nodes", nodeSchema).flatMap(([name, value]): readonly NodeConfig[] => {
    const node = read(nodeSchema, value, ["nodes", name]);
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

  /** By the text of `plugin:`. To make a schema costs more than to read a service with it. */
  const schemas = new Map<unknown, ReturnType<typeof serviceSchema>>();
  const services = inPlace("services", serviceSchema(sections, undefined)).flatMap(
    ([name, value]): readonly ServiceConfig[] => {
      const place = ["services", name];
      const raw = isMap(value) ? value : {};
      const loaded = typeof raw.plugin === "string" ? named.plugins.get(raw.plugin) : undefined;
      const own = loaded === undefined || isProblem(loaded) ? undefined : loaded;
      const plugin = own?.plugin ?? plugins.find((p) => p.name === raw.plugin);
      const schema = schemas.get(raw.plugin) ?? serviceSchema(sections, plugin, own && String(raw.plugin));
      schemas.set(raw.plugin, schema);
      const service = read(schema, value, place);
      note(
        ...sections.map((one) =>
          one.keyProblems?.(isMap(raw.policy) ? raw.policy[one.key] : undefined, [...place, "policy"]) ?? []
        ),
        pluginProblem(raw.plugin, plugins, [...place, "plugin"]),
        nodeNames.size === 0
          ? []
          : memberProblems(raw.members, nodeNames, unknownNode, [...place, "members"]),
        nodeNames.size === 0
          ? []
          : memberProblems(raw.spares, nodeNames, unknownNode, [...place, "spares"], raw.members),
      );
      const playbook = service?.playbook === undefined ? undefined : named.playbooks.get(service.playbook);
      if (typeof raw.plugin === "string" && isFile(raw.plugin) && loaded === undefined) {
        findings.push({ place: [...place, "plugin"], said: NOT_LOADED });
      }
      if (service?.playbook !== undefined && playbook === undefined) {
        findings.push({ place: [...place, "playbook"], said: NOT_LOADED });
      }
      if (service === undefined || plugin === undefined || (playbook !== undefined && isProblem(playbook))) {
        return [];
      }
      const one: ServiceConfig = {
        name,
        plugin,
        ...(own === undefined ? {} : { own }),
        ...(playbook === undefined ? {} : { playbook }),
        members: [...new Set(service.members)].flatMap((m) => byName.get(m) ?? []),
        ...(service.spares?.length
          ? { spares: [...new Set(service.spares)].flatMap((n) => byName.get(n) ?? []) }
          : {}),
        ...(service.publish?.length ? { publish: service.publish } : {}),
        ...installerSettings(name, service, isAbsolute(folder) ? folder : join(cwd, folder)),
        ...(service.version === undefined ? {} : { version: withoutV(service.version) }),
        options: withSources(service.options, isAbsolute(folder) ? folder : join(cwd, folder)),
        ...(service.nodeOptions === undefined ? {} : { nodeOptions: service.nodeOptions }),
        policy: {
          ...policyOf(service.policy, sections, folder),
          ...service.existing && { existing: true },
          ...isMap(raw.policy) && raw.policy.removeUnfenced === false && { onlyListedHosts: true },
        },
      };
      note(
        one.version === undefined ? [] : upgradeProblem(one, [...place, "version"]),
        optionProblems(plugin.options, one.options, [...place, "options"]),
        nodeOptionProblems(one, nodeNames, place),
        publishProblems(service.publish ?? [], [...place, "publish"]),
        installerProblems(service, place),
        versionsTwice(service.options, [...place, "options"]),
        ...sections.map((section) => section.problems?.(one, [...place, "policy"]) ?? []),
        warnings(name, service.members.length, one.policy, place),
        policyWarnings(one, raw.policy, [...place, "policy"]),
      );
      return [one];
    },
  );
  note(sameHosts(nodes), ownAddresses(services), sharedOnNodes(services));

  note(alertProblems(top?.alerts), alertWarnings(top?.alerts));
  const lock = top?.lock;
  if (lock !== undefined) note(lockProblems(lock, written.services));
  const config: Config = {
    path,
    ssh: sshSettings(ssh),
    ...(lock === undefined ? {} : { lock: lockSettings(lock, folder) }),
    nodes,
    services,
    ...(top?.metrics === undefined ? {} : { metrics: top.metrics }),
    ...(top?.alerts === undefined ? {} : { alerts: alertsOf(top.alerts) }),
    written: new Written(written),
  };
  const whole = entries(written.nodes).length === nodes.length &&
    entries(written.services).length === services.length &&
    services.every(({ name, members }) => isWhole(written.services, name, members.length));
  return { findings, config, whole };
}

/** Every member that is written is one of the nodes. */
const isWhole = (services: unknown, name: string, members: number): boolean => {
  const one = isMap(services) ? services[name] : undefined;
  return isMap(one) && Array.isArray(one["members"]) && new Set(one["members"]).size === members;
};

const entries = (value: unknown): readonly (readonly [string, unknown])[] =>
  isMap(value) ? Object.entries(value) : [];

/** What valibot says of values; what it says of keys is said better by `unknown_keys.ts`. */
function valueFindings(issue: v.BaseIssue<unknown>, source: Source, above: Place): readonly Finding[] {
  if (issue.path?.at(-1)?.origin === "key") return [];
  // In a list that stands for a map, valibot takes the method `every` for a key.
  if (issue.path?.some(({ type, input }) => type === "object" && Array.isArray(input))) return [];
  const place = [
    ...above,
    ...(issue.path ?? []).map((item): string | number =>
      typeof item.key === "number" ? item.key : String(item.key)
    ),
  ];
  // Of "false or a map": what is wrong inside the map is more to the point.
  const inside = (issue.issues ?? []).filter((one) => one.path !== undefined);
  if (inside.length > 0) return inside.flatMap((one) => valueFindings(one, source, place));
  const here = source.written(place);
  const written = here !== "nothing" && place.at(-1) === "webhook" ? "that" : here;
  return [{
    place,
    said: {
      message: written === "nothing"
        ? `${labelOf(place)} has no value`
        : `${labelOf(place)} cannot be ${written}`,
      expected: issue.message,
      hint: isQuoted(issue)
        ? "without quotes"
        : issue.message === A_DURATION && typeof issue.input !== "object"
        ? durationHint(String(issue.input))
        : undefined,
    },
  }];
}

/** A number, true or false that quotes have made a text. */
const isQuoted = ({ type, input }: v.BaseIssue<unknown>): boolean =>
  ["number", "boolean", "literal"].includes(type) && typeof input === "string" &&
  /^(\d+|true|false)$/.test(input);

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

const alertsOf = ({ timeout, ...same }: WrittenAlerts): Alerts => ({ ...same, timeoutMs: timeout });

const policyOf = (written: WrittenPolicy, sections: readonly PolicySection[], folder: string): Policy => ({
  stabilizeMs: written.stabilize,
  deadAfterMs: written.deadAfter,
  deadlineMs: written.deadline,
  joinTimeoutMs: written.joinTimeout,
  backup: false,
  ...readSections(sections, written, placedIn(folder)),
  paused: written.paused,
  ...(written.allow && { allow: written.allow }),
  ...(written.readOnly === undefined ? {} : { readOnly: written.readOnly }),
  removalWindowMs: written.removalWindow,
  replaceAfterMs: written.replaceAfter,
  replaceLimit: written.replaceLimit,
  moveAll: written.moveAll,
  removeUnfenced: written.removeUnfenced,
  ...(written.stopDependents ? { stopDependents: written.stopDependents } : {}),
  repairTries: written.repairTries,
  ...(written.restartAfter === false ? {} : { restartAfterMs: written.restartAfter }),
  ...(written.startCheck ? {} : { skipStartCheck: true }),
  alertAfterMs: written.alertAfter,
  ...(written.upgrade === undefined ? {} : { upgrade: written.upgrade }),
});
