/**
 * Reads etcd's settings, and the plugin's details, from the answers of a node check.
 *
 * @module
 */
import { type Asked, type Asks, environmentFilesOf, type NodeReading, outputOf } from "quorate";
import { certificates } from "./check.ts";
import { readEnvFile } from "../settings/envfile.ts";
import { listOf, objectOf, parseJson, textOf } from "./json.ts";
import type { EtcdOptions } from "../options.ts";
import { isVersioned, otherName } from "../versions/settings.ts";
import { versionInOutput } from "../versions/version.ts";
import {
  flagOf,
  FORCE,
  FORCED,
  IN_CONFIG,
  IN_LATER_FILE,
  IN_UNIT,
  isOfFirstStart,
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

type Pair = readonly [key: string, value: string];
type Variables = ReadonlyMap<string, string>;

/**
 * Reads the answers `env` (the environment file), `told` (sources.sh) and `unit`. Undefined where the file could not be read.
 *
 * What the process was started with counts, not what the file says by now: a run that was killed between writing the file
 * and the restart would otherwise leave a member that never takes the settings. `ETCD_INITIAL_*` only matters before a first
 * start, so there the file is right.
 */
export function readTold(asks: Asks, options: EtcdOptions): NodeReading["settings"] {
  const { env, told, unit, forced, nested } = asks;
  const { envFile } = options;
  const isMissing = /: No such file or directory\s*$/.test(env?.err ?? "");
  if (env?.code !== 0 && !isMissing) return undefined;
  const file = readEnvFile(outputOf(env) ?? "");
  const isRunning = outputOf(told)?.split("\n")[0] === "process";
  const said = new Map(assignmentsIn(told));
  const now = ([key, value]: Pair): readonly Pair[] => {
    if (!isRunning || !key.startsWith("ETCD_") || isOfFirstStart(key) || key === FORCE) return [[key, value]];
    // The next version may call it by another name, and is not running yet.
    const running = said.get(key) ?? said.get(otherName(key) ?? "");
    return running === undefined ? [] : [[key, running]];
  };
  const next = atNextStart(said, asks.next);
  const isUnused = unit?.code === 0 && isUnread(unit.out, envFile);
  const elsewhere = ([key, value]: Pair): boolean =>
    isJudged(key) && !next.has(flagOf(key)) &&
    (isUnused || (file[key] ?? file[otherName(key) ?? ""]) === undefined ||
      (!isRunning && file[key] !== value));
  return Object.fromEntries([
    ...Object.entries(file).flatMap(now),
    ...[...next].filter(([key]) => key.startsWith("--") || key === "ETCD_CONFIG_FILE"),
    ...[...next].filter(elsewhere).map(([key, value]) => [IN_UNIT + key, value] as const),
    ...Object.entries(readEnvFile(outputOf(asks["later-files"]) ?? "")).map(([key, value]) =>
      [IN_LATER_FILE + key, value] as const
    ),
    ...assignmentsIn(asks.config).filter(([key]) => isJudged(key)).map(([key, value]) =>
      [IN_CONFIG + key, value] as const
    ),
    ...(asks.moves?.code === 0 ? [[MOVES, asks.moves.out] as const] : []),
    ...(asks.crl?.code === 0 ? [[OLD_CRL, asks.crl.out] as const] : []),
    ...(told?.code === 0 && isUnheard(said) ? [[UNHEARD, "yes"] as const] : []),
    ...(isRunning && unit?.code === 0 && filesOf(unit.out).at(-1) === envFile ? moved(file, said) : []),
    ...(forced?.code === 0 && forced.out !== "" ? [[FORCED, forced.out.trim()] as const] : []),
    ...(nested?.code === 0 ? [[NESTED, nested.out.trim()] as const] : []),
    // The latch installs a guard that is only missing.
    ...(["missing", "outdated"].includes(asks.guard?.out ?? "missing") ? [] : [[UNGUARDED, "yes"] as const]),
    ...(isUnused ? [[UNREAD, envFile] as const] : []),
    ...(unit?.code === 0 && isOverruled(unit.out, envFile) ? [[OVERRULED, envFile] as const] : []),
  ]);
}

/** All details but the revision. */
export const readDetails = (asks: Asks, options: EtcdOptions): EtcdDetails => ({
  ...downgradeIn(asks.status),
  former: versionInOutput(asks.former?.out),
  age: outputOf(asks.age)?.trim(),
  failed: outputOf(asks.failed)?.trimEnd(),
  // A shell exits with 127 if it finds no such binary.
  noProgram: asks.version?.code === 127 || undefined,
  // The answer names each file that could be read, and its errors say why another could not.
  noCertificate: certificates(options).find((file) =>
    asks.certificates?.out.split("\n").includes(file) === false &&
    !asks.certificates.err.split("\n").some((line) =>
      line.includes(`${file}:`) && !line.includes("No such file")
    )
  ),
  noGateway: /\b404\b/.test(asks.gateway?.err ?? "") || undefined,
  passwords: hasPasswords(asks) || undefined,
});

/** Settings that some rule judges, wherever they are set. */
const isJudged = (key: string): boolean =>
  isVersioned(key) || isOfFirstStart(key) ||
  /^ETCD_(\w+_URLS|WAL_DIR|PRE_VOTE|PEER_(?:AUTO_TLS|CERT_FILE|TRUSTED_CA_FILE)|QUOTA_BACKEND_BYTES|ENABLE_GRPC_GATEWAY)$/
    .test(key);

/** The flags and variables in an answer of `etcd_told`. */
export const assignmentsIn = (asked: Asked | undefined): readonly Pair[] =>
  (outputOf(asked) ?? "").split("\n").flatMap((line) => {
    const [, key, value] = /^(--[a-z][a-z0-9-]*|ETCD_[A-Z0-9_]+)=(.*)$/.exec(line) ?? [];
    return key === undefined || value === undefined ? [] : [[key, value]];
  });

/**
 * The settings of the process, with those that can forbid its next start as the unit has them now. Otherwise a refusal would
 * outlast the correction that it asks for.
 */
function atNextStart(said: Variables, next: Asked | undefined): Variables {
  if (next?.code !== 0) return said;
  const forbids = ([name]: Pair): boolean => {
    const key = name.startsWith("--") ? keyOf(name) : name;
    return isVersioned(key) || key.endsWith("_URLS");
  };
  // A flag that a shell fills from a variable is only known from the process.
  const now = assignmentsIn(next).filter(forbids).map(([name, value]) =>
    [name, value.includes("$") ? said.get(name) ?? value : value] as const
  );
  return new Map([...[...said].filter((one) => !forbids(one)), ...now]);
}

/** Without the gateway, etcdctl shows it: it logs a warning for a user that it did not need. */
const hasPasswords = ({ gateway, user, status }: Asks): boolean =>
  gateway?.err.includes("authentication is on") === true ||
  (user?.code === 0 && status?.code === 0 && !status.err.includes("authentication is not enabled"));

/** Flags stand among these as variables, too. */
const isUnheard = (said: Variables): boolean =>
  !["ETCD_LISTEN_PEER_URLS", "ETCD_LISTEN_CLIENT_URLS", "ETCD_CONFIG_FILE"].some((key) => said.has(key));

function moved(file: Readonly<Record<string, string>>, said: Variables): readonly Pair[] {
  // A process that systemd has just made is not etcd yet, and knows none of its settings.
  if (said.size === 0 || said.has("ETCD_CONFIG_FILE")) return [];
  const plain = (path: string | undefined): string => (path ?? "").replace(/\/+$/, "");
  const key = ["ETCD_DATA_DIR", "ETCD_WAL_DIR"].find((key) =>
    file[key] !== undefined && !said.has(flagOf(key)) && plain(file[key]) !== plain(said.get(key))
  );
  return key === undefined ? [] : [[MOVES, `${key}=${file[key]}`]];
}

/** Settings in a file that the unit does not read would never take effect. */
export const isUnread = (shown: string, envFile: string): boolean =>
  /^LoadState=loaded$/m.test(shown) && !filesOf(shown).includes(envFile);

const isOverruled = (shown: string, envFile: string): boolean =>
  filesOf(shown).includes(envFile) && filesOf(shown).at(-1) !== envFile;

/** Without Quorate's file for a join, which ends with that join. */
const filesOf = (shown: string): readonly string[] =>
  environmentFilesOf(shown).filter((file) => !file.endsWith("/zz-quorate-first.env"));

/** 3.6 and later tell it in their status: `"storageVersion":"3.6.0","downgradeInfo":{"enabled":true,"targetVersion":"3.5.0"}`. */
function downgradeIn(status: Asked | undefined): EtcdDetails {
  if (status?.code !== 0 || !/"(?:storageVersion|downgradeInfo)"/.test(status.out)) return {};
  const [first] = listOf(parseJson(status.out));
  const { storageVersion, downgradeInfo } = objectOf(objectOf(first).Status);
  const { enabled, targetVersion } = objectOf(downgradeInfo);
  return { downgrade: enabled === true ? textOf(targetVersion) : undefined, stored: textOf(storageVersion) };
}
