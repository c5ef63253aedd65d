/**
 * Refuses the first start of a member that has no address to listen on (listen_address.ts).
 *
 * The repair of a wiped member is not refused. A cluster that Quorate has created behind NAT has `listenAddress` already, and in any
 * other cluster that member listens on all addresses, so that it needs no operator.
 *
 * @module
 */
import {
  advise,
  canonicalIp,
  type Change,
  type HostNode,
  isAnyAddress,
  peersOf,
  type Refusal,
} from "quorate";
import { optionsOn } from "../options.ts";
import { startOf } from "../versions/rules.ts";
import { LISTEN_PEER } from "./desired_settings.ts";
import { inEffect } from "./effective.ts";
import { isWide } from "./listen_like_peers.ts";
import { type SettingsContext, settingsToJoin } from "./member_settings.ts";

export function unknownListenAddress(change: Change, cluster: SettingsContext): Refusal | undefined {
  for (const node of firstStarts(change)) {
    const evidence = whyNoAddress(node, cluster);
    if (evidence === undefined) continue;
    return {
      rule: "node",
      evidence,
      unblock: advise(
        { set: `listenAddress to the address at which the peers' connections arrive on ${node.name}` },
        {
          note:
            `that key belongs under \`nodeOptions.${node.name}\`; with 0.0.0.0, etcd listens on all addresses`,
        },
      ),
      reason: { kind: "unsupported", what: "address", node: node.name },
      preconditions: [{ kind: "configured", key: "options" }],
    };
  }
  return undefined;
}

function firstStarts(change: Change): readonly HostNode[] {
  if (change.case === "bootstrap") return change.nodes;
  if (change.case === "restore") return [change.node];
  if (change.case === "repairWiped") return [];
  const start = startOf(change);
  return start?.how === "join" ? [start.node] : [];
}

function whyNoAddress(node: HostNode, cluster: SettingsContext): string | undefined {
  const { seen, nodes, options } = cluster;
  const { addresses, settings } = seen.nodes[node.name] ?? {};
  // Other rules refuse a node that does not answer.
  if (settings === undefined) return undefined;
  const hostHas = addresses === undefined
    ? "its addresses cannot be read"
    : `it has ${addresses.all.join(", ")}`;

  const { listenAddress } = optionsOn(node.name, options);
  if (listenAddress !== undefined) {
    const isMissing = !isAnyAddress(listenAddress) &&
      addresses?.all.includes(canonicalIp(listenAddress) ?? "") === false;
    return isMissing
      ? `${node.name} does not have its listenAddress ${listenAddress}: ${hostHas}`
      : undefined;
  }
  const isWildcardUsual = [settings, ...peersOf(node, seen, nodes).map((peer) => peer.settings)]
    .some((found) => isWide(inEffect(found, LISTEN_PEER)?.value));
  if (isWildcardUsual || !isWide(settingsToJoin(node, cluster, undefined)[LISTEN_PEER])) return undefined;
  return `etcd needs an IP address to listen on, but on ${node.name} the name ${node.address} ` +
    `resolves to none of the host's network addresses: ${hostHas}`;
}
