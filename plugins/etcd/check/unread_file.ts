/**
 * Warns about settings that Quorate cannot give to etcd:
 * - The unit does not read the environment file. A unit that passes all settings of the config itself needs no such file.
 * - A running member's config file cannot be read, does not have the TLS settings of the config, or has a retention without effect.
 *
 * @module
 */
import { type Asks, type GivenSettings, type HostNode, lastErrorOf, type Notice, outputOf } from "quorate";
import type { EtcdOptions } from "../options.ts";
import { RETENTION } from "../settings/config_file/defaults.ts";
import { pathOf } from "../settings/config_file/keys.ts";
import { configValues } from "../settings/config_file/read.ts";
import { LISTEN_CLIENT, LISTEN_PEER, ownSettings } from "../settings/desired_settings.ts";
import { isDefault, sameSetting } from "../settings/drift.ts";
import { configFileOf, type EtcdSettings, flagOf } from "../settings/sources.ts";
import { otherName } from "../versions/settings.ts";
import { assignmentsIn, isUnread } from "./read_settings.ts";

export function unreadFileNotices(
  asks: Asks,
  settings: EtcdSettings,
  node: HostNode,
  options: EtcdOptions,
): readonly Notice[] {
  if (configFileOf(settings) !== undefined) return configFileNotices(asks, settings, node, options);
  if (!isUnread(outputOf(asks.unit) ?? "", options.envFile)) return [];
  if (asks.told?.code !== 0) return [];
  const keys = missingKeys(new Map(assignmentsIn(asks.told)), node, options);
  return keys.length === 0 ? [] : [{
    code: "unit",
    about: "options",
    certainty: "probable",
    text: `${options.unit} does not read ${options.envFile}, so Quorate cannot set ${keys.join(", ")}. ` +
      `A new node without a unit gets these settings, so the members would then differ. ` +
      `Add EnvironmentFile=-${options.envFile} to the unit, or pass these settings in the unit`,
  }];
}

function configFileNotices(
  { config, told }: Asks,
  settings: EtcdSettings,
  node: HostNode,
  options: EtcdOptions,
): readonly Notice[] {
  // A stopped member's own error says more, and a joining node may lack the file.
  const isRunning = outputOf(told)?.startsWith("process\n") === true;
  if (!isRunning || config === undefined) return [];
  if (config.code !== 0) {
    const error = lastErrorOf(config);
    return [{
      code: "unit",
      certainty: "probable",
      text: `the config file of the running member cannot be read, so its next start may fail: ${error}`,
    }];
  }
  const keys = missingTlsKeys(settings, node, options);
  return keys.length === 0 ? [] : [{
    code: "notInEffect",
    certainty: "proven",
    text: `options.tls is not in effect, because ${keys.join(", ")} in etcd's config file ` +
      `${
        keys.length === 1 ? "differs" : "differ"
      }, and Quorate does not change the TLS settings of a member there. ` +
      "Edit that file, and then run `quorate restart`, or correct the config",
  }];
}

/** A retention that the config has too is reported as any other key that is not in effect. */
export function retentionNotices(
  running: GivenSettings | undefined,
  { env }: EtcdOptions,
): readonly Notice[] {
  const { apparent, source } = running?.[RETENTION] ?? {};
  return apparent === undefined || RETENTION in env ? [] : [{
    code: "notInEffect",
    about: RETENTION,
    certainty: "proven",
    text: `etcd compacts nothing, because auto-compaction-retention is ${apparent} in ${source}. ` +
      "Add `auto-compaction-mode: periodic` to that file, and then run `quorate restart`",
  }];
}

/** The keys of the config file that differ from `options.tls`. */
function missingTlsKeys(settings: EtcdSettings, node: HostNode, options: EtcdOptions): readonly string[] {
  if (!options.configureMembers || options.container) return [];
  const inFile = configValues(settings);
  const given = new Map(Object.entries(inFile));
  // With a trusted CA, etcd asks for a certificate whatever the switch says.
  const isImplied = (key: string): boolean =>
    key.endsWith("_CLIENT_CERT_AUTH") && !given.has(key) &&
    given.has(key.replace("_CLIENT_CERT_AUTH", "_TRUSTED_CA_FILE"));
  // A relative path depends on the unit's working directory.
  const isRelative = (key: string): boolean =>
    key.endsWith("_FILE") && inFile[key]?.startsWith("/") === false;
  const isAboutTls = (key: string): boolean =>
    !key.endsWith("_URLS") || ownSettings(options, node)[key]?.startsWith("https:") === true;
  return missingKeys(given, node, { ...options, env: {} })
    .filter((key) => !(key in options.env) && isAboutTls(key) && !isImplied(key) && !isRelative(key))
    .flatMap((key) => pathOf(key) ?? []);
}

/** `given` has the flags and variables that etcd gets. A flag overrides the file anyway, and warnings.ts reports that. */
function missingKeys(
  given: ReadonlyMap<string, string>,
  node: HostNode,
  options: EtcdOptions,
): readonly string[] {
  // Without `configureMembers`, Quorate writes settings only on a joining node, which has no listen address
  // yet.
  if (!options.configureMembers && (given.has(LISTEN_PEER) || given.has(LISTEN_CLIENT))) return [];
  return Object.entries(ownSettings(options, node)).filter(([key, wanted]) => {
    const names = [key, otherName(key) ?? key];
    if (names.some((name) => given.has(flagOf(name)))) return false;
    const value = names.map((name) => given.get(name)).find((found) => found !== undefined);
    if (value === undefined) return !isDefault(wanted);
    // Hosts may use other addresses than the config, so URL lists are compared only by their use of TLS.
    return key.endsWith("_URLS")
      ? wanted.startsWith("https:") && !value.includes("https:")
      : !sameSetting(key, value, wanted);
  }).map(([key]) => key);
}
