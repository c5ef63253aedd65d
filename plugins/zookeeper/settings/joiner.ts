/**
 * Predicts the settings of a joining server, and finds those that make it like its peers.
 *
 * The values go into zoo.cfg before the first start, because a static server can vote from then on. zoo.cfg overrides
 * every flag, so no unit has to be edited. Only `jute.maxbuffer` and `znode.container.maxNeverUsedIntervalMs` must be
 * flags: they go into a unit that Quorate writes, and are searched in any other unit. That search runs no script. If a
 * value has a computed variable, only the started process is compared, which in a static ensemble is after its first
 * vote.
 *
 * Peers that disagree refuse a join only if no value is safe. For timeouts, `jute.maxbuffer` and `forceSync`, the
 * joiner gets the most tolerant or durable of their values. It gets `extendedTypesEnabled` if any server has it,
 * because a leader without it deletes the znodes with a TTL.
 *
 * @module
 */
import {
  type GivenSettings,
  type HostNode,
  type Joiner,
  type Observation,
  type Settings,
  settingsLikePeers,
  voters,
} from "quorate";
import type { Context } from "../context.ts";
import { detailsOf } from "../details.ts";
import { WORDS } from "../manual_advice.ts";
import { PLAIN, type ZooKeeperOptions } from "../options.ts";
import { defaultSettings, newEnsembleSettings, SAMPLE } from "./drift.ts";
import { keepingExpiring, TTL } from "./first_start.ts";
import { flagSettings, givenBy, unitSettingsOf } from "./given.ts";
import { inheritedSettings } from "./inherited.ts";
import { defaultsLikePeers, returnsWithItsFile } from "./like_peers.ts";
import { observerSettings } from "./observer.ts";
import { toJoin } from "./quorum_tls.ts";
import { zookeeperSettings } from "./table.ts";
import { DEFAULT_TICK_MS } from "./table/equal.ts";

export type JoinContext = Pick<Context, "seen" | "nodes" | "options">;

const EQUAL = zookeeperSettings.rows.flatMap((row) => row.kind === "equal" ? row.names : []);
const isFlagOnly = (name: string): boolean => name.startsWith("-D");

const filtered = (settings: Settings, keeps: (name: string) => boolean): Settings =>
  Object.fromEntries(Object.entries(settings).filter(([name]) => keeps(name)));

const valuesOf = (given: GivenSettings): Settings =>
  Object.fromEntries(Object.entries(given).map(([name, { value }]) => [name, value]));

/** Whether Quorate writes only the keys that the ensemble's safety needs into this node's zoo.cfg. */
function keepsOwnSettings(node: HostNode, { seen, options }: JoinContext): boolean {
  const { generated, listed } = detailsOf(seen.nodes[node.name]);
  const isGenerated = generated !== undefined && listed !== undefined;
  return (returnsWithItsFile(node, seen) || isGenerated) && !options.configureMembers;
}

/** The keys that a first start gets if zoo.cfg lacks them. */
export function defaultsToJoin(node: HostNode, { seen, nodes, options }: JoinContext): Settings {
  const hasFile = returnsWithItsFile(node, seen);
  const present = seen.nodes[node.name]?.settings ?? {};
  // A server that has run without one of these keys keeps ZooKeeper's built-in default.
  const staysUnset = (key: string): boolean =>
    hasFile && (key in SAMPLE || key === WORDS) && !(key in present);
  const isFounder = seen.members.length === 0;
  const defaults = {
    ...defaultSettings(options),
    ...isFounder && newEnsembleSettings(options, unitSettingsOf(seen.nodes[node.name])),
    ...defaultsLikePeers(node, seen, nodes),
  };
  return filtered(defaults, (key) => options.settings[key] === undefined && !staysUnset(key));
}

