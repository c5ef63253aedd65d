/**
 * Derives the properties of a dedicated controller that has none from those of its peers.
 *
 * @module
 */
import {
  type Asks,
  hostLike,
  type HostNode,
  isAnyAddress,
  memberOn,
  type NodeReading,
  peersOf,
  type Settings,
  sharedSettings,
} from "quorate";
import { isBroker, listenersIn } from "../broker/broker.ts";
import type { Context } from "../context.ts";
import { endpoint, endpointOf } from "../options.ts";
import { kafkaKraftOptions } from "../options_spec.ts";
import { inFile } from "./running.ts";
import { kafkaKraftSettings as table } from "./table.ts";

export type PeersContext = Pick<Context, "seen" | "nodes" | "options">;

/** A value such as `8`, but no path, URL or quoted text. */
const PLAIN_VALUE = /^[\w*,.+ -]*$/;

/** Adds the properties that a running controller could share to those that the rest of the check has read. */
export function withShareable(reading: NodeReading, asks: Asks): NodeReading {
  if (reading.settings === undefined || asks.arguments === undefined) return reading;
  const shareable = Object.entries(inFile(asks)).filter(([, value]) => PLAIN_VALUE.test(value));
  return { ...reading, settings: { ...Object.fromEntries(shareable), ...reading.settings } };
}

const dedicatedPeers = (node: HostNode, { seen, nodes }: PeersContext) =>
  peersOf(node, seen, nodes).filter(({ settings }) => !isBroker(settings));

/**
 * The listeners for a controller without properties. A new controller listens on its node's address, or in
 * the network of its peers. A returning controller also copies the peers' wildcard, and advertises the
 * endpoint that the quorum has recorded.
 */
export function listenersLikePeers(node: HostNode, cluster: PeersContext): Settings {
  const { seen, options } = cluster;
  const { listener, port } = options;
  const member = memberOn(seen, node.name);
  const candidates = dedicatedPeers(node, cluster).flatMap((peer) => {
    const entry = listenersIn(peer.settings.listeners).find(({ name }) => name === listener);
    if (entry === undefined) return [];
    return hostLike(entry.host ?? "", peer.node, node, seen.nodes[node.name]) ?? [];
  });
  const specific = candidates.find((host) => !isAnyAddress(host));
  const wildcard = member?.role === "voter" ? candidates[0] : undefined;
  const recorded = member?.peerUrls.find((url) => url === endpoint(node.host, port));
  return {
    "controller.listener.names": listener,
    listeners: `${listener}://${endpoint(specific ?? wildcard ?? node.address, port)}`,
    "advertised.listeners": `${listener}://${recorded ?? endpointOf(node, options)}`,
  };
}

/** The settings that the peers share, for a voter whose file is gone. */
export function lostWithFile(node: HostNode, cluster: PeersContext): Settings {
  const current = cluster.seen.nodes[node.name]?.settings;
  const isVoter = memberOn(cluster.seen, node.name)?.role === "voter";
  if (!isVoter || current?.["process.roles"] !== undefined) return {};
  const mayCopy = (key: string): boolean => {
    // The settings that must be equal come from the running processes, and not from the files.
    if (table.hasTrait(key, "credential") || table.rowOf(key)?.kind === "equal") return false;
    const isSet = Object.hasOwn(cluster.options.settings, key) || current?.[key] !== undefined;
    return !isSet && new RegExp(kafkaKraftOptions.settings.keys).test(key);
  };
  return sharedSettings(dedicatedPeers(node, cluster), mayCopy);
}
