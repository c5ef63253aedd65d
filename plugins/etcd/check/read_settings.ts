/**
 * Reads etcd's settings, and the plugin's details, from the answers of a node check.
 *
 * @module
 */
import { type Asked, type Asks, environmentFilesOf, type NodeReading, outputOf } from "quorate";
import { certificates } from "./check.ts";
import { printedSettings } from "../settings/config_file/read.ts";
import { readEnvFile } from "../settings/envfile.ts";
import { etcdSettings, hasTrait } from "../settings/table.ts";
import { tokenKeysIn } from "../settings/token_key.ts";
import { listOf, objectOf, parseJson, textOf } from "./json.ts";
import type { EtcdOptions } from "../options.ts";
import { isVersioned, otherName } from "../versions/settings.ts";
import { versionInOutput } from "../versions/version.ts";
import {
  CONFIG_MISSING,
  CONFIG_READ,
  flagOf,
  FORCE,
  FORCED,
  IN_CONFIG,
  IN_LATER_FILE,
  IN_UNIT,
  keyOf,
  MOVES,
  NESTED,
  OLD_CRL,
  OVERRULED,
  UNGUARDED,
  UNHEARD,
  UNREAD,
} from "../settings/sources.ts";
import type { EtcdDetails } from "../details.ts";
import { COMMAND_NOT_FOUND } from "./exit_codes.ts";

type Pair = readonly [key: string, value: string];
type Variables = ReadonlyMap<string, string>;

/**
 * Reads the settings from the answers `env` (the environment file), `told` (sources.sh) and `unit`. Returns
 * undefined if the file could not be read.
 *
 * The values of the running process take precedence over the file. Otherwise a run that was killed between
 * writing the file and the restart would leave a member that never gets the new settings. `ETCD_INITIAL_*`
 * only matters before a first start, so those values come from the file.
 */
export function readTold(asks: Asks, options: EtcdOptions): NodeReading["settings"] {
  const { env, told, unit } = asks;
  const { envFile } = options;
  const isMissing = /: No such file or directory\s*$/.test(env?.err ?? "");
  if (env?.code !== 0 && !isMissing) return undefined;
  const file = readEnvFile(outputOf(env) ?? "");
  const isRunning = outputOf(told)?.split("\n")[0] === "process";
  // The flags and variables that the process got, or that the unit would pass to it.
  const passed = new Map(assignmentsIn(told));
  const withRunningValue = ([key, value]: Pair): readonly Pair[] => {
    if (!isRunning || !key.startsWith("ETCD_") || hasTrait(key, "firstStart") || key === FORCE) {
      return [[key, value]];
    }
    // The file may already have the variable's name in the next version, which is not running yet.
    const running = passed.get(key) ?? passed.get(otherName(key) ?? "");
    return running === undefined ? [] : [[key, running]];
  };
  const next = atNextStart(passed, asks.next);
  const isUnused = unit?.code === 0 && isUnread(unit.out, envFile);
  const isSetByUnit = ([key, value]: Pair): boolean => {
    if (!isJudged(key) || next.has(flagOf(key))) return false;
    const isInFile = (file[key] ?? file[otherName(key) ?? ""]) !== undefined;
    const overridesFile = !isRunning && file[key] !== value;
    return isUnused || !isInFile || overridesFile;
  };
  const laterFiles = readEnvFile(outputOf(asks["later-files"]) ?? "");
  return Object.fromEntries([
    ...Object.entries(file).flatMap(withRunningValue),
    ...[...next].filter(([key]) => key.startsWith("--") || key === "ETCD_CONFIG_FILE"),
    ...withPrefix(IN_UNIT, [...next].filter(isSetByUnit)),
    ...withPrefix(IN_LATER_FILE, Object.entries(laterFiles)),
    ...withPrefix(IN_CONFIG, Object.entries(printedSettings(assignmentsIn(asks.config)))),
    ...findingsOf(asks, envFile, passed, isRunning ? movedDirectory(file, passed) : []),
  ]);
}