/** The settings with which this node would join. */
export function zookeeperJoiner(node: HostNode, context: JoinContext): Joiner {
  const { seen, options } = context;
  const isKept = keepsOwnSettings(node, context);
  const ofConfig = isKept ? { ...options, settings: {} } : toJoin(options, node.name, seen);
  const { listed, noConfig } = detailsOf(seen.nodes[node.name]);
  const peers = runningPeers(node, seen);
  // Quorate cannot write a value with blanks or other special characters into zoo.cfg.
  const isFixed = (name: string): boolean =>
    EQUAL.includes(name) &&
    (isFlagOnly(name) ? hasUnit(node, seen) : peers.some((peer) => !PLAIN.test(peer[name] ?? "")));
  // A variable in a unit is no evidence for a refusal. The process is compared before its promotion.
  const flags = Object.entries(flagsToStart(node, context)).map(([name, value]) => {
    const isUndecided = value.includes("$") && (isKept || isFixed(name));
    return [name, isUndecided ? peers[0]?.[name] ?? "" : value];
  });
  const lacking = Object.fromEntries(EQUAL.filter(isFixed).map((name) => [name, ""]));
  const found = Object.entries({
    ...givenBy(options.config, filtered(lacking, (name) => !isFlagOnly(name))),
    ...givenBy(options.unit, { ...filtered(lacking, isFlagOnly), ...Object.fromEntries(flags) }),
    ...givenBy(options.config, defaultsToJoin(node, { ...context, options: ofConfig })),
    ...givenBy(options.config, seen.nodes[node.name]?.settings ?? {}),
  }).map(([name, given]) => [name, isFixed(name) ? { ...given, isFixed: true } : given]);
  const joiner: Joiner = {
    node,
    configured: keepingExpiring(ofConfig, seen).settings,
    found: Object.fromEntries(found),
    hasOwnFile: !noConfig && listed !== undefined,
    unwritable: isKept ? options.config : undefined,
  };
  const kept = returnsWithItsFile(node, seen) ? toleratedValues(joiner) : {};
  return { ...joiner, configured: { ...chosenAmong(peers, joiner), ...kept, ...joiner.configured } };
}

const runningPeers = ({ name }: HostNode, seen: Observation): readonly Settings[] =>
  voters(seen).flatMap(({ node = "", health }) => {
    const running = seen.nodes[node]?.running;
    return node !== name && health === "healthy" && running !== undefined ? [valuesOf(running)] : [];
  });

/** Quorate writes a missing unit, and never changes an existing one. */
const hasUnit = ({ name }: HostNode, seen: Observation): boolean =>
  seen.nodes[name]?.unit.load !== "not-found";

/** The settings that the next start gets from Java. */
function flagsToStart(node: HostNode, { seen, options }: JoinContext): Settings {
  if (!hasUnit(node, seen)) return flagSettings(options.jvm.split(" "));
  const facts = seen.nodes[node.name];
  const running = Object.entries(facts?.running ?? {}).filter(([, { source }]) => source === options.unit);
  return { ...unitSettingsOf(facts), ...valuesOf(Object.fromEntries(running)) };
}

/** The settings that may differ, with their defaults. */
const TOLERATED = zookeeperSettings.rows.flatMap((row) =>
  row.kind === "equal" && row.traits?.includes("highest")
    ? row.names.map((name) => ({ name, byDefault: row.default }))
    : []
);

/** A repaired member keeps the values with which it has voted, such as a timeout that an operator has raised. */
const toleratedValues = ({ found }: Joiner): Settings =>
  Object.fromEntries(
    TOLERATED.filter(({ name }) => !isFlagOnly(name))
      .map(({ name, byDefault }) => [name, found[name]?.value ?? byDefault]),
  );

/** What the default `-1` of these limits stands for. */
const DEFAULT_TICKS: Readonly<Record<string, number>> = { minSessionTimeout: 2, maxSessionTimeout: 20 };

/**
 * Decides the settings on which the peers disagree, where the highest value is safe. A server that has its own
 * settings keeps a value that one of its peers has too.
 */
