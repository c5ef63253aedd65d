/**
 * How etcd on a node is told its settings. One setting can come as a flag, as an `ETCD_…` variable or from a config file:
 * - Flags stand in the unit's command, in a variable that it names (`$DAEMON_ARGS`), or in a script that it starts.
 * - Variables come from environment files, else from the unit's `Environment=` lines.
 * - With a config file etcd ignores all flags and variables.
 *
 * Quorate writes variables. etcd 3.4 and later end at once where a setting comes as a flag **and** as a variable, even with
 * equal values or an empty one (`verifyEnv` in pkg/flags/flag.go; tried on 3.4.23). So a variable is never written beside its
 * flag: plans leave it out by what the last look saw, and `etcd_set_keys` (sources.sh) refuses by what is on the node.
 *
 * @module
 */
import type { Asks, NodeReading } from "quorate";
import { certificates } from "../check/check.ts";
import { readEnvFile } from "./envfile.ts";
import { listOf, objectOf, parseJson, textOf } from "../check/json.ts";
import type { EtcdOptions } from "../options.ts";
import { isVersioned, otherName } from "../versions/settings.ts";
import { versionSaid } from "../versions/version.ts";

/**
 * The settings that a node's etcd gets: variables of the environment file and flags, each by its name, e.g.
 * `{ ETCD_NAME: "n1", "--data-dir": "/var/lib/etcd" }`. The constants below are further keys, for facts that are no settings.
 */
export type Told = Readonly<Record<string, string>>;

/** `--data-dir` of `ETCD_DATA_DIR`. */
export const flagOf = (key: string): string => `--${key.slice(5).toLowerCase().replaceAll("_", "-")}`;
/** `ETCD_DATA_DIR` of `data-dir`, `-data-dir` or `--data-dir`. */
export const keyOf = (flag: string): string =>
  `ETCD_${flag.replace(/^--?/, "").toUpperCase().replaceAll("-", "_")}`;

/** What a flag says of this setting, so that its variable must not be there. */
export const flagged = (told: Told, key: string): string | undefined => told[flagOf(key)];

/** The unit does not read the environment file that Quorate writes. */
export const UNREAD = "unread";

/** The unit reads other files after that one, and their values win. */
export const OVERRULED = "overruled";

/** The cluster is being downgraded: the version that it will have. */
export const DOWNGRADE = "downgrade";

/** etcd 3.6 and later: the version in whose format the member's data is stored. */
export const STORED = "stored";

/** The member requires a user and a password. */
export const PASSWORDS = "passwords";

/** The former program is still kept beside etcd's (upgrade/steps.ts): its version. */
export const FORMER = "former";

/**
 * The member was not healthy yet with its new program ({@linkcode FORMER}): for how many seconds its process has run. 0 if nothing
 * runs; undefined while the former program runs.
 */
export const AGE = "age";

/** A program with which the member did not become healthy, although it then did with the former one. */
export const FAILED = "failed";

/** The node has no etcd. */
export const NO_PROGRAM = "noProgram";

/** A certificate of the config is missing on the node: the first such path. */
export const NO_CERTIFICATE = "noCertificate";

/**
 * No setting gives etcd an address to listen on, so only its own host can reach it. This happens when a host is reinstalled
 * and keeps its member's data.
 */
export const UNHEARD = "unheard";

/** The variable for a start that is to remove all other members (force_new_cluster.ts). */
export const FORCE = "ETCD_FORCE_NEW_CLUSTER";

/** The unit says the same at the next start: `--force-new-cluster`, {@linkcode FORCE}, or the path of the config file. */
export const FORCED = "forced";

/** The environment file or the config file names another place for the data than the running process has: that line. */
export const MOVES = "moves";

/** Another etcd runs with this data directory, which lies inside the member's (nested_data.ts). */
export const NESTED = "nested";

/** A certificate revocation list that 3.6 cannot read (versions/crl.ts): `pem PATH` or `v1 PATH`. */
export const OLD_CRL = "oldCrl";

/** The running member has no HTTP gateway (learner_auth.ts). */
export const NO_GATEWAY = "noGateway";

/** The member's revision at the time of the check (check/comparison.ts). */
export const REVISION = "revision";

/** Addresses that the member is configured or recorded with and that its host does not have (address_change.ts), with commas between them. */
export const STALE = "staleAddresses";

/** Prefix of a variable that the unit sets in another place than the environment file (effective.ts). */
export const IN_UNIT = "unit:";

