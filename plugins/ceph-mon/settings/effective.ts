/**
 * The settings of a monitor by their effect: as the running monitor reports them, or as Ceph's own tool evaluates them for one that
 * is not running. Each constant is a key of a node's settings.
 *
 * @module
 */
import { type Asked, type Asks, linesOf, type NodeFacts, type Observation } from "quorate";
import { fieldsOf, type MonitorStatus, parseJson, textOf } from "../check/mon_status.ts";

/** `public_network` from the node's own files, variables and flags. */
export const NETWORK = "publicNetwork";
/** Followed by `global`, `mon`, `mon.NAME` or `mon/host:NAME`: `public_network` for that section of the config database. */
export const STORED_NETWORK = "publicNetwork:";
/** `public_addr` or `public_addrv`, which Ceph prefers to `public_network`. */
export const OWN_ADDRESS = "publicAddress";
/** `public_bind_addr` is set: the monitor is known by an address that its host need not have. */
export const BINDS_ELSEWHERE = "bindAddress";
/** The host's addresses, separated by blanks. Not read while the monitor is in the quorum. */
export const ADDRESSES = "addresses";
/** Ceph's settings for the methods of authentication between daemons, and for clients. */
export const AUTH = ["auth_cluster_required", "auth_service_required"] as const;
/** The features that the monitor's map requires, and those that the installed release has. Separated by blanks. */
export const NEEDS_FEATURES = "needsFeatures";
export const HAS_FEATURES = "hasFeatures";
/** Why Ceph cannot read the node's config file. */
export const BAD_CONFIG = "badConfig";
/** The monitors have rejected the key of this node. */
export const KEY_REJECTED = "keyRejected";
/** The unknown files in a data directory that has no store. */
export const STRANGERS = "strangers";

const good = (asked: Asked | undefined): string => asked?.code === 0 ? asked.out : "";

/** `configured`: the answers of the admin socket to `config get`. A setting that is empty is left out. */
export function settingsIn(
  asks: Asks,
  status: MonitorStatus | undefined,
  configured: readonly unknown[],
): Readonly<Record<string, string>> {
  const values = new Map<string, unknown>([
    ...[...good(asks.settings).matchAll(/^(\w+) = (.*)$/gm)].map(([, name = "", value]) =>
      [name, value] as const
    ),
    ...configured.flatMap((answer) => Object.entries(fieldsOf(answer))),
  ]);
  // Ceph prints `-` for an address that is not set.
  const get = (name: string): string => (textOf(values.get(name)) ?? "").trim().replace(/^-$/, "");
  const supported = /^available:supported:\[(.*)\]$/m.exec(good(asks.features))?.[1] ?? "";
  const found: readonly (readonly [string, string])[] = [
    [NETWORK, get("public_network")],
    [OWN_ADDRESS, get("public_addrv") || get("public_addr")],
    [BINDS_ELSEWHERE, get("public_bind_addr")],
    [ADDRESSES, good(asks.addresses).trim().split(/\s+/).join(" ")],
    // The old setting overrules the new ones.
    ...AUTH.map((name) => [name, get("auth_supported") || get(name)] as const),
    [NEEDS_FEATURES, status?.features.join(" ") ?? ""],
    [HAS_FEATURES, supported.replaceAll(/\(\d+\)/g, "").replaceAll(",", " ")],
    [STRANGERS, linesOf(good(asks.strangers)).join(", ")],
    [BAD_CONFIG, /error reading config file\. (.*)/.exec(asks.settings?.err ?? "")?.[1] ?? ""],
    ...storedNetworks(good(asks.record)),
  ];
  return Object.fromEntries(found.filter(([, value]) => value !== ""));
}

/** `ceph_record` prints an entry of the config database on each line after the map. */
const storedNetworks = (record: string): readonly (readonly [string, string])[] =>
  record.split("\n").filter((line) => line.startsWith('{"section"')).map((line) => {
    const { section, mask, value } = fieldsOf(parseJson(line));
    return [`${STORED_NETWORK}${textOf(section)}${mask ? `/${textOf(mask)}` : ""}`, textOf(value) ?? ""];
  });

/** The nodes of the healthy members. A stray or outdated monitor does not speak for the cluster. */
export const healthyNodes = ({ members, nodes }: Observation): readonly NodeFacts[] =>
  members.flatMap((m) => m.health === "healthy" ? nodes[m.node ?? ""] ?? [] : []);

/** The items of a list in Ceph's settings. */
export const itemsOf = (list: string | undefined): readonly string[] =>
  (list ?? "").split(/[\s,;]+/).filter((item) => item !== "");