function chosenAmong(peers: readonly Settings[], { found, hasOwnFile }: Joiner): Settings {
  return Object.fromEntries(TOLERATED.flatMap(({ name, byDefault }) => {
    const inEffect = (peer: Settings): string => {
      const [value, ticks] = [peer[name] || byDefault, DEFAULT_TICKS[name]];
      return ticks !== undefined && value === "-1"
        ? String(ticks * Number(peer.tickTime || DEFAULT_TICK_MS))
        : value;
    };
    const values = peers.toSorted((one, other) => ascending(inEffect(one), inEffect(other)))
      .map((peer) => peer[name] || byDefault);
    if (values.every((value) => zookeeperSettings.isSame(name, value, values[0]))) return [];
    const own = hasOwnFile || found[name]?.isFixed
      ? values.find((value) => zookeeperSettings.isSame(name, value, found[name]?.value))
      : undefined;
    return [[name, own ?? values.at(-1) ?? ""]];
  }));
}

/** Numbers by their value, and `no` before `yes`. */
const ascending = (one: string, other: string): number =>
  Number(one) - Number(other) || one.localeCompare(other);

/** The options with which this node joins: the config's, with the settings and the flags that make it like its peers. */
export function optionsToJoin(node: HostNode, context: JoinContext): ZooKeeperOptions {
  const { seen, options } = context;
  const joiner = zookeeperJoiner(node, context);
  const differs = (name: string): boolean =>
    !zookeeperSettings.isSame(name, joiner.configured[name], joiner.found[name]?.value);
  // The search in a unit can be wrong, and that would cost znodes. So the key for TTLs is written even if it was found there.
  const isNeeded = (name: string): boolean =>
    joiner.unwritable === undefined
      ? name in options.settings || name === TTL || differs(name)
      : (name === TTL || isFlagOnly(name)) && differs(name);
  const wanted = {
    ...keysOfPeers(joiner, context),
    ...filtered(joiner.configured, isNeeded),
    ...settingsLikePeers(zookeeperSettings, joiner, seen),
  };
  const keys = filtered(wanted, (name) => !isFlagOnly(name));
  return {
    ...options,
    settings: { ...keys, ...observerSettings(node, seen, options, { ...valuesOf(joiner.found), ...keys }) },
    jvm: withFlags(options.jvm, filtered(wanted, isFlagOnly)),
  };
}

/**
 * The keys that a joiner gets although no difference was found. The search in a unit can find a flag that Java never gets, and a
 * static server may vote before its process is compared. So for a new server, only zoo.cfg counts.
 */
function keysOfPeers(
  { node, found, configured, unwritable }: Joiner,
  { seen, options }: JoinContext,
): Settings {
  if (unwritable !== undefined) return {};
  const peers = runningPeers(node, seen);
  const isDoubted = (name: string): boolean =>
    hasUnit(node, seen) && !returnsWithItsFile(node, seen) && found[name]?.source === options.unit;
  const certain = { ...filtered(valuesOf(found), (name) => !isDoubted(name)), ...configured };
  const equal = filtered(
    peers[0] ?? {},
    (name) =>
      EQUAL.includes(name) && isDoubted(name) && !found[name]?.isFixed && !(name in configured) &&
      peers.every((peer) => zookeeperSettings.isSame(name, peer[name], found[name]?.value)),
  );
  return { ...equal, ...inheritedSettings(peers, certain) };
}

/** Replaces these flags in `jvm`. An empty value only removes its flag. */
function withFlags(jvm: string, flags: Settings): string {
  const kept = jvm.split(" ").filter((flag) => !Object.hasOwn(flags, flag.replace(/=.*/, "")));
  // These settings are numbers, and Java ignores any other value.
  const added = Object.entries(flags).filter(([, value]) => /^[\w+#-]+$/.test(value));
  return [...kept, ...added.map((pair) => pair.join("="))].join(" ").trim();
}