/** Prefix of a setting of etcd's config file, named as its variable (effective.ts). */
export const IN_CONFIG = "config:";

/** As Go reads a switch. */
export const isOn = (value: string | undefined): boolean => /^(1|t|T|true|True|TRUE)$/.test(value ?? "");

/** The config file that makes etcd ignore all else. */
export const configFileOf = (told: Told): string | undefined =>
  told["--config-file"] ?? told.ETCD_CONFIG_FILE;

/** Settings that are a flag and stand in the environment file as well: etcd does not start with them, unless it ignores both. */
export const shadowed = (told: Told): readonly string[] =>
  configFileOf(told) !== undefined
    ? []
    : Object.keys(told).filter((key) => key.startsWith("ETCD_") && flagged(told, key) !== undefined);

/**
 * Reads the answers `env` (the environment file), `told` (sources.sh) and `unit`. Undefined where the file could not be read.
 *
 * What the process was started with counts, not what the file says by now: a run that was killed between writing the file
 * and the restart would otherwise leave a member that never takes the settings. `ETCD_INITIAL_*` only matters before a first
 * start, so there the file is right.
 */
export function readTold(asks: Asks, options: EtcdOptions): NodeReading["settings"] {
  const { env, told, unit, status, forced, nested } = asks;
  const { envFile } = options;
  const file = env?.code === 0
    ? readEnvFile(env.out)
    : env !== undefined && /: No such file or directory\s*$/.test(env.err)
    ? {}
    : undefined;
  if (file === undefined) return undefined;
  const [first, ...rest] = told?.code === 0 ? told.out.split("\n") : [];
  const said = new Map([first ?? "", ...rest].flatMap(assignment));
  const now = ([key, value]: readonly [string, string]): readonly (readonly [string, string])[] => {
    if (first !== "process" || !key.startsWith("ETCD_") || key.startsWith("ETCD_INITIAL_") || key === FORCE) {
      return [[key, value]];
    }
    // The next version may call it by another name, and is not running yet.
    const running = said.get(key) ?? said.get(otherName(key) ?? "");
    return running === undefined ? [] : [[key, running]];
  };
  const next = atNextStart(said, asks.next);
  const isUnused = unit?.code === 0 && isUnread(unit.out, envFile);
  const elsewhere = ([key, value]: readonly [string, string]): boolean =>
    isJudged(key) && !next.has(flagOf(key)) &&
    (isUnused || (file[key] ?? file[otherName(key) ?? ""]) === undefined ||
      (first !== "process" && file[key] !== value));
  return Object.fromEntries([
    ...Object.entries(file).flatMap(now),
    ...[...next].filter(([key]) => key.startsWith("--") || key === "ETCD_CONFIG_FILE"),
    ...[...next].filter(elsewhere).map(([key, value]) => [IN_UNIT + key, value] as const),
    ...assignmentsIn(asks.config).filter(([key]) => isJudged(key)).map(([key, value]) =>
      [IN_CONFIG + key, value] as const
    ),
    ...(asks.moves?.code === 0 ? [[MOVES, asks.moves.out] as const] : []),
    ...(asks.crl?.code === 0 ? [[OLD_CRL, asks.crl.out] as const] : []),
    ...(told?.code === 0 && isUnheard(said) ? [[UNHEARD, "yes"] as const] : []),
    ...(first === "process" && unit?.code === 0 && filesOf(unit.out).at(-1) === envFile
      ? moved(file, said)
      : []),
    ...(forced?.code === 0 && forced.out !== "" ? [[FORCED, forced.out.trim()] as const] : []),
    ...(nested?.code === 0 ? [[NESTED, nested.out.trim()] as const] : []),
    ...(isUnused ? [[UNREAD, envFile] as const] : []),
    ...(unit?.code === 0 && isOverruled(unit.out, envFile) ? [[OVERRULED, envFile] as const] : []),
    ...downgradeIn(status),
    ...formerIn(asks.former),
    ...(asks.age?.code === 0 ? [[AGE, asks.age.out.trim()] as const] : []),
    ...(asks.failed?.code === 0 ? [[FAILED, asks.failed.out.trimEnd()] as const] : []),
    // What a shell ends with where it finds no such program.
    ...(asks.version?.code === 127 ? [[NO_PROGRAM, "yes"] as const] : []),
    ...lacking(asks.certificates, options),
    ...(/\b404\b/.test(asks.gateway?.err ?? "") ? [[NO_GATEWAY, "yes"] as const] : []),
    ...(hasPasswords(asks) ? [[PASSWORDS, "yes"] as const] : []),
  ]);
}

