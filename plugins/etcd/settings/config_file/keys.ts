/**
 * The keys of etcd's config file, and how it writes their values. Quorate names a setting after its variable, and writes its value
 * as a flag takes it. Source: `configYAML` in etcd's embed/config.go, at 3.4.45, 3.5.33, 3.6.14 and 3.7.1.
 *
 * @module
 */
import { below, parseVersion, type Version } from "quorate";
import { flagOf, keyOf } from "../sources.ts";
import { etcdSettings, flagTypeOf } from "../table.ts";
import { tableNameOf } from "../table_names.ts";
import { DURATION_UNITS, integerOf, nanoseconds } from "../value_types.ts";

const CLIENT = "client-transport-security";
const PEER = "peer-transport-security";

interface FileKey {
  /** `KEY` or `SECTION.KEY`. */
  readonly path: string;
  /** Earlier versions ignore the key. */
  readonly since?: string | undefined;
}

const inBothSections = (key: string, since?: string) => ({
  [key]: { path: `${CLIENT}.${key}`, since },
  [`peer-${key}`]: { path: `${PEER}.${key}`, since },
});

/** The flags whose keys have another name. */
const RENAMED: Readonly<Record<string, FileKey>> = {
  ...inBothSections("cert-file"),
  ...inBothSections("key-file"),
  ...inBothSections("trusted-ca-file"),
  ...inBothSections("client-cert-auth"),
  ...inBothSections("auto-tls"),
  ...inBothSections("client-cert-file", "3.5.0"),
  ...inBothSections("client-key-file", "3.5.0"),
  "client-cert-allowed-hostname": { path: `${CLIENT}.allowed-hostname`, since: "3.5.14" },
  // These two keys have no flag, so their names are made up.
  "client-cert-allowed-cn": { path: `${CLIENT}.allowed-cn`, since: "3.5.14" },
  "client-skip-client-san-verification": { path: `${CLIENT}.skip-client-san-verification`, since: "3.6.0" },
  "peer-cert-allowed-hostname": { path: `${PEER}.allowed-hostname`, since: "3.5.14" },
  "peer-cert-allowed-cn": { path: `${PEER}.allowed-cn`, since: "3.5.14" },
  "peer-skip-client-san-verification": { path: `${PEER}.skip-client-san-verification`, since: "3.6.0" },
  "experimental-peer-skip-client-san-verification": {
    path: "experimental-peer-skip-client-san-verification",
    since: "3.6.0",
  },
  "experimental-snapshot-catchup-entries": {
    path: "experimental-snapshot-catch-up-entries",
    since: "3.5.14",
  },
  "socket-reuse-port": { path: "socket-options.reuse-port", since: "3.5.10" },
  "socket-reuse-address": { path: "socket-options.reuse-address", since: "3.5.10" },
  "discovery-endpoints": { path: "discovery-config.client.endpoints", since: "3.6.0" },
};

/** The flags that the file has no key for, and the variables that etcd reads beside the file. */
const WITHOUT_KEY =
  /^(config-file|(client|peer)-crl-file|raft-(read|write)-timeout|unsupported-arch|verify|client-debug)$/;

function fileKeyOf(variable: string): FileKey | undefined {
  const flag = flagOf(variable).slice(2);
  return WITHOUT_KEY.test(flag) ? undefined : RENAMED[flag] ?? { path: flag };
}

/** The key for a variable, as `KEY` or `SECTION.KEY`. Undefined if this version cannot get the setting from the file. */
export function pathOf(variable: string, version?: Version): string | undefined {
  const { path, since } = fileKeyOf(variable) ?? {};
  const first = parseVersion(since);
  return version !== undefined && first !== undefined && below(version, first) ? undefined : path;
}

const flagsByPath = new Map(Object.entries(RENAMED).map(([flag, { path }]) => [path, flag]));

/** Such as `data-dir`. */
const FLAG_NAME = /^[a-z][a-z0-9-]*$/;

/** The variable for a key. Undefined if etcd ignores the key, as it does `cert-file` outside a section. */
export function variableOf(path: string): string | undefined {
  const flag = flagsByPath.get(path) ?? path;
  if (!FLAG_NAME.test(flag) || path === CLIENT || path === PEER) return undefined;
  return pathOf(keyOf(flag)) === path ? keyOf(flag) : undefined;
}

/** URLs are not lists, but text with commas. */
const LIST = /^ETCD_(CIPHER_SUITES|(CLIENT|PEER)_CERT_ALLOWED_\w+|DISCOVERY_ENDPOINTS|LOG_OUTPUTS?)$/;

const typeOf = (variable: string) => LIST.test(variable) ? "list" : flagTypeOf(tableNameOf(variable));

/** YAML 1.1 reads integers as Go's flags do, and also has `8e9`. */
function numberOf(text: string): bigint | undefined {
  const isFloat = /^\d[\d.]*(e\+?\d+)?$/i.test(text) && Number.isSafeInteger(Number(text));
  return integerOf(text) ?? (isFloat ? BigInt(Number(text)) : undefined);
}

/** Nanoseconds in the largest unit that divides them. The file takes only the number, and a flag only a unit. */
function durationText(duration: bigint): string {
  if (duration === 0n) return "0s";
  const [unit, size] = [...DURATION_UNITS].find(([, size]) => duration % size === 0n) ?? ["ns", 1n];
  return `${duration / size}${unit}`;
}

/** The spellings of Go's flags and of YAML 1.1. */
function booleanOf(text: string): boolean | undefined {
  if (/^(1|t|true|y|yes|on)$/i.test(text)) return true;
  return /^(0|f|false|n|no|off)$/i.test(text) ? false : undefined;
}

/** A value of the file as a flag takes it: `yes` becomes `true`, and 5000000000 nanoseconds become `5s`. */
export function flagValue(variable: string, text: string): string {
  const type = typeOf(variable);
  if (type === "boolean") return String(booleanOf(text) ?? text);
  const integer = type === "integer" || type === "duration" ? numberOf(text) : undefined;
  if (integer === undefined) return text;
  return type === "duration" ? durationText(integer) : String(integer);
}

/** A value as the file needs it, in JSON. One that does not fit its type stays text, so that the test start rejects it. */
export function jsonValue(variable: string, text: string): string {
  const type = typeOf(variable);
  const quoted = JSON.stringify(text);
  if (type === "boolean") return String(booleanOf(text) ?? quoted);
  if (type === "integer") return String(integerOf(text) ?? quoted);
  // The config may also have a duration as a plain number of nanoseconds.
  if (type === "duration") return String(nanoseconds(text) ?? integerOf(text) ?? quoted);
  if (type === "list") return `[${text.split(",").map((item) => JSON.stringify(item.trim())).join(", ")}]`;
  // The key may be one of a later release.
  const isUnknown = etcdSettings.rowOf(tableNameOf(variable)) === undefined;
  return isUnknown && /^(true|false|0|[1-9]\d*)$/.test(text) ? text : quoted;
}
