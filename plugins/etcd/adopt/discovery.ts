/**
 * Discovers the etcd on a host that no config names yet: its command line, its unit and its data directory. The input is
 * the output of `probe.sh`, which is not trusted.
 *
 * @module
 */
import {
  advise,
  type Asks,
  findProcess,
  isPath,
  linesOf,
  obstacleOn,
  outputOf,
  parseMemberStart,
  type SetupProblem,
  type Unitless,
  type Wishes,
} from "quorate";
import { settingsIn } from "../settings/config_file/read.ts";
import { type EtcdSettings, flagOf, keyOf } from "../settings/sources.ts";
import { etcdOptions } from "../options_spec.ts";

/** One running etcd. */
export interface FoundEtcd {
  /** The unit that runs etcd, or the default unit name if no unit does. */
  readonly unit: string;
  readonly unitless: Unitless | undefined;
  /** The member answers no client, because it is stopped or waits for a quorum. */
  readonly isSilent: boolean;
  readonly user: string | undefined;
  readonly binary: string | undefined;
  /** The absolute path of the data directory, or undefined if it is unknown. */
  readonly dataDir: string | undefined;
  /** Its settings as `ETCD_…` variables, whether they come from variables, flags or a config file. */
  readonly settings: Readonly<Record<string, string>>;
  /** The settings for the next start: `settings`, with the initial cluster that the files have now. */
  readonly next: Readonly<Record<string, string>>;
  /** The first environment file of the unit that sets etcd's variables. */
  readonly envFile: string | undefined;
  /** The settings that a node check will see: the variables of that file, and flags. */
  readonly checkedSettings: EtcdSettings;
  /** A file of `ETCDCTL_*` variables that a shell can read. */
  readonly ctlEnv: string | undefined;
}

/** A host on which etcd was found. */
export interface HostWithEtcd {
  readonly name: string;
  readonly etcd: FoundEtcd;
}

const isUnit = new RegExp(etcdOptions.unit.pattern);
const isUser = new RegExp(etcdOptions.user.pattern);

