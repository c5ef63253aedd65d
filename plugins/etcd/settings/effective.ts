/**
 * The value that a setting has in effect, however it is given. With a config file only that file counts. Otherwise a flag wins
 * over a variable, and the environment file only counts if the unit reads it.
 *
 * @module
 */
import type { EtcdOptions } from "../options.ts";
import { configFileOf, type EtcdSettings, flagged, flagOf, IN_CONFIG, IN_UNIT, UNREAD } from "./sources.ts";

export interface Setting {
  readonly value: string;
  /** The name of the setting as it is written on the node: `ETCD_WAL_DIR`, `--wal-dir` or `wal-dir`. */
  readonly name: string;
  readonly by: "configFile" | "flag" | "unit" | "envFile";
}

const given = (value: string | undefined, name: string, by: Setting["by"]): Setting | undefined =>
  value ? { value, name, by } : undefined;

/** `key` is the name of the variable. Undefined if etcd uses its default. */
export function inEffect(settings: EtcdSettings, key: string): Setting | undefined {
  if (configFileOf(settings) !== undefined) {
    return given(settings[IN_CONFIG + key], flagOf(key).slice(2), "configFile");
  }
  return given(flagged(settings, key), flagOf(key), "flag") ?? given(settings[IN_UNIT + key], key, "unit") ??
    (settings[UNREAD] === undefined ? given(settings[key], key, "envFile") : undefined);
}

/** The setting by which etcd finds the members of a new cluster, in place of a list. */
export const discoveryIn = (settings: EtcdSettings): Setting | undefined =>
  ["ETCD_DISCOVERY", "ETCD_DISCOVERY_SRV", "ETCD_DISCOVERY_ENDPOINTS"]
    .map((key) => inEffect(settings, key)).find((setting) => setting !== undefined);

/** Where an operator finds the setting on its node. */
export function placeOf(
  { by }: Pick<Setting, "by">,
  settings: EtcdSettings,
  { envFile, unit }: EtcdOptions,
): string {
  if (by === "envFile") return envFile;
  if (by === "configFile") return configFileOf(settings) ?? unit;
  return `${unit} or a file that it reads`;
}
