/**
 * What the other controllers state about the properties of a dedicated controller that has none.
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

export type Cluster = Pick<Context, "seen" | "nodes" | "options">;

/** The part of the node check that reads the properties which a controller could share. Only plain words and numbers leave the node. */
export const shareableCheck = ({ config }: KafkaKraftOptions): string =>
  `if [ -n "$pid" ] && [ -e ${quote(config)} ]; then\n${
    askSettings("shareable", `${propertiesOf(config)} | sed -n '/^[^=]*=[A-Za-z0-9_*,.+ -]*$/p'`)
  }fi\n`;

export const withShareable = (reading: NodeReading, { shareable }: Asks): NodeReading => ({
  ...reading,
  settings: reading.settings && { ...settingsOf(shareable), ...reading.settings },
});

const dedicatedPeers = (node: HostNode, { seen, nodes }: Cluster) =>
  peersOf(node, seen, nodes).filter(({ settings }) => !isBroker(settings));

/**
 * A new controller listens on its node's address, or in the network of its peers. One that returns also gets their wildcard, and
 * advertises the endpoint that the quorum has recorded.
 */
export function listenersLikePeers(n: HostNode, cluster: Cluster): Settings {
  const { listener, port } = cluster.options;
  const own = endpointOf(n, cluster.options);
  const member = memberOn(cluster.seen, n.name);
  const hosts = dedicatedPeers(n, cluster).flatMap(({ node, settings }) => {
    const entry = listenersIn(settings.listeners).find(({ name }) => name === listener);
    return entry === undefined ? [] : hostLike(entry.host ?? "", node, n, cluster.seen.nodes[n.name]) ?? [];
  });
  const host = hosts.find((one) => !isAnyAddress(one)) ?? (member?.role === "voter" ? hosts[0] : undefined);
  const recorded = member?.peerUrls.find((url) => url === endpoint(n.host, port));
  return {
    "controller.listener.names": listener,
    listeners: `${listener}://${host === undefined ? own : endpoint(host, port)}`,
    "advertised.listeners": `${listener}://${recorded ?? own}`,
  };
}

/** For a voter whose file is gone. TLS and SASL need files and passwords, which only an operator can bring. */
export function lostWithFile(node: HostNode, cluster: Cluster): Settings {
  const there = cluster.seen.nodes[node.name]?.settings;
  if (memberOn(cluster.seen, node.name)?.role !== "voter" || there?.["process.roles"] !== undefined) {
    return {};
  }
  return sharedSettings(
    dedicatedPeers(node, cluster),
    (key) =>
      new RegExp(kafkaKraftOptions.settings.keys).test(key) && !/ssl|sasl/.test(key) &&
      !Object.hasOwn(cluster.options.settings, key) && there?.[key] === undefined,
  );
}
