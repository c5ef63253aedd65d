/**
 * Reads the effective settings of a monitor. A running monitor reports them, and for a stopped monitor Ceph's
 * own tool evaluates them.
 *
 * @module
 */
import { type Asks, linesOf, type NodeFacts, type Observation, outputOf } from "quorate";
import { fieldsOf, type MonitorStatus, parseJson, textOf } from "../check/mon_status.ts";
import type { MonitorDetails } from "../details.ts";
import { TIMEOUTS } from "./timeouts.ts";

/** A line of ceph-conf, such as `public_network = 10.0.0.0/24`. */
const SETTING_LINE = /^(\w+) = (.*)$/gm;
/** A line of monmaptool, such as `available:supported:[kraken(1),luminous(2)]`. */
const SUPPORTED_FEATURES = /^available:supported:\[(.*)\]$/m;
/** The number after the name of a feature in that line. */
const FEATURE_BIT = /\(\d+\)/g;

/** Ceph's settings for the methods of authentication between daemons, and for clients. */
export const AUTH = ["auth_cluster_required", "auth_service_required"] as const;
/** The setting that lists whether the monitors' connections may be plain (`crc`) or encrypted (`secure`). */
export const LINK_MODE = "ms_mon_cluster_mode";

/** `configured`: the answers of the admin socket to `config get`. A setting that is empty is left out. */
export function settingsIn(
  asks: Asks,
  status: MonitorStatus | undefined,
  configured: readonly unknown[],
): { readonly settings: Readonly<Record<string, string>>; readonly details: MonitorDetails } {
  const fromCephConf = [...(outputOf(asks.settings) ?? "").matchAll(SETTING_LINE)]
    .map(([, name = "", value]) => [name, value] as const);
  const fromMonitor = configured.flatMap((answer) => Object.entries(fieldsOf(answer)));
  const values = new Map<string, unknown>([...fromCephConf, ...fromMonitor]);
  // Ceph prints `-` for an address that is not set.
  const get = (name: string): string => (textOf(values.get(name)) ?? "").trim().replace(/^-$/, "");
  const supported = SUPPORTED_FEATURES.exec(outputOf(asks.features) ?? "")?.[1] ?? "";
  // The legacy setting `auth_supported` overrides the newer `auth_*_required` settings.
  const auth = AUTH.map((name) => [name, get("auth_supported") || get(name)] as const);
  // This is empty unless a flag of the unit sets it (effective.sh).
  const initialMembers = ["mon_initial_members", itemsOf(get("mon_initial_members")).join(",")] as const;
  return {
    settings: Object.fromEntries(
      [...auth, ...[LINK_MODE, ...Object.keys(TIMEOUTS)].map((name) => [name, get(name)]), initialMembers]
        .filter(([, value]) => value !== ""),
    ),
    details: {
      network: get("public_network") || undefined,
      storedNetworks: Object.fromEntries(
        storedNetworks(outputOf(asks.record) ?? "").filter(([, list]) => list !== ""),
      ),
      ownAddress: get("public_addrv") || get("public_addr") || undefined,
      leastFreePercent: get("mon_data_avail_crit") || undefined,
      bindAddress: get("public_bind_addr") || undefined,
      addresses: outputOf(asks.addresses)?.trim().split(/\s+/).join(" "),
      needsFeatures: status?.features.join(" "),
      hasFeatures: supported.replaceAll(FEATURE_BIT, "").replaceAll(",", " "),
      lostKeyring: outputOf(asks["lost-keyring"])?.trim() || undefined,
      strangers: linesOf(outputOf(asks.strangers) ?? "").join(", ") || undefined,
      badConfig: /error reading config file\. (.+)/.exec(asks.settings?.err ?? "")?.[1],
    },
  };
}

/** `ceph_record` prints an entry of the config database on each line after the map. */
const storedNetworks = (record: string): readonly (readonly [string, string])[] =>
  record.split("\n").filter((line) => line.startsWith('{"section"')).map((line) => {
    const { section, mask, value } = fieldsOf(parseJson(line));
    const maskSuffix = mask ? `/${textOf(mask)}` : "";
    return [`${textOf(section)}${maskSuffix}`, textOf(value) ?? ""];
  });

/** The nodes of the healthy members. A stray or outdated monitor does not speak for the cluster. */
export const healthyNodes = ({ members, nodes }: Observation): readonly NodeFacts[] =>
  members.flatMap((m) => m.health === "healthy" ? nodes[m.node ?? ""] ?? [] : []);

/** The items of a list in Ceph's settings. */
export const itemsOf = (list: string | undefined): readonly string[] =>
  (list ?? "").split(/[\s,;]+/).filter((item) => item !== "");
