/**
 * Derives the properties of a dedicated controller that has none from those of its peers.
 *
 * @module
 */
import {
  type Asks,
  askSettings,
  hostLike,
  type HostNode,
  isAnyAddress,
  memberOn,
  type NodeReading,
  peersOf,
  propertiesOf,
  quote,
  type Settings,
  settingsOf,
  sharedSettings,
} from "quorate";
import { isBroker, listenersIn } from "../broker/broker.ts";
import type { Context } from "../context.ts";
import { endpoint, endpointOf, type KafkaKraftOptions } from "../options.ts";
import { kafkaKraftOptions } from "../options_spec.ts";

export type PeersContext = Pick<Context, "seen" | "nodes" | "options">;

/** The part of the node check that reads the properties which a controller could share. Only plain words and numbers leave the node. */
export function shareableCheck({ config }: KafkaKraftOptions): string {
  const runsWithFile = `[ -n "$pid" ] && [ -e ${quote(config)} ]`;
  // Keeps `num.io.threads=8`, but no value with a path, a URL or quotes.
  const keepPlainValues = "sed -n '/^[^=]*=[A-Za-z0-9_*,.+ -]*$/p'";
  const question = askSettings("shareable", `${propertiesOf(config)} | ${keepPlainValues}`);
  return `if ${runsWithFile}; then\n${question}fi\n`;
}

/** Adds the answer of `shareableCheck` to the settings that the rest of the check has read. */
export const withShareable = (reading: NodeReading, { shareable }: Asks): NodeReading => ({
  ...reading,
  settings: reading.settings && { ...settingsOf(shareable), ...reading.settings },
});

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
    // TLS and SASL need files and passwords, which only an operator can provide.
    if (/ssl|sasl/.test(key)) return false;
    const isSet = Object.hasOwn(cluster.options.settings, key) || current?.[key] !== undefined;
    return !isSet && new RegExp(kafkaKraftOptions.settings.keys).test(key);
  };
  return sharedSettings(dedicatedPeers(node, cluster), mayCopy);
}
