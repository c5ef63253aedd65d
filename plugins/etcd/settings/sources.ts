/**
 * The sources of etcd's settings on a node. One setting can come as a flag, as an `ETCD_…` variable or from a config file:
 * - Flags are in the unit's command, in a variable that it names (`$DAEMON_ARGS`), or in a script that it starts.
 * - Variables come from environment files, else from the unit's `Environment=` lines.
 * - With a config file etcd ignores all flags and variables (config_file/).
 *
 * Without a config file, Quorate writes variables. etcd 3.4 and later exit at once where a setting comes as a flag **and** as a variable, even with
 * equal values or an empty one (`verifyEnv` in pkg/flags/flag.go; tried on 3.4.23). So a variable is never written beside its
 * flag: plans leave it out by what the last check found, and `etcd_set_keys` (sources.sh) refuses by what is on the node.
 *
 * @module
 */

/**
 * The settings that a node's etcd gets: variables of the environment file and flags, each by its name, e.g.
 * `{ ETCD_NAME: "n1", "--data-dir": "/var/lib/etcd" }`. The constants below are further keys, which say how the settings reach etcd.
 */
export type EtcdSettings = Readonly<Record<string, string>>;

/** A cache for `flagOf`, which each check calls for about a hundred names. It is limited, because nodes can send any name. */
const flags = new Map<string, string>();
const MAX_CACHED_FLAGS = 1_000;

/** Converts a variable name to its flag: `ETCD_DATA_DIR` becomes `--data-dir`. */
export function flagOf(key: string): string {
  const known = flags.get(key);
  if (known !== undefined) return known;
  const flag = `--${key.slice("ETCD_".length).toLowerCase().replaceAll("_", "-")}`;
  if (flags.size < MAX_CACHED_FLAGS) flags.set(key, flag);
  return flag;
}
/** Converts a flag to its variable name: `data-dir`, `-data-dir` and `--data-dir` become `ETCD_DATA_DIR`. */
export const keyOf = (flag: string): string =>
  `ETCD_${flag.replace(/^--?/, "").toUpperCase().replaceAll("-", "_")}`;

/** The value of this setting's flag. If the flag is given, the variable must not be set. */
export const flagged = (settings: EtcdSettings, key: string): string | undefined => settings[flagOf(key)];

/** The unit does not read the environment file that Quorate writes. */
export const UNREAD = "unread";

/** The unit reads other files after Quorate's environment file, and their values win. */
export const OVERRULED = "overruled";

/**
 * No setting gives etcd an address to listen on, so only its own host can reach it. This happens when a host is reinstalled
 * and keeps its member's data.
 */
export const UNHEARD = "unheard";

/** The start guard has no effect on this node, so only its settings can keep etcd from starting on an empty disk. */
export const UNGUARDED = "unguarded";

/** The variable that makes the next start remove all other members (force_new_cluster.ts). */
export const FORCE = "ETCD_FORCE_NEW_CLUSTER";

/**
 * Where the next start gets `force-new-cluster` from: the flag, {@linkcode FORCE}, or the path of the config
 * file.
 */
export const FORCED = "forced";

/** The line of the environment file or the config file that names another data directory than the running process uses. */
export const MOVES = "moves";

/** Another etcd runs with this data directory, which is inside the member's (nested_data.ts). */
export const NESTED = "nested";

/** A certificate revocation list that 3.6 cannot read (versions/crl.ts): `pem PATH` or `v1 PATH`. */
export const OLD_CRL = "oldCrl";

/** Addresses that the member is configured or recorded with and that its host does not have (address_change.ts), with commas between them. */
export const STALE = "staleAddresses";

/** Set together with {@linkcode STALE}: the address of the host that the node's name resolves to. */
export const RESOLVED = "resolvedAddress";

/** Prefix of a variable that the unit sets in another place than the environment file (effective.ts). */
export const IN_UNIT = "unit:";

/** Prefix of a variable in a file that the unit reads after the environment file. */
export const IN_LATER_FILE = "later:";

/** The value that etcd gets whatever the environment file says: from a flag, or from a file that the unit reads later. */
export const overriding = (settings: EtcdSettings, key: string): string | undefined =>
  flagged(settings, key) ?? settings[IN_LATER_FILE + key];

/** Prefix of a setting of etcd's config file, named as its variable (effective.ts). */
export const IN_CONFIG = "config:";

/** The absolute path of the config file, if the check has read that file. */
export const CONFIG_READ = "configRead";

/** The absolute path of the config file, if that file does not exist. */
export const CONFIG_MISSING = "configMissing";

/** Whether a boolean setting is true, as Go's `strconv.ParseBool` reads it. */
export const isOn = (value: string | undefined): boolean => /^(1|t|T|true|True|TRUE)$/.test(value ?? "");

/** The path of etcd's config file, if it has one. etcd then ignores all flags and variables. */
export const configFileOf = (settings: EtcdSettings): string | undefined =>
  settings["--config-file"] ?? settings.ETCD_CONFIG_FILE;

/** Settings that are both a flag and a variable of the environment file. etcd does not start with them, unless it has a config file. */
export const shadowed = (settings: EtcdSettings): readonly string[] =>
  configFileOf(settings) !== undefined
    ? []
    : Object.keys(settings).filter((key) => key.startsWith("ETCD_") && flagged(settings, key) !== undefined);