/** Returns the etcd that runs on a host, or the reason why it cannot be adopted. */
export function findEtcd(
  host: string,
  asks: Asks,
  givenOptions: Wishes,
  yaml: (text: string) => unknown,
): FoundEtcd | SetupProblem {
  const stop = obstacleOn(host);
  const sought = { called: "etcd", isUnit: (unit: string) => isUnit.test(unit), acceptsNoUnit: true };
  const process = findProcess(host, asks, sought, givenOptions);
  if ("kind" in process) return process;
  const { pid, unit } = process;
  const hasUnit = unit !== "-";
  const answer = (name: string) => outputOf(asks[`${name}.${pid}`]);
  // Software such as k3s ignores etcd's settings, and stopping it would stop much more than a member.
  const software = linesOf(answer("built-into"))[0];
  if (software !== undefined) {
    return stop(
      `etcd is built into ${software}`,
      advise({ use: "the tools of that software to manage its members" }),
    );
  }
  const started = answer("started");
  if (started === undefined) {
    return stop(
      `Quorate cannot read how etcd was started: ${lastLine(asks[`started.${pid}`]?.err)}`,
      advise({ logInAs: "root, or as a user who may become root: --from USER@HOST" }),
    );
  }
  const start = parseMemberStart(linesOf(started).join("\n"));
  const environment = Object.fromEntries(
    Object.entries(start.variables).filter(([key]) => /^ETCD_[A-Z0-9_]+$/.test(key)),
  );
  const flags = flagsOf(start.words.slice(1));
  const configFile = flags.ETCD_CONFIG_FILE ?? environment.ETCD_CONFIG_FILE;
  const config = answer("config");
  if (configFile !== undefined && !config) {
    return stop(
      `the config file of etcd, ${configFile}, cannot be read`,
      advise({ check: "that the file exists and is readable" }, "and", { again: true }),
    );
  }
  const settings = configFile === undefined ? { ...environment, ...flags } : settingsIn(yaml(config ?? ""));
  if (settings === undefined) {
    return stop(
      `the config file of etcd, ${configFile}, is neither YAML nor JSON`,
      advise({ correct: "that file" }, "and", { again: true }),
    );
  }

  // Each line is `VARIABLE /FILE`. In place of a variable, `-` only names the file, and `sh` says that a shell can read it.
  const names = linesOf(answer("names")).flatMap((line) => {
    const [, name, file] = /^(\S+) (\/.*)$/.exec(line) ?? [];
    return name === undefined || !isPath(file) ? [] : [{ name, file }];
  });
  const isEtcdVariable = (name: string) => /^ETCD_/.test(name);
  const envFile = (names.find((n) => isEtcdVariable(n.name)) ?? names.find((n) => n.name === "-"))?.file;
  const ctlEnv = names.find((n) => /^ETCDCTL_(CERT|USER)$/.test(n.name))?.file;

  if (hasUnit && asks[`unit.${pid}`]?.code) {
    return stop(
      `the settings of ${unit} cannot be read: ${lastLine(asks[`unit.${pid}`]?.err)}`,
      advise({ once: `\`systemctl show ${unit}\` answers`, again: "this command" }),
    );
  }
  const shown = linesOf(answer("unit"));
  const unitProperty = (key: string) => shown.find((l) => l.startsWith(`${key}=`))?.slice(key.length + 1);
  const opened = linesOf(asks[`open.${pid}`]?.out);
  const database = opened.find((l) => l.startsWith("/") && l.endsWith(DATABASE))?.slice(0, -DATABASE.length);
  // For a relative path, only the open database shows where the data is.
  const dataDir = [settings.ETCD_DATA_DIR, database].find(isPath);
  const user = unitProperty("User") || "root";
  const binary = linesOf(answer("binary"))[0]?.replace(/ \(deleted\)$/, "");
  const inFile = names.filter((n) => n.file === envFile && isEtcdVariable(n.name)).map((n) => n.name);
  return {
    unit: hasUnit ? unit : etcdOptions.unit.default,
    unitless: hasUnit
      ? undefined
      : { host, asks, pid, unit: etcdOptions.unit.default, forUnit: withoutForceFlag },
    isSilent: hasUnit && (unitProperty("ActiveState") ?? "active") !== "active",
    user: isUser.test(user) ? user : undefined,
    binary: isPath(binary) ? binary : undefined,
    dataDir,
    settings,
    next: configFile === undefined
      ? { ...environment, ...variables(linesOf(answer("next"))), ...flags }
      : settings,
    envFile,
    checkedSettings: Object.fromEntries([
      ...inFile.flatMap((key) => settings[key] === undefined ? [] : [[key, settings[key]]]),
      ...Object.entries(flags).map(([key, value]) => [flagOf(key), value]),
      ...(configFile === undefined ? [] : [["--config-file", configFile]]),
    ]),
    ctlEnv: names.some((n) => n.name === "sh" && n.file === ctlEnv) ? ctlEnv : undefined,
  };
}
const DATABASE = "/member/snap/db";
/** Drops `--force-new-cluster`. In a unit, that flag would remove all other members at each start. */
const withoutForceFlag = (args: readonly string[]): readonly string[] =>
  args.filter((word) => !/^--?force-new-cluster/.test(word));

const lastLine = (text: string | undefined): string => linesOf(text).at(-1)?.slice(0, 300) ?? "no answer";

/** `KEY=value` lines; the last line of a key counts. */
const variables = (lines: readonly string[]): Readonly<Record<string, string>> =>
  Object.fromEntries(lines.flatMap((line) => {
    const [, key, value] = /^(ETCD_[A-Z0-9_]+)=(.*)$/.exec(line) ?? [];
    return key === undefined || value === undefined ? [] : [[key, value]];
  }));

/** `--name=value`, `--name`, or the same with one dash. */
const FLAG = /^--?([a-z][a-z0-9-]*)(=(.*))?$/;

/** Flags as Go's `flag` package reads them, converted to the equivalent variables. */
function flagsOf(args: readonly string[]): Readonly<Record<string, string>> {
  const found: Record<string, string> = {};
  for (let i = 0; i < args.length; i++) {
    const [, flag, , value] = FLAG.exec(args[i] ?? "") ?? [];
    if (flag === undefined) continue;
    const next = args[i + 1];
    const takesNext = value === undefined && next !== undefined && !next.startsWith("-");
    found[keyOf(flag)] = takesNext ? next : value ?? "true";
    if (takesNext) i++;
  }
  return found;
}