const withPrefix = (prefix: string, pairs: readonly Pair[]): readonly Pair[] =>
  pairs.map(([key, value]) => [prefix + key, value]);

/**
 * Returns the check's findings about the settings. They are stored with the settings, under the keys that
 * sources.ts explains.
 */
function findingsOf(
  asks: Asks,
  envFile: string,
  passed: Variables,
  movedByFile: readonly Pair[],
): readonly Pair[] {
  const { moves, crl, told, unit, forced, nested, guard } = asks;
  const findings: Pair[] = [];
  if (moves?.code === 0) findings.push([MOVES, moves.out]);
  const configFile = outputOf(asks["config-file"]);
  if (configFile && asks.config?.code === 0) findings.push([CONFIG_READ, configFile]);
  if (configFile && asks.config?.err.includes("No such file")) findings.push([CONFIG_MISSING, configFile]);
  if (crl?.code === 0) findings.push([OLD_CRL, crl.out]);
  if (told?.code === 0 && hasNoListenSetting(passed)) findings.push([UNHEARD, "yes"]);
  const isFileReadLast = unit?.code === 0 && filesOf(unit.out).at(-1) === envFile;
  if (isFileReadLast) findings.push(...movedByFile);
  if (forced?.code === 0 && forced.out !== "") findings.push([FORCED, forced.out.trim()]);
  if (nested?.code === 0) findings.push([NESTED, nested.out.trim()]);
  // A start guard that is only missing or outdated is installed with the next latch.
  const isGuardIneffective = guard !== undefined && !["missing", "outdated"].includes(guard.out);
  if (isGuardIneffective) findings.push([UNGUARDED, "yes"]);
  if (unit?.code === 0 && isUnread(unit.out, envFile)) findings.push([UNREAD, envFile]);
  if (unit?.code === 0 && isOverruled(unit.out, envFile)) findings.push([OVERRULED, envFile]);
  return findings;
}

/**
 * Whether the file does not exist. The answer lists each file that could be read, and its errors say why
 * other files could not.
 */
function isMissingFile(file: string, answer: Asked | undefined): boolean {
  if (answer === undefined || answer.out.split("\n").includes(file)) return false;
  const errors = answer.err.split("\n").filter((line) => line.includes(`${file}:`));
  return errors.every((line) => line.includes("No such file"));
}

/** All details but the revision. */
export const readDetails = (asks: Asks, options: EtcdOptions): EtcdDetails => ({
  ...downgradeIn(asks.status),
  former: versionInOutput(asks.former?.out),
  age: outputOf(asks.age)?.trim(),
  failed: outputOf(asks.failed)?.trimEnd(),
  noProgram: asks.version?.code === COMMAND_NOT_FOUND || undefined,
  noCertificate: certificates(options).find((file) => isMissingFile(file, asks.certificates)),
  noGateway: /\b404\b/.test(asks.gateway?.err ?? "") || undefined,
  advertisesElsewhere: asks["advertises-elsewhere"] !== undefined || undefined,
  passwords: hasPasswords(asks) || undefined,
  tokenKeys: tokenKeysIn(asks.verifiers),
});

/** Settings that some rule judges or compares, wherever they are set. */
function isJudged(key: string): boolean {
  const kind = etcdSettings.rowOf(key)?.kind;
  return isVersioned(key) || hasTrait(key, "judged") || (kind !== undefined && kind !== "own");
}

/** `--data-dir=/var/lib/etcd` or `ETCD_DATA_DIR=/var/lib/etcd` */
const ASSIGNMENT = /^(--[a-z][a-z0-9-]*|ETCD_[A-Z0-9_]+)=(.*)$/;

