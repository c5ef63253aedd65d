/**
 * Gives a joining node the values with which its peers run now, on the rows of the table that must be equal.
 *
 * @module
 */
import {
  type Drift,
  type GivenSetting,
  type GivenSettings,
  type HostNode,
  isOrdered,
  type Joiner,
  type NodeFacts,
  type Observation,
  parseVersion,
  type Settings,
  settingsLikePeers,
  type Version,
  voters,
} from "quorate";
import type { EtcdOptions } from "../options.ts";
import { namedForVersion } from "../versions/settings.ts";
import { asApplied, ONLY_IN_FILE } from "./config_file/defaults.ts";
import { pathOf } from "./config_file/keys.ts";
import { inEffect, placeOf } from "./effective.ts";
import { givenSettings, type Variable } from "./given.ts";
import { lacksPreVote, PRE_VOTE } from "./pre_vote.ts";
import { FEATURE_GATES } from "./rows/row.ts";
import { configFileOf, type EtcdSettings, keyOf, overriding, UNREAD } from "./sources.ts";
import { etcdSettings, namedRows } from "./table.ts";
import { asVariables, byTableName, gateIn, orderedBy } from "./table_names.ts";

const SKIP_SAN = "ETCD_PEER_SKIP_CLIENT_SAN_VERIFICATION";

/** A node as it would start. `settings` are those that it has now. */
export interface NextStart extends Pick<Joiner, "node" | "hasOwnFile" | "unwritable"> {
  readonly settings: EtcdSettings;
  readonly program: string | undefined;
}

const peersOf = (node: HostNode, seen: Observation): readonly NodeFacts[] =>
  voters(seen).filter((member) => member.health === "healthy" && member.node !== node.name)
    .flatMap((member) => seen.nodes[member.node ?? ""] ?? []);

/** The variables that the next start gets, from any source. */
function variablesOf(
  settings: EtcdSettings,
  options: EtcdOptions,
): readonly Variable[] {
  const keys = Object.keys(settings).map((name) =>
    name.startsWith("--") ? keyOf(name) : name.replace(/^\w+:/, "")
  );
  const hasConfigFile = configFileOf(settings) !== undefined;
  return [...new Set(keys)].flatMap((key) => {
    const own = inEffect(settings, key);
    const fixed = hasConfigFile ? undefined : overriding(settings, key);
    const value = fixed ?? own?.value;
    if (!key.startsWith("ETCD_") || value === undefined) return [];
    // A flag and a later file both belong to the unit.
    const by = fixed === undefined && own !== undefined ? own.by : "unit";
    const source = options.manifest ?? placeOf({ by }, settings, options);
    // The `--env` of a container overrides its `--env-file`.
    const isFixed = fixed !== undefined || (options.container === true && by === "unit");
    return [[key, { value, source, ...isFixed && { isFixed } }] as const];
  });
}

/** Such a value is unknown until the process runs. It is compared then, before the promotion. */
const isFilledByShell = ({ value }: GivenSetting): boolean => value.includes("$");

