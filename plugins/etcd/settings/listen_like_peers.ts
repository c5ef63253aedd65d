/**
 * Derives the listen URLs and advertised URLs of a node without settings from the URLs of the other members.
 *
 * @module
 */
import {
  canonicalIp,
  hostLike,
  type HostNode,
  isAnyAddress,
  isLoopbackAddress,
  type NodeFacts,
  type Peer,
  type Settings,
} from "quorate";
import { clientUrl, type EtcdOptions, hostIn, isIp, peerUrl } from "../options.ts";
import { ADVERTISE_CLIENT, LISTEN_CLIENT, LISTEN_PEER } from "./desired_settings.ts";
import { inEffect } from "./effective.ts";
import { addressesOfName, atHost } from "./listen_address.ts";

/** A joining node, with the facts about it and its peers. */
export interface JoiningNode {
  readonly node: HostNode;
  readonly facts: NodeFacts | undefined;
  readonly peers: readonly Peer[];
  readonly options: EtcdOptions;
}

export const urlsIn = (value: string | undefined): readonly string[] =>
  value?.split(",").map((url) => url.trim()).filter((url) => url !== "") ?? [];
/** Whether one of these comma-separated URLs listens on all addresses. */
export const isWide = (value: string | undefined): boolean =>
  urlsIn(value).some((url) => isAnyAddress(hostIn(url) ?? "-"));
export const isLocalOnly = (urls: readonly string[]): boolean =>
  urls.every((url) => isLoopbackAddress(hostIn(url) ?? "localhost"));
const portIn = (url: string): string | undefined => /:(\d+)\/?$/.exec(url)?.[1];

/**
 * Returns a peer's value of a setting. Advertised URLs come from the member list, because the peer's files
 * may have changed since its start.
 */
const valueOf = ({ member, settings }: Peer, key: string): string | undefined =>
  key === ADVERTISE_CLIENT ? member.clientUrls.join(",") || undefined : inEffect(settings, key)?.value;

/** Whether the peers have this setting, and none of them listens on all addresses with it. */
export function arePeersNarrow(peers: readonly Peer[], key: string): boolean {
  const values = peers.flatMap((peer) => valueOf(peer, key) ?? []);
  return values.length > 0 && !values.some(isWide);
}

/** When peers are ranked by exposure, a listener on all addresses counts as this many single addresses. */
const WILDCARD_EXPOSURE = 100;

/** The URLs of the peer that exposes the least, with the addresses and ports of the node. Undefined if no peer has the setting. */
export function urlsLikePeers(joiner: JoiningNode, key: string): string | undefined {
  const exposure = (value: string): number => urlsIn(value).length + (isWide(value) ? WILDCARD_EXPOSURE : 0);
  const [model] = joiner.peers.flatMap((peer) => {
    const value = valueOf(peer, key);
    return value === undefined ? [] : [{ peer, value }];
  }).sort((a, b) => exposure(a.value) - exposure(b.value));
  if (model === undefined) return undefined;
  const { peer, value } = model;
  const { node, options } = joiner;
  // Maps each of the peer's two ports to that of the joining node.
  const ports = new Map(
    [peerUrl, clientUrl].map((url) => [portIn(url(peer.node, options)), portIn(url(node, options))]),
  );
  const urls = urlsIn(value).flatMap((url) => {
    // A Unix socket has a path in place of a host.
    if (!url.startsWith("http")) return url;
    const host = hostFor(joiner, peer, key, hostIn(url) ?? "");
    const port = portIn(url);
    if (host === undefined) return [];
    const scheme = url.slice(0, url.indexOf(":"));
    const urlHost = host.includes(":") ? `[${host}]` : host;
    return `${scheme}://${urlHost}:${ports.get(port) ?? port}`;
  });
  if (urls.length === 0) return undefined;
  return [...new Set([...urls, ...key === LISTEN_CLIENT ? atLoopbackOfName(joiner, urls) : []])].join(",");
}

/** Commands on the node use its name. If that resolves to a loopback address there, a member that serves 127.0.0.1 serves it too. */
const atLoopbackOfName = ({ facts, options }: JoiningNode, urls: readonly string[]): readonly string[] =>
  urls.filter((url) => options.configureMembers && hostIn(url) === "127.0.0.1")
    .flatMap((url) => facts?.addresses?.loopback?.map((host) => atHost(url, host)) ?? []);

/** If all peers serve HTTP on a separate port, clients expect that port on a new member too. So does the check of a learner. */
export function httpUrlsLikePeers(joiner: JoiningNode): Settings {
  const key = "ETCD_LISTEN_CLIENT_HTTP_URLS";
  const isUsual = joiner.peers.every((peer) => valueOf(peer, key) !== undefined);
  const urls = isUsual ? urlsLikePeers(joiner, key) : undefined;
  return urls === undefined ? {} : { [key]: urls };
}

/** The joining node's counterpart of `host`, which `peer` has in the setting `key`. */
function hostFor(
  { node, facts, peers }: JoiningNode,
  peer: Peer,
  key: string,
  host: string,
): string | undefined {
  const counterpart = hostLike(host, peer.node, node, facts);
  if (key === ADVERTISE_CLIENT) {
    const isShared = peers.length > 1 &&
      peers.every(({ member }) => member.clientUrls.some((url) => hostIn(url) === host));
    // All members may advertise the name of a load balancer.
    return isShared ? host : counterpart;
  }
  if (isAnyAddress(host) || isLoopbackAddress(host)) return host;
  // etcd binds to IP addresses only. Behind NAT, the address of the node is not one of the host's.
  const all = facts?.addresses?.all;
  const canBindAddress = isIp(node.address) && all?.includes(canonicalIp(node.address) ?? "") !== false;
  const own = canBindAddress ? node.address : addressesOfName(facts?.addresses)[0];
  const remoteHosts = (setting: string): readonly (string | undefined)[] => [
    ...new Set(urlsIn(valueOf(peer, setting)).filter((url) => !isLocalOnly([url])).map(hostIn)),
  ];
  const peerListeners = remoteHosts(LISTEN_PEER);
  const isOnlyPeerListener = peerListeners.length === 1 && peerListeners[0] === host;
  if (own !== undefined && isOnlyPeerListener) return own;
  const nearest = counterpart === node.address ? own ?? hostLike(host, node, node, facts) : counterpart;
  // A secondary network may be missing on this host. If the peers use only one network, fall back to the
  // node's own address.
  return nearest ?? (remoteHosts(key).length === 1 ? own : undefined);
}