/** The flags and variables in an answer of `etcd_told`. */
export const assignmentsIn = (asked: Asked | undefined): readonly Pair[] =>
  (outputOf(asked) ?? "").split("\n").flatMap((line) => {
    const [, key, value] = ASSIGNMENT.exec(line) ?? [];
    return key === undefined || value === undefined ? [] : [[key, value]];
  });

/**
 * Returns the settings of the process, but takes those that can block the next start from the unit's current
 * files. Otherwise a refusal would persist after the operator has corrected the files.
 */
function atNextStart(passed: Variables, next: Asked | undefined): Variables {
  if (next?.code !== 0) return passed;
  const forbids = ([name]: Pair): boolean => {
    const key = name.startsWith("--") ? keyOf(name) : name;
    return isVersioned(key) || key.endsWith("_URLS");
  };
  // A flag that a shell fills from a variable is only known from the process.
  const now = assignmentsIn(next).filter(forbids).map(([name, value]) =>
    [name, value.includes("$") ? passed.get(name) ?? value : value] as const
  );
  return new Map([...[...passed].filter((pair) => !forbids(pair)), ...now]);
}

/**
 * Whether password authentication is on. Without the gateway, etcdctl reveals that: it logs a warning if it
 * was given a user that it did not need.
 */
const hasPasswords = ({ gateway, user, status }: Asks): boolean =>
  gateway?.err.includes("authentication is on") === true ||
  (user?.code === 0 && status?.code === 0 && !status.err.includes("authentication is not enabled"));

/** The check also reports each flag under the name of its variable, so this covers flags. */
const hasNoListenSetting = (passed: Variables): boolean =>
  !["ETCD_LISTEN_PEER_URLS", "ETCD_LISTEN_CLIENT_URLS", "ETCD_CONFIG_FILE"].some((key) => passed.has(key));

/** The line of the file that names another data or log directory than the running process uses, if any. */
function movedDirectory(file: Readonly<Record<string, string>>, passed: Variables): readonly Pair[] {
  // A process that systemd has only just forked is not etcd yet, and has none of etcd's settings.
  if (passed.size === 0 || passed.has("ETCD_CONFIG_FILE")) return [];
  const withoutFinalSlash = (path: string | undefined): string => (path ?? "").replace(/\/+$/, "");
  const key = ["ETCD_DATA_DIR", "ETCD_WAL_DIR"].find((key) =>
    file[key] !== undefined && !passed.has(flagOf(key)) &&
    withoutFinalSlash(file[key]) !== withoutFinalSlash(passed.get(key))
  );
  return key === undefined ? [] : [[MOVES, `${key}=${file[key]}`]];
}

/** Settings in a file that the unit does not read would never take effect. */
export const isUnread = (unitProperties: string, envFile: string): boolean =>
  /^LoadState=loaded$/m.test(unitProperties) && !filesOf(unitProperties).includes(envFile);

const isOverruled = (unitProperties: string, envFile: string): boolean =>
  filesOf(unitProperties).includes(envFile) && filesOf(unitProperties).at(-1) !== envFile;

/** The unit's environment files, without Quorate's temporary file for a join. */
const filesOf = (unitProperties: string): readonly string[] =>
  environmentFilesOf(unitProperties).filter((file) => !file.endsWith("/zz-quorate-first.env"));

/**
 * Reads a downgrade from the status, which etcd 3.6 and later report:
 * `"storageVersion":"3.6.0","downgradeInfo":{"enabled":true,"targetVersion":"3.5.0"}`.
 */
function downgradeIn(status: Asked | undefined): EtcdDetails {
  if (status?.code !== 0 || !/"(?:storageVersion|downgradeInfo)"/.test(status.out)) return {};
  const [first] = listOf(parseJson(status.out));
  const { storageVersion, downgradeInfo } = objectOf(objectOf(first).Status);
  const { enabled, targetVersion } = objectOf(downgradeInfo);
  return { downgrade: enabled === true ? textOf(targetVersion) : undefined, stored: textOf(storageVersion) };
}
