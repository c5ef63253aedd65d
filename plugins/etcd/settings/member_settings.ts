/**
 * The name, the URLs and the other settings with which a node joins. A member that returns keeps what it had:
 *
 * 1. The settings on its node stay, if they were written for that node.
 * 2. Otherwise the member list has its name and its advertised URLs, and its peers show where it listens and what they share.
 * 3. The config's convention is the last resort. It also wins where `configureMembers` would replace a value anyway.
 *
 * @module
 */
import {
  type HostNode,
  type Member,
  memberOn,
  type Observation,
  parseVersion,
  peersOf,
  type Settings,
  sharedSettings,
} from "quorate";
import { detailsOf } from "../details.ts";
import { type EtcdOptions, hostIn, isIp, memberName, optionsOn, peerUrl, withScheme } from "../options.ts";
import { etcdOptions } from "../options_spec.ts";
import { isVersioned, namedForVersion, otherName } from "../versions/settings.ts";
import { orderedChanges } from "./config_file/drift.ts";
import { editableConfigFile } from "./config_file/edit.ts";
import { sharedByConfigFiles } from "./config_file/from_peers.ts";
import { ADVERTISE_CLIENT, LISTEN_CLIENT, LISTEN_PEER, ownSettings, sealed } from "./desired_settings.ts";
import { inFile, keepingAddresses, sameSetting } from "./drift.ts";
import { inEffect } from "./effective.ts";
import { etcdSettings, hasTrait, settingsWith } from "./table.ts";
import { tableNameOf } from "./table_names.ts";
import { likePeers, type NextStart } from "./like_peers.ts";
import { addressesOfName, boundTo, clientHosts, listenedHosts } from "./listen_address.ts";
import {
  arePeersNarrow,
  httpUrlsLikePeers,
  isLocalOnly,
  isWide,
  type JoiningNode,
  urlsIn,
  urlsLikePeers,
} from "./listen_like_peers.ts";
import {
  CONFIG_MISSING,
  configFileOf,
  type EtcdSettings,
  overriding,
  STALE,
  UNHEARD,
  UNREAD,
} from "./sources.ts";

/** The facts about the service that a step or a check uses to derive settings. */
export interface SettingsContext {
  readonly seen: Observation;
  readonly nodes: readonly HostNode[];
  readonly options: EtcdOptions;
}

const ADVERTISE_PEER = "ETCD_INITIAL_ADVERTISE_PEER_URLS";

const includesIgnoringScheme = (urls: readonly string[], url: string): boolean =>
  urls.some((listed) => withScheme(listed, "http") === withScheme(url, "http"));

/** The node's entry in the member list, unless the node has got another address since. */
function entryOf(node: HostNode, { seen, options }: SettingsContext): Member | undefined {
  const member = memberOn(seen, node.name);
  return member && includesIgnoringScheme(member.peerUrls, peerUrl(node, options)) ? member : undefined;
}

/**
 * Whether the node's settings were written for this node. A package's defaults listen on localhost, and a
 * copy of another host's files advertises that other host.
 */
export function hasOwnSettings(
  node: HostNode,
  nodeSettings: EtcdSettings,
  cluster: SettingsContext,
): boolean {
  const url = peerUrl(node, cluster.options);
  const advertised = inEffect(nodeSettings, ADVERTISE_PEER)?.value;
  const listens = urlsIn(inEffect(nodeSettings, LISTEN_PEER)?.value);
  if (listens.length === 0 || nodeSettings[STALE] !== undefined) return false;
  const isPackageDefault = isLocalOnly(listens) && !isLocalOnly([url]);
  if (isPackageDefault) return false;
  if (advertised === undefined) return entryOf(node, cluster) !== undefined;
  return includesIgnoringScheme(urlsIn(advertised), url);
}

/** Whether the config replaces the settings that the node has. While an edit of them waits, a member keeps its own. */
const followsConfig = (node: HostNode, { seen, options }: SettingsContext): boolean =>
  options.configureMembers && !(seen.settingsWait && hasVoted(node, seen));

function hasVoted({ name }: HostNode, seen: Observation): boolean {
  const { latch, aside = [] } = seen.nodes[name] ?? {};
  return typeof latch === "object" || aside.some(({ clusterId }) => clusterId === seen.clusterId);
}

