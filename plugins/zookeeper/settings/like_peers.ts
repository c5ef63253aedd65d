/**
 * Derives settings for a joining server from its peers: where it listens, and what it has lost with its zoo.cfg.
 *
 * @module
 */
import {
  hostLike,
  type HostNode,
  memberOn,
  type Observation,
  peersOf,
  type Settings,
  sharedSettings,
  voters,
} from "quorate";
import { isWildcard } from "../address.ts";
import { detailsOf } from "../details.ts";
import { PLAIN, type ZooKeeperOptions } from "../options.ts";
import { zookeeperOptions } from "../options_spec.ts";
import { namesWith } from "./table.ts";

/** Keys such as `sslQuorum`, `secureClientPort` and `portUnification`. */
const TLS_KEY = /ssl|secure|unification/i;

/** A new server deletes old logs if all its peers do. */
const PURGE = ["autopurge.purgeInterval", "autopurge.snapRetainCount"];

/** The options, with `clientPortBound` if every healthy server has a bound client port. */
export function boundAsFound(options: ZooKeeperOptions, seen: Observation): ZooKeeperOptions {
  const bound = voters(seen).filter((m) => m.health === "healthy").map((member) => {
    const facts = seen.nodes[member.node ?? ""];
    const address = facts?.settings?.clientPortAddress;
    return detailsOf(facts).boundInList ?? (address !== undefined && !isWildcard(address));
  });
  const areAllBound = bound.length > 0 && !bound.includes(false);
  return areAllBound && !options.clientTls ? { ...options, clientPortBound: true } : options;
}

/** Whether the node is a voter that still has its own zoo.cfg. The default file of a package lists no servers. */
export function returnsWithItsFile(node: HostNode, seen: Observation): boolean {
  const { noConfig, listed } = detailsOf(seen.nodes[node.name]);
  return memberOn(seen, node.name)?.role === "voter" && !noConfig && listed !== undefined;
}

/** Defaults for the keys that the node's zoo.cfg lacks. TLS needs files and passwords, so its keys are never copied. */
export function defaultsLikePeers(
  joining: HostNode,
  seen: Observation,
  nodes: readonly HostNode[],
): Settings {
  if (returnsWithItsFile(joining, seen)) return {};
  const peers = peersOf(joining, seen, nodes);
  const [first] = peers;
  if (first === undefined) return {};
  const mayCopy = (key: string): boolean =>
    new RegExp(zookeeperOptions.settings.keys).test(key) && !TLS_KEY.test(key);
  const shared = memberOn(seen, joining.name)?.role === "voter" ? sharedSettings(peers, mayCopy) : {};
  const isSetOnAll = (key: string): boolean => peers.every(({ settings }) => settings[key] !== undefined);
  const isEqualOnAll = (key: string): boolean =>
    peers.every(({ settings }) => settings[key] === first.settings[key]);
  const copied = [...namesWith("listener"), ...PURGE].filter(isEqualOnAll).map((key) =>
    [key, first.settings[key] ?? ""] as const
  );
  const addresses = namesWith("address").filter(isSetOnAll).map((key) => {
    const { node, settings } = peers.find((peer) => !isWildcard(peer.settings[key])) ?? first;
    return [
      key,
      hostLike(settings[key] ?? "", node, joining, seen.nodes[joining.name]) ?? "127.0.0.1",
    ] as const;
  });
  const all = [...Object.entries(shared), ...copied, ...addresses];
  return Object.fromEntries(all.filter(([, value]) => value !== "" && PLAIN.test(value)));
}
