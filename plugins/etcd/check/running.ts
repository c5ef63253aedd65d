/**
 * The settings that the running etcd was given, by the names of the table.
 *
 * @module
 */
import { type Asks, type GivenSettings, outputOf, parseVersion } from "quorate";
import type { EtcdOptions } from "../options.ts";
import { configValues } from "../settings/config_file/read.ts";
import { givenSettings } from "../settings/given.ts";
import { FEATURE_GATES } from "../settings/rows/row.ts";
import { configFileOf, type EtcdSettings, flagOf } from "../settings/sources.ts";
import { assignmentsIn } from "./read_settings.ts";

/** Undefined if no process runs, or if its config file could not be read. `program` is the version of the process. */
export function readRunning(
  { told, config }: Asks,
  settings: EtcdSettings | undefined,
  options: EtcdOptions,
  program: string | undefined,
): GivenSettings | undefined {
  if (settings === undefined || outputOf(told)?.split("\n")[0] !== "process") return undefined;
  const version = parseVersion(program);
  const file = configFileOf(settings);
  if (file !== undefined) {
    if (config?.code !== 0) return undefined;
    const values = Object.entries(configValues(settings));
    return givenSettings(values.map(([key, value]) => [key, { value, source: file }]), version);
  }
  const pairs = assignmentsIn(told);
  const passed = new Map(pairs);
  // A repeated flag for the feature gates adds to the earlier ones. For any other flag, the last one counts.
  const gates = pairs.filter(([key]) => key === FEATURE_GATES).map(([, value]) => value).join(",");
  const sourceOf = (key: string): string => {
    const isFromFile = !passed.has(flagOf(key)) && settings[key] !== undefined;
    return options.manifest ?? (isFromFile ? options.envFile : options.unit);
  };
  const variables = [...passed, [FEATURE_GATES, gates] as const].filter(([key]) => key.startsWith("ETCD_"));
  return givenSettings(variables.map(([key, value]) => [key, { value, source: sourceOf(key) }]), version);
}