/**
 * Returns the name with which the node joins. etcd treats two members with the same name as one member, so a
 * name that another member also has is not kept.
 */
export function nameToJoin(joiner: HostNode, cluster: SettingsContext): string {
  const { seen, options } = cluster;
  // In a new cluster, the names come from the config.
  if (seen.members.length === 0) return memberName(joiner.name, options);
  const own = memberOn(seen, joiner.name);
  const settings = seen.nodes[joiner.name]?.settings ?? {};
  const name = own?.name ||
    (hasOwnSettings(joiner, settings, cluster) && inEffect(settings, "ETCD_NAME")?.value) || "";
  // A member that has run without its settings has published the default name.
  if (options.memberName !== undefined && settings[UNHEARD] !== undefined) {
    return memberName(joiner.name, options);
  }
  const isTaken = seen.members.some((m) => m !== own && m.name === name) ||
    Object.keys(seen.nodes).some((node) => node !== joiner.name && memberName(node, options) === name);
  return new RegExp(etcdOptions.memberName.pattern).test(name) && !isTaken
    ? name
    : memberName(joiner.name, options);
}

/**
 * The peer URLs with which the node joins. A member may have URLs in several networks, and the URL with the
 * node's own address comes first.
 */
export function peerUrlsToJoin(node: HostNode, cluster: SettingsContext): readonly string[] {
  const url = peerUrl(node, cluster.options);
  const nodeSettings = cluster.seen.nodes[node.name]?.settings ?? {};
  const stated = entryOf(node, cluster)?.peerUrls ??
    (hasOwnSettings(node, nodeSettings, cluster)
      ? urlsIn(inEffect(nodeSettings, ADVERTISE_PEER)?.value)
      : []);
  const isKept = !followsConfig(node, cluster) || configFileOf(nodeSettings) !== undefined ||
    overriding(nodeSettings, ADVERTISE_PEER) !== undefined;
  return isKept && stated.includes(url) ? [url, ...stated.filter((other) => other !== url)] : [url];
}

/**
 * The settings of a joining node, except those for the first start. `program` is the version that will start,
 * because some variables have other names in other versions.
 */
export function settingsToJoin(
  node: HostNode,
  cluster: SettingsContext,
  program: string | undefined,
): Settings {
  const { seen, nodes, options } = cluster;
  const facts = seen.nodes[node.name];
  const nodeSettings = facts?.settings ?? {};
  const wanted = ownSettings({ ...options, env: namedForVersion(options.env, parseVersion(program)) }, node);
  const joiner: JoiningNode = { node, facts, peers: peersOf(node, seen, nodes), options };
  const entry = entryOf(node, cluster);
  const returns = entry !== undefined && entry.name !== "";
  const isOwn = hasOwnSettings(node, nodeSettings, cluster);
  const own = (key: string): string | undefined => isOwn ? inEffect(nodeSettings, key)?.value : undefined;
  const { listenAddress } = optionsOn(node.name, options);

  const advertised = (): string | undefined => {
    // A member that has started without its settings has published etcd's default, localhost.
    if (returns && !isLocalOnly(entry.clientUrls)) return entry.clientUrls.join(",");
    // Quorate's certificate for a new node names only the node's address.
    return options.tls?.issue === undefined ? urlsLikePeers(joiner, ADVERTISE_CLIENT) : undefined;
  };
  const listens = (key: string): string | undefined => {
    if (own(key) !== undefined && (returns || !isWide(own(key)) || !arePeersNarrow(joiner.peers, key))) {
      return own(key);
    }
    if (listenAddress !== undefined) return undefined;
    const like = urlsLikePeers(joiner, key);
    // For a new member, listen on the configured address even if the peers use a wildcard, because that is
    // narrower and sufficient.
    const isEnough = !returns && isWide(like) && isIp(node.address) &&
      urlsIn(own(ADVERTISE_CLIENT) ?? advertised()).every((url) => hostIn(url) === node.address);
    return isEnough ? undefined : like;
  };
  const stated = {
    [LISTEN_PEER]: listens(LISTEN_PEER),
    [LISTEN_CLIENT]: listens(LISTEN_CLIENT),
    [ADVERTISE_CLIENT]: own(ADVERTISE_CLIENT) ?? advertised(),
  };
  const urls = Object.entries(stated).map(([key, value]) => {
    const convention = wanted[key] ?? "";
    const isFixed = isOwn &&
      (configFileOf(nodeSettings) !== undefined || nodeSettings[UNREAD] !== undefined ||
        overriding(nodeSettings, key) !== undefined);
    if (value === undefined) return [key, withoutWildcard(joiner, key, convention)];
    if (!followsConfig(node, cluster) || isFixed || sameSetting(key, value, convention)) return [key, value];
    const hasAddresses = listenedHosts(value).length > 0;
    return [
      key,
      keepingAddresses(key, value, hasAddresses ? convention : withoutWildcard(joiner, key, convention)),
    ];
  });
  // A node without its config file gets the peers' settings even if it is new.
  const lacksFile = !isOwn && (returns || configFileOf(nodeSettings) !== undefined);
  const written = {
    ...lacksFile ? lostWithFile(joiner, nodeSettings, wanted, program) : {},
    ...isOwn ? {} : httpUrlsLikePeers(joiner),
    ...managedOnJoin(node, cluster, wanted, program),
    ...Object.fromEntries(urls),
  };
  return { ...written, ...likePeers(nextStartOf(node, cluster, program), written, seen, options) };
}

