/**
 * Derives the settings of a node that has none from those of the healthy members. That node is a new host, or a member that
 * has lost its files.
 *
 * @module
 */
import { canonicalIp, commonBits, isAnyAddress, isLoopbackAddress } from "../formats/ip_address.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import { type Member, type Observation, voters } from "../../model/facts/observation.ts";
import { isSecret, type Settings } from "../../model/settings/settings.ts";

/** Another healthy voter, whose settings were read. */
export interface Peer {
  readonly node: HostNode;
  readonly member: Member;
  readonly settings: Settings;
}

export const peersOf = (joiner: HostNode, seen: Observation, nodes: readonly HostNode[]): readonly Peer[] =>
  voters(seen).flatMap((member) => {
    const node = nodes.find(({ name }) => name === member.node && name !== joiner.name);
    const settings = seen.nodes[node?.name ?? ""]?.settings;
    return member.health === "healthy" && node && settings ? [{ node, member, settings }] : [];
  });

/**
 * Values that work on any host: a number, a duration, a switch or a list of words. A file or a Java class may be missing on
 * another host.
 */
const PORTABLE = /^(-?\d+\.\d+|[\w*,=+ -]+)$/;

/**
 * The settings on which all peers agree, and that need nothing else on a host. With only one peer, nothing shows which
 * settings are specific to that peer.
 */
export function sharedSettings(
  [first, ...others]: readonly Peer[],
  mayShare: (key: string) => boolean,
): Settings {
  if (first === undefined || others.length === 0) return {};
  return Object.fromEntries(
    Object.entries(first.settings).filter(([key, value]) =>
      mayShare(key) && PORTABLE.test(value) && !isSecret(key, value) &&
      others.every(({ settings }) => settings[key] === value)
    ),
  );
}

/** Addresses that share a shorter prefix are in unrelated networks. */
const SAME_NETWORK_BITS = 8;

/**
 * `peer` listens on the address `host`. Returns the matching address for `node`: the same wildcard or loopback address, the
 * node's own address in place of the peer's, or else the node's address that is nearest to the peer's. Undefined if the node
 * has no address in that network.
 */
export function hostLike(
  host: string,
  peer: HostNode,
  node: HostNode,
  facts: Pick<NodeFacts, "addresses"> | undefined,
): string | undefined {
  if (isAnyAddress(host) || isLoopbackAddress(host)) return host;
  const ip = canonicalIp(host);
  if ((ip ?? host) === (canonicalIp(peer.address) ?? peer.address)) return node.address;
  if (ip === undefined) return undefined;
  const { all = [], named = [] } = facts?.addresses ?? {};
  const own = [...named, ...all.filter((address) => address === canonicalIp(node.address))];
  // The sort is stable, so the node's own address wins a tie.
  return [...own, ...all].filter((address) => commonBits(address, ip) >= SAME_NETWORK_BITS)
    .sort((a, b) => commonBits(b, ip) - commonBits(a, ip))[0];
}
