/**
 * Reads the effective settings of a monitor. A running monitor reports them, and for a stopped monitor Ceph's
 * own tool evaluates them.
 *
 * @module
 */
import { type Asks, linesOf, type NodeFacts, type Observation, outputOf, type Settings } from "quorate";
import { fieldsOf, type MonitorStatus, parseJson, textOf } from "../check/mon_status.ts";
import type { MonitorDetails } from "../details.ts";
import { writtenSettingsIn } from "./drop_in.ts";
import { cephMonSettings, EQUAL_NAMES, namesWith } from "./table.ts";
import { asNumber, itemsOf } from "./values.ts";

/** A line of ceph-conf, such as `public_network = 10.0.0.0/24`. */
const SETTING_LINE = /^(\w+) = (.*)$/gm;
/** A line of monmaptool, such as `available:supported:[kraken(1),luminous(2)]`. */
const SUPPORTED_FEATURES = /^available:supported:\[(.*)\]$/m;
/** The number after the name of a feature in that line. */
const FEATURE_BIT = /\(\d+\)/g;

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
  const used = (name: string): string => (name.startsWith("auth_") && get("auth_supported")) || get(name);
  const judged = [...namesWith("mustOverlap"), ...namesWith("timeout")].map((name) => [name, used(name)]);
  const stored = storedEntries(outputOf(asks.record) ?? "");
  // This is empty unless a flag of the unit sets it (effective.sh).
  const initialMembers = ["mon_initial_members", itemsOf(get("mon_initial_members")).join(",")] as const;
  return {
    settings: Object.fromEntries([...judged, initialMembers].filter(([, value]) => value !== "")),
    details: {
      network: get("public_network") || undefined,
      storedNetworks: Object.fromEntries(
        stored.filter(({ name }) => name === "public_network").map(({ section, value }) => [section, value]),
      ),
      storedSettings: bySection(stored.filter(({ name }) => name !== "public_network")),
      ...hostSettingsIn(outputOf(asks.settings) ?? "", fromCephConf),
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

/** An entry of the config database. `section` includes the mask, as in `mon/host:n1`. */
interface StoredEntry {
  readonly section: string;
  readonly name: string;
  readonly value: string;
}

/** `ceph_record` prints an entry of the config database on each line after the map. */
const storedEntries = (record: string): readonly StoredEntry[] =>
  record.split("\n").filter((line) => line.startsWith('{"section"')).map((line) => {
    const { section, mask, name, value } = fieldsOf(parseJson(line));
    const maskSuffix = mask ? `/${textOf(mask)}` : "";
    return { section: `${textOf(section)}${maskSuffix}`, name: String(name), value: textOf(value) ?? "" };
  }).filter(({ value }) => value !== "");

function bySection(entries: readonly StoredEntry[]): Readonly<Record<string, Settings>> {
  const sections: Record<string, Settings> = {};
  for (const { section, name, value } of entries) {
    sections[section] = { ...sections[section], [name]: asNumber(value) };
  }
  return sections;
}

/** Reads from the output of `ceph_settings` where the settings that must be equal come from. */
function hostSettingsIn(
  output: string,
  values: readonly (readonly [string, string | undefined])[],
): MonitorDetails {
  const lines = output.split("\n");
  const given = values.filter(([name, value]) => {
    if (name === "auth_supported") return value !== "";
    return EQUAL_NAMES.includes(name) &&
      (lines.includes(`given ${name}`) || !cephMonSettings.isSame(name, value, undefined));
  });
  const flags = lines.find((line) => line.startsWith("written "));
  return {
    hostSettings: Object.fromEntries(given.map(([name, value = ""]) => [name, asNumber(value)])),
    writtenSettings: flags === undefined ? undefined : writtenSettingsIn(flags),
    hasCephArgs: lines.includes("arguments") || undefined,
  };
}

/** The nodes of the healthy members. A stray or outdated monitor does not speak for the cluster. */
export const healthyNodes = ({ members, nodes }: Observation): readonly NodeFacts[] =>
  members.flatMap((m) => m.health === "healthy" ? nodes[m.node ?? ""] ?? [] : []);
