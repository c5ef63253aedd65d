/**
 * Gives a joining controller the settings with which its peers would lead (docs/design/membership.md).
 *
 * @module
 */
import {
  type GivenSetting,
  type HostNode,
  type Joiner,
  mayBeSecret,
  type NodeFacts,
  type Observation,
  type Settings,
  settingsLikePeers,
  voters,
} from "quorate";
import { isBroker } from "../broker/broker.ts";
import { detailsOf } from "../details.ts";
import type { KafkaKraftOptions } from "../options.ts";
import { stricterNames, valuesOfKind } from "./broker_settings.ts";
import { CLUSTER_WIDE } from "./running.ts";
import { EQUAL_NAMES, kafkaKraftSettings as table, namesWith, valueIn } from "./table.ts";

const SUPER_USERS = "super.users";
/** A value such as `${env:TIMEOUT}`, whose config provider may be missing on another host. */
const FROM_PROVIDER = /\$\{.*\}/;

/** The facts of the other healthy voters whose settings were read. */
export const runningPeers = ({ name }: HostNode, seen: Observation): readonly NodeFacts[] =>
  voters(seen).flatMap(({ node = "", health }) => {
    const facts = seen.nodes[node];
    return health === "healthy" && node !== name && facts?.running !== undefined ? [facts] : [];
  });

/** The settings with which this node would join. */
export function joinerOn(node: HostNode, seen: Observation, options: KafkaKraftOptions): Joiner {
  const facts = seen.nodes[node.name];
  const { given = {}, generated } = detailsOf(facts);
  const peers = runningPeers(node, seen);
  const hasOwnFile = facts?.settings?.["process.roles"] !== undefined;
  const unwritable = hasOwnFile && generated !== undefined ? options.config : undefined;
  const joinsAsBroker = isBroker(facts?.settings);
  const inFile = (value: string): GivenSetting => ({ value, source: options.config });

  // A cluster-wide value overrides whatever the joiner has, but a learner may not have loaded it yet.
  const clusterWide = peers.flatMap(({ running = {} }) => Object.entries(running))
    .filter(([name, { source }]) => source === CLUSTER_WIDE && EQUAL_NAMES.includes(name));
  const keepsTopicSettings = joinsAsBroker && !peers.some(({ settings }) => isBroker(settings));
  const kept = [...clusterWide.map(([name]) => name), ...keepsTopicSettings ? namesWith("alsoOfBroker") : []];

  const forOperator = (joinsAsBroker ? [...namesWith("needsPlugin"), ...stricterNames(given, peers)] : [])
    .filter((name) => !Object.hasOwn(options.settings, name))
    .map((name) => [name, { ...inFile(valueIn(given, name)), isFixed: true }] as const);
  // The join writes the config's settings even into a generated file.
  const ofConfig = Object.entries(unwritable === undefined ? {} : options.settings)
    .map(([name, value]) => [name, inFile(value)] as const);
  return {
    node,
    configured: {
      ...valuesOfKind(joinsAsBroker, peers),
      ...Object.fromEntries(kept.map((name) => [name, valueIn(given, name)])),
      ...options.settings,
    },
    found: { ...given, ...Object.fromEntries([...forOperator, ...ofConfig, ...clusterWide]) },
    hasOwnFile,
    unwritable,
  };
}

const isKnown = (name: string, value: string): boolean =>
  !FROM_PROVIDER.test(value) && !mayBeSecret(name, value);

/** The entries of `configured` that do not come from the config, and that the joiner lacks. */
function derivedCorrections({ configured, found, unwritable }: Joiner, options: KafkaKraftOptions): Settings {
  if (unwritable !== undefined) return {};
  return Object.fromEntries(
    Object.entries(configured).filter(([name, value]) =>
      !Object.hasOwn(options.settings, name) && !found[name]?.isFixed &&
      !table.isSame(name, value, found[name]?.value)
    ),
  );
}

/** The properties that make a joiner equal to its peers. They override those of the config. */
export function propertiesLikePeers(node: HostNode, seen: Observation, options: KafkaKraftOptions): Settings {
  const joiner = joinerOn(node, seen, options);
  const wanted = {
    ...derivedCorrections(joiner, options),
    ...settingsLikePeers(table, joiner, seen),
    ...superUsersLikePeers(joiner, seen),
  };
  return Object.fromEntries(Object.entries(wanted).filter(([name, value]) => isKnown(name, value)));
}

/**
 * Adds the super users that all voters have. The joiner keeps its own, because the lists may differ by each host's principal.
 */
function superUsersLikePeers({ node, configured, found, unwritable }: Joiner, seen: Observation): Settings {
  const own = found[SUPER_USERS];
  if (SUPER_USERS in configured || unwritable !== undefined || own?.isFixed) return {};
  const usersIn = (text = ""): readonly string[] =>
    text.split(";").map((user) => user.trim()).filter(Boolean);
  const ownUsers = usersIn(own?.value);
  const [first = [], ...others] = runningPeers(node, seen).map(({ running }) =>
    usersIn(running?.[SUPER_USERS]?.value)
  );
  const missing = first.filter((user) =>
    !ownUsers.includes(user) && others.every((users) => users.includes(user))
  );
  return missing.length === 0 ? {} : { [SUPER_USERS]: [...ownUsers, ...missing].join(";") };
}

/**
 * The properties that a broker with data needs before it votes, and does not have in its file or its process. The config's other
 * settings follow after the join.
 */
export function brokerCorrections(node: HostNode, seen: Observation, options: KafkaKraftOptions): Settings {
  const facts = seen.nodes[node.name];
  const { found, unwritable } = joinerOn(node, seen, options);
  // The file may be right already, while the process still has an earlier value.
  const inFile = unwritable === undefined ? EQUAL_NAMES.filter((name) => !found[name]?.isFixed) : [];
  const wanted = {
    ...Object.fromEntries(inFile.map((name) => [name, valueIn(found, name)])),
    ...Object.fromEntries(Object.entries(options.settings).filter(([name]) => EQUAL_NAMES.includes(name))),
    ...propertiesLikePeers(node, seen, options),
  };
  const differs = (name: string, value: string): boolean =>
    [found, facts?.running ?? found].some((settings) =>
      !settings[name]?.isFixed && !table.isSame(name, value, settings[name]?.value)
    );
  return Object.fromEntries(
    Object.entries(wanted).filter(([name, value]) => isKnown(name, value) && differs(name, value)),
  );
}