/** Settings that some rule judges, wherever they are set. */
const isJudged = (key: string): boolean =>
  isVersioned(key) || /^ETCD_(\w+_URLS|WAL_DIR|QUOTA_BACKEND_BYTES|ENABLE_GRPC_GATEWAY)$/.test(key);

const assignmentsIn = (asked: Asks[string] | undefined): readonly (readonly [string, string])[] =>
  asked?.code === 0 ? asked.out.split("\n").flatMap(assignment) : [];

/**
 * The settings of the process, with those that can forbid its next start as the unit has them now. Otherwise a refusal would
 * outlast the correction that it asks for.
 */
function atNextStart(
  said: ReadonlyMap<string, string>,
  next: Asks[string] | undefined,
): ReadonlyMap<string, string> {
  if (next?.code !== 0) return said;
  const forbids = ([name]: readonly [string, string]): boolean => {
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
const isUnheard = (said: ReadonlyMap<string, string>): boolean =>
  !["ETCD_LISTEN_PEER_URLS", "ETCD_LISTEN_CLIENT_URLS", "ETCD_CONFIG_FILE"].some((key) => said.has(key));

function moved(
  file: Readonly<Record<string, string>>,
  said: ReadonlyMap<string, string>,
): readonly (readonly [string, string])[] {
  // A process that systemd has just made is not etcd yet, and knows none of its settings.
  if (said.size === 0 || said.has("ETCD_CONFIG_FILE")) return [];
  const plain = (path: string | undefined): string => (path ?? "").replace(/\/+$/, "");
  const key = ["ETCD_DATA_DIR", "ETCD_WAL_DIR"].find((key) =>
    file[key] !== undefined && !said.has(flagOf(key)) && plain(file[key]) !== plain(said.get(key))
  );
  return key === undefined ? [] : [[MOVES, `${key}=${file[key]}`]];
}

function assignment(line: string): readonly (readonly [string, string])[] {
  const [, key, value] = /^(--[a-z][a-z0-9-]*|ETCD_[A-Z0-9_]+)=(.*)$/.exec(line) ?? [];
  return key === undefined || value === undefined ? [] : [[key, value]];
}

/** Settings in a file that the unit does not read would never take effect. */
export const isUnread = (shown: string, envFile: string): boolean =>
  /^LoadState=loaded$/m.test(shown) && !filesOf(shown).includes(envFile);

const isOverruled = (shown: string, envFile: string): boolean =>
  filesOf(shown).includes(envFile) && filesOf(shown).at(-1) !== envFile;

const filesOf = (shown: string): readonly (string | undefined)[] =>
  [...shown.matchAll(/^EnvironmentFiles?=(.*) \(ignore_errors=(?:yes|no)\)$/gm)].map((m) => m[1]);

/** Each file that could be read stands with its name in the answer. */
function lacking(
  asked: Asks[string] | undefined,
  options: EtcdOptions,
): readonly (readonly [string, string])[] {
  const there = asked?.out.split("\n");
  const missing = certificates(options).find((file) => there !== undefined && !there.includes(file));
  return missing === undefined ? [] : [[NO_CERTIFICATE, missing]];
}

function formerIn(asked: Asks[string] | undefined): readonly (readonly [string, string])[] {
  const version = asked === undefined ? undefined : versionSaid(asked.out);
  return version === undefined ? [] : [[FORMER, version]];
}

/** 3.6 and later tell it in their status: `"storageVersion":"3.6.0","downgradeInfo":{"enabled":true,"targetVersion":"3.5.0"}`. */
function downgradeIn(status: Asks[string] | undefined): readonly (readonly [string, string])[] {
  if (status?.code !== 0 || !/"(?:storageVersion|downgradeInfo)"/.test(status.out)) return [];
  const [first] = listOf(parseJson(status.out));
  const { storageVersion, downgradeInfo } = objectOf(objectOf(first).Status);
  const { enabled, targetVersion } = objectOf(downgradeInfo);
  const [to, stored] = [enabled === true ? textOf(targetVersion) : undefined, textOf(storageVersion)];
  return [
    ...(to === undefined ? [] : [[DOWNGRADE, to] as const]),
    ...(stored === undefined ? [] : [[STORED, stored] as const]),
  ];
}
