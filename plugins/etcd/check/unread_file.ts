/**
 * Warns if the unit does not read the environment file, and etcd therefore lacks a setting of the config. A unit that passes
 * all those settings itself needs no such file. Also warns if the config file of a running member cannot be read.
 *
 * @module
 */
import { type Asks, type HostNode, lastErrorOf, type Notice, outputOf } from "quorate";
import type { EtcdOptions } from "../options.ts";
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
  if (configFileOf(settings) !== undefined) return configFileNotices(asks);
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

/** A stopped member's own error says the same, and a joining node may lack the file. */
function configFileNotices({ config, told }: Asks): readonly Notice[] {
  const isRunning = outputOf(told)?.startsWith("process\n") === true;
  if (!isRunning || config === undefined || config.code === 0) return [];
  return [{
    code: "unit",
    certainty: "probable",
    text: `the config file of the running member cannot be read, so its next start may fail: ${
      lastErrorOf(config)
    }`,
  }];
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