/** Replaces the wildcard of `ownSettings`. If no address is known, it stays, and `unknownListenAddress` refuses the start. */
function withoutWildcard({ node, facts, options }: JoiningNode, key: string, urls: string): string {
  // etcd exits if a variable differs from its flag.
  if (overriding(facts?.settings ?? {}, key) !== undefined) return urls;
  const { listenAddress } = optionsOn(node.name, options);
  // `explain` checks no node, and shows a placeholder.
  const ofName = facts?.settings === undefined
    ? [`<address of ${node.address}>`]
    : addressesOfName(facts.addresses);
  const hosts = listenAddress === undefined ? ofName : [listenAddress];
  return boundTo(urls, key === LISTEN_CLIENT ? clientHosts(hosts, facts?.addresses) : hosts);
}

/** How a node would start if it joined with this version. */
export function nextStartOf(
  node: HostNode,
  cluster: SettingsContext,
  program: string | undefined,
): NextStart {
  const facts = cluster.seen.nodes[node.name];
  const settings = facts?.settings ?? {};
  return {
    node,
    settings,
    program: program ?? facts?.installed,
    hasOwnFile: hasOwnSettings(node, settings, cluster),
    unwritable: unwritablePlace(node, settings, cluster),
  };
}

/** Where the node has its settings, if a join can change none of them. */
function unwritablePlace(
  node: HostNode,
  settings: EtcdSettings,
  cluster: SettingsContext,
): string | undefined {
  if (configFileOf(settings) !== undefined) return unwritableConfigFile(node, cluster);
  // If not even a listen address is known, a script may supply the settings, and only the process will show them.
  if (settings[UNREAD] !== undefined && settings[UNHEARD] === undefined) return cluster.options.unit;
  return keepsItsSettings(node, cluster) ? cluster.options.envFile : undefined;
}

/** Without `configureMembers`, the config is only for nodes that have no settings of a member. */
function keepsItsSettings(node: HostNode, cluster: SettingsContext): boolean {
  const facts = cluster.seen.nodes[node.name];
  const returns = (entryOf(node, cluster)?.name ?? "") !== "";
  return !cluster.options.configureMembers && (returns || detailsOf(facts).generated !== undefined) &&
    hasOwnSettings(node, facts?.settings ?? {}, cluster);
}

/** Those of the config's settings that a join writes. */
function managedOnJoin(
  node: HostNode,
  cluster: SettingsContext,
  wanted: Settings,
  program: string | undefined,
): Settings {
  if (keepsItsSettings(node, cluster)) return {};
  const { seen } = cluster;
  const facts = seen.nodes[node.name];
  const { settings = {} } = facts ?? {};
  if (!hasVoted(node, seen) || !hasOwnSettings(node, settings, cluster)) return wanted;
  // A repair must not revert an operator's edit of the config file that a running member would keep.
  if (configFileOf(settings) !== undefined) {
    return orderedChanges(cluster.options, facts, node, seen, program);
  }
  return seen.settingsWait ? {} : wanted;
}