function foundOn(
  start: NextStart,
  version: Version | undefined,
  seen: Observation,
  options: EtcdOptions,
): GivenSettings {
  const variables = asApplied(variablesOf(start.settings, options), start.settings, version);
  const implied: Record<string, GivenSetting> = {};
  // Quorate cannot add a gate to a flag.
  const gates = new Map(variables).get(FEATURE_GATES);
  if (gates?.isFixed && !isFilledByShell(gates)) {
    for (const row of namedRows.filter(({ name }) => gateIn(name) !== undefined)) {
      if (row.kind === "equal") implied[row.name] = { ...gates, value: row.default };
    }
  }
  // Before 3.6, a config file has no key for this setting.
  const file = configFileOf(start.settings);
  if (file !== undefined && pathOf(SKIP_SAN, version) === undefined) {
    implied[SKIP_SAN] = { value: "false", source: file, isFixed: true };
  }
  const uncorrectable: Record<string, GivenSetting> = {};
  if (file === undefined || pathOf(ONLY_IN_FILE, version) === undefined) {
    uncorrectable[ONLY_IN_FILE] = {
      value: "",
      source: "a config file of etcd 3.5.14 or later",
      isFixed: true,
    };
  }
  // The table has the default of 3.5 and later, so that members without the setting agree during an upgrade.
  const peers = peersOf(start.node, seen);
  const hasExplicitPreVote = peers.some(({ running }) => running?.[PRE_VOTE] !== undefined);
  if (lacksPreVote(start.program ?? "") && hasExplicitPreVote) {
    implied[PRE_VOTE] = { value: "false", source: start.unwritable ?? options.envFile };
  }
  const given = Object.entries(givenSettings(variables, version)).map(([name, setting]) => {
    const value = isFilledByShell(setting) ? peers[0]?.running?.[name]?.value ?? "" : setting.value;
    return [name, { ...setting, value }];
  });
  return { ...implied, ...Object.fromEntries(given), ...uncorrectable };
}

/** Describes a joining node for the comparison with its peers. Quorate writes no variables for a static pod. */
export function etcdJoiner(start: NextStart, seen: Observation, options: EtcdOptions): Joiner {
  const { node, hasOwnFile, unwritable } = start;
  const version = parseVersion(start.program);
  const env = options.manifest === undefined ? namedForVersion(options.env, version) : {};
  const found = foundOn(start, version, seen, options);
  return {
    node,
    hasOwnFile,
    unwritable,
    version: start.program,
    configured: byTableName(env, version),
    found,
  };
}

/** The variables to write on top of `written`, the other settings of the join. */
export function likePeers(
  start: NextStart,
  written: Settings,
  seen: Observation,
  options: EtcdOptions,
): Settings {
  const corrections = settingsLikePeers(etcdSettings, etcdJoiner(start, seen, options), seen);
  const own = variablesOf(start.settings, options).map(([key, { value }]) => [key, value]);
  return asVariables(corrections, parseVersion(start.program), { ...Object.fromEntries(own), ...written });
}

/**
 * The drift of a member, without the settings that would make it unlike a peer which Quorate cannot change. Otherwise a member that
 * has joined with its peers' value would get the config's outdated value right afterwards. An edit of the config is still applied.
 */
export function keepingLikePeers(drift: Drift, node: HostNode, seen: Observation): Drift {
  const own = seen.nodes[node.name]?.running;
  if (own === undefined) return withTableNames(drift);
  const keepsValue = ({ node: peer, settings = {} }: NodeFacts, key: string, name: string): boolean =>
    configFileOf(settings) === undefined
      ? overriding(settings, key) !== undefined || settings[UNREAD] !== undefined
      : !isOrdered(seen, peer, name);
  const isOutdated = (key: string, name: string, value: string): boolean => {
    const isEdited = seen.configured?.[node.name]?.[name]?.state === "ordered";
    const isChanged = !etcdSettings.isSame(name, value, own[name]?.value);
    if (etcdSettings.rowOf(name)?.kind !== "equal" || isEdited || !isChanged) return false;
    return peersOf(node, seen).some((peer) =>
      peer.running !== undefined && keepsValue(peer, key, name) &&
      etcdSettings.isSame(name, peer.running[name]?.value, own[name]?.value)
    );
  };
  const settings = Object.entries(drift.settings).filter(([key, text]) =>
    !Object.entries(orderedBy({ [key]: text })).some(([name, value]) => isOutdated(key, name, value))
  );
  return withTableNames({ ...drift, settings: Object.fromEntries(settings) });
}

function withTableNames(drift: Drift): Drift {
  const tableNames = Object.keys(orderedBy(drift.settings));
  return tableNames.every((name) => name in drift.settings) ? drift : { ...drift, tableNames };
}
