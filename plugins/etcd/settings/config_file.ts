/**
 * etcd's own config file (`--config-file`): YAML or JSON, with which etcd ignores all flags and variables.
 *
 * @module
 */
import { printable } from "quorate";
import { keyOf } from "./sources.ts";

/** The prefix that the keys of each section have as flags. */
const SECTIONS: Readonly<Record<string, string>> = {
  "client-transport-security": "",
  "peer-transport-security": "peer-",
};

/** The keys of those sections whose flags have another name, after the section's name. */
const ALLOWED_NAMES = ["allowed-cn", "allowed-hostname"];

const flagIn = (section: string, key: string): string =>
  ALLOWED_NAMES.includes(key)
    ? section.replace("transport-security", `cert-${key}`)
    : SECTIONS[section] + key;

/** The settings of a parsed file, by the names of their variables. Undefined if it is not a config file. */
export function settingsIn(file: unknown): Readonly<Record<string, string>> | undefined {
  // An empty YAML file is parsed as null.
  if (file === null) return {};
  if (!isMap(file)) return undefined;
  const settings = Object.entries(file).flatMap(([key, value]) => {
    const isSection = key in SECTIONS && isMap(value);
    if (!isSection) return setting(key, value);
    return Object.entries(value).flatMap(([innerKey, innerValue]) =>
      setting(flagIn(key, innerKey), innerValue)
    );
  });
  return Object.fromEntries(settings);
}

type Pair = readonly [key: string, value: string];

const PEER_HEADING = "ETCD_PEER_TRANSPORT_SECURITY";
const CLIENT_HEADING = "ETCD_CLIENT_TRANSPORT_SECURITY";
const IN_BOTH_SECTIONS = /^ETCD_((CLIENT_)?(CERT|KEY)_FILE|TRUSTED_CA_FILE|CLIENT_CERT_AUTH|AUTO_TLS)$/;

/** Renames the pairs from `etcd_config_told` that follow the heading for peers. Both sections have the same keys. */
export function bySection(pairs: readonly Pair[]): readonly Pair[] {
  let isForPeers = false;
  return pairs.map(([key, value]) => {
    if (key === PEER_HEADING || key === CLIENT_HEADING) isForPeers = key === PEER_HEADING;
    return [isForPeers ? key.replace(IN_BOTH_SECTIONS, "ETCD_PEER_$1") : key, value];
  });
}

type Mapping = Readonly<Record<string, unknown>>;
const isMap = (value: unknown): value is Mapping =>
  typeof value === "object" && value !== null && !Array.isArray(value);

const scalarText = (value: unknown): string | undefined =>
  ["string", "bigint", "number", "boolean"].includes(typeof value) ? String(value) : undefined;

/** Such as `data-dir`. */
const FLAG_NAME = /^[a-z][a-z0-9-]*$/;

function setting(key: string, value: unknown): readonly Pair[] {
  const text = Array.isArray(value)
    ? value.flatMap((item) => scalarText(item) ?? []).join(",")
    : scalarText(value);
  if (!text || !printable(text) || !FLAG_NAME.test(key)) return [];
  return [[keyOf(key), text]];
}