/** The node's config file, if a join may edit or create it. */
export function writableConfigFile(node: HostNode, cluster: SettingsContext): string | undefined {
  const facts = cluster.seen.nodes[node.name];
  if (detailsOf(facts).generated?.isMarked || keepsItsSettings(node, cluster)) return undefined;
  return editableConfigFile(facts?.settings, cluster.options);
}

/** The node's config file, if it has one that a join leaves unchanged. */
export const unwritableConfigFile = (node: HostNode, cluster: SettingsContext): string | undefined =>
  writableConfigFile(node, cluster) === undefined
    ? configFileOf(cluster.seen.nodes[node.name]?.settings ?? {})
    : undefined;

const isOfOneMember = (key: string): boolean =>
  etcdSettings.rowOf(tableNameOf(key))?.kind === "own" || hasTrait(key, "listener");

/**
 * The settings that all peers share, and that the config does not have. TLS settings are not copied, and version-specific
 * settings only into a config file, where etcd ignores a key that it does not know.
 */
function lostWithFile(
  joiner: JoiningNode,
  nodeSettings: EtcdSettings,
  wanted: Settings,
  program: string | undefined,
): Settings {
  const hasConfigFile = configFileOf(nodeSettings) !== undefined;
  const isSet = (key: string): boolean =>
    key in wanted || (hasConfigFile ? inEffect(nodeSettings, key) : nodeSettings[key]) !== undefined;
  const mayCopy = (key: string): boolean =>
    new RegExp(etcdOptions.env.keys).test(key) && (hasConfigFile || !isVersioned(key)) &&
    !hasTrait(key, "notCopied") && !isSet(key) && !isSet(otherName(key) ?? key);
  const ofFiles = Object.entries(namedForVersion(sharedByConfigFiles(joiner.peers), parseVersion(program)))
    .filter(([key]) => mayCopy(key) && !isOfOneMember(key));
  const listeners = settingsWith("listener").filter((key) =>
    mayCopy(key) && joiner.peers.every(({ settings }) => inEffect(settings, key) !== undefined)
  ).map((key) => [key, urlsLikePeers(joiner, key) ?? ""]).filter(([, value]) => value !== "");
  // A peer with a config file ignores its variables.
  const usesVariables = joiner.peers.every(({ settings }) => configFileOf(settings) === undefined);
  return {
    ...usesVariables && sharedSettings(joiner.peers, mayCopy),
    ...Object.fromEntries([...ofFiles, ...listeners]),
  };
}

/** All that a node without settings needs in order to run as a member. They do not let it start on an empty disk. */
export function completeSettings(
  node: HostNode,
  cluster: SettingsContext,
  program: string | undefined,
): Settings {
  const { options } = cluster;
  return {
    ETCD_NAME: nameToJoin(node, cluster),
    ETCD_DATA_DIR: options.dataDir,
    ...options.walDir !== undefined && { ETCD_WAL_DIR: options.walDir },
    [ADVERTISE_PEER]: peerUrlsToJoin(node, cluster).join(","),
    ...settingsToJoin(node, cluster, program),
    ...sealed(options, node),
  };
}

/**
 * Returns all settings for a member that has its data but has lost its listen addresses or its config file, and nothing for any
 * other member. Without `configureMembers`, the peers must show that these settings belong in the environment
 * file.
 */
export function lostSettings(node: HostNode, cluster: SettingsContext): Settings {
  const { seen, nodes, options } = cluster;
  const facts = seen.nodes[node.name];
  const nodeSettings = facts?.settings ?? {};
  if (nodeSettings[CONFIG_MISSING] !== undefined) {
    const isRestorable = entryOf(node, cluster) !== undefined &&
      writableConfigFile(node, cluster) !== undefined;
    return isRestorable ? completeSettings(node, cluster, facts?.installed) : {};
  }
  if (
    nodeSettings[UNHEARD] === undefined || nodeSettings[UNREAD] !== undefined ||
    entryOf(node, cluster) === undefined
  ) {
    return {};
  }
  const peers = peersOf(node, seen, nodes);
  const isInFile = options.configureMembers ||
    (peers.length > 0 && peers.every(({ settings }) => inFile(settings)));
  if (!isInFile || isLocalOnly([peerUrl(node, options)])) return {};
  const all = completeSettings(node, cluster, facts?.installed);
  return Object.fromEntries(
    Object.entries(all).filter(([key]) => overriding(nodeSettings, key) === undefined),
  );
}
