/**
 * Asks a running monitor for the options that it was given, from any source, and adds the fields of its monmap.
 *
 * @module
 */
import {
  type Asks,
  askSettings,
  type EffectiveSettingsReader,
  type GivenSettings,
  type HostNode,
  quote,
  settingsOf,
} from "quorate";
import { answersIn, fieldsOf, listOf } from "../check/mon_status.ts";
import { type CephMonOptions, monitorOn } from "../options.ts";
import { cephMonSettings } from "./table.ts";
import { asNumber } from "./values.ts";

/**
 * `config diff` has an object for each option, with its value from each source in the order of their precedence:
 * `"KEY": { "default": 5, "file": 1, "final": 1 }`. This filter prints `SOURCE.KEY=VALUE` for the last source. It omits the options of
 * the object gateway, some of which are secrets with an unusual name.
 */
const PRINT_SETTINGS = String.raw`perl -0777 -ne '
  while (/"(\w+)": \{\n((?: *"\w+": [^{].*\n)+)/g) {
    my ($key, $sources) = ($1, $2);
    print "$1.$key=$2\n" if $key !~ /^rgw/ && $sources =~ /"(\w+)": .*\n *"final": "?(.*?)"?$/;
  }'`;

export const CONFIG_FILE = "/etc/ceph/ceph.conf";
export const DATABASE = "the config database";

/** Ceph's names for the sources of a value, and their names in messages. */
export const SOURCES: Readonly<Record<string, string>> = {
  default: "the --default flags of its unit",
  mon: DATABASE,
  file: CONFIG_FILE,
  env: "the variables of its unit",
  cmdline: "the flags or CEPH_ARGS of its unit",
  override: "the changes at run time",
};
const HOST_SOURCES = ["file", "env", "cmdline"];

/** Shell text that keeps the monitor's options as the answer `running`. */
export function askRunning(node: HostNode, options: CephMonOptions): string {
  const readDiff = `ceph_socket ${quote(monitorOn(node, options))} 'config diff'`;
  // Capture the output in a variable first, because a pipe would hide a failure of the query.
  return askSettings(
    "running",
    `ceph_diff=$(${readDiff}) && printf '%s\\n' "$ceph_diff" | ${PRINT_SETTINGS}`,
  );
}

function optionsIn(asks: Asks): readonly { name: string; value: string; level: string }[] | undefined {
  const lines = settingsOf(asks.running);
  return lines && Object.entries(lines).map(([key, value]) => {
    const [level = "", name = ""] = key.split(".");
    return { name, value: asNumber(value), level };
  });
}

/** Before Ceph 20, `auth_supported` overrides the two newer options. */
export function withLegacyAuth(given: GivenSettings): GivenSettings {
  const legacy = given["auth_supported"];
  if (!legacy?.value) return given;
  const overriding = { ...legacy, source: `${legacy.source} (as auth_supported)` };
  return { ...given, auth_cluster_required: overriding, auth_service_required: overriding };
}

/** The fields of the monmap, and those of the monitor's own entry. Before Ceph 20.2, some keys end in a colon and a space. */
function monmapFields(asks: Asks): GivenSettings {
  const { name, monmap } = fieldsOf(answersIn(asks)[0]);
  const { mons, ...fields } = fieldsOf(monmap);
  const own = listOf(mons).map(fieldsOf).find((monitor) => monitor.name === name) ?? {};
  const given = (prefix: string, all: object) =>
    Object.entries(all).map(([key, value]) => [
      prefix + key.replace(/: $/, ""),
      { value: typeof value === "string" ? value : JSON.stringify(value), source: "the monmap" },
    ]);
  return Object.fromEntries([...given("monmap.", fields), ...given("monmap.mons.", own)]);
}

/** What the running monitor was given. Undefined if it has not answered. */
export function runningIn(asks: Asks): GivenSettings | undefined {
  const options = optionsIn(asks)?.map((
    { name, value, level },
  ) => [name, { value, source: SOURCES[level] ?? level }]);
  return options && { ...withLegacyAuth(Object.fromEntries(options)), ...monmapFields(asks) };
}

/** Reads the options that come from the monitor's host, to compare them before and after a change. */
export const monitorEffective = (options: CephMonOptions): EffectiveSettingsReader => ({
  ask: (node) => askRunning(node, options),
  read(asks) {
    const ofHost = optionsIn(asks)?.filter(({ name, level }) =>
      HOST_SOURCES.includes(level) && !cephMonSettings.hasTrait(name, "unusedWithStore")
    );
    return ofHost && Object.fromEntries(ofHost.map(({ name, value }) => [name, value]));
  },
});
