/**
 * The settings that the running etcd was given, by the names of the table.
 *
 * @module
 */
import { type Asked, type Asks, type GivenSettings, outputOf, parseVersion } from "quorate";
import type { EtcdOptions } from "../options.ts";
import { asApplied } from "../settings/config_file/defaults.ts";
import { configValues } from "../settings/config_file/read.ts";
import { givenSettings, type Variable } from "../settings/given.ts";
import { lacksPreVote, PRE_VOTE } from "../settings/pre_vote.ts";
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
  const file = configFileOf(settings);
  if (file !== undefined && config?.code !== 0) return undefined;
  const variables = file === undefined
    ? ofProcess(told, settings, options)
    : Object.entries(configValues(settings)).map(([key, value]): Variable => [key, { value, source: file }]);
  // The table has the default of 3.5 and later. That of 3.4 must not pass for the config's value.
  const hasOtherDefault = PRE_VOTE in options.env && lacksPreVote(program ?? "");
  const defaults: readonly Variable[] = hasOtherDefault
    ? [[PRE_VOTE, { value: "false", source: "etcd's default" }]]
    : [];
  const version = parseVersion(program);
  return givenSettings([...defaults, ...asApplied(variables, settings, version)], version);
}

function ofProcess(
  told: Asked | undefined,
  settings: EtcdSettings,
  options: EtcdOptions,
): readonly Variable[] {
  const pairs = assignmentsIn(told);
  const passed = new Map(pairs);
  // A repeated flag for the feature gates adds to the earlier ones. For any other flag, the last one counts.
  passed.set(
    FEATURE_GATES,
    pairs.filter(([key]) => key === FEATURE_GATES).map(([, value]) => value).join(","),
  );
  function sourceOf(key: string): string {
    const isFromFile = !passed.has(flagOf(key)) && settings[key] !== undefined;
    return options.manifest ?? (isFromFile ? options.envFile : options.unit);
  }
  return [...passed].filter(([key]) => key.startsWith("ETCD_")).map((
    [key, value],
  ) => [key, { value, source: sourceOf(key) }]);
}
