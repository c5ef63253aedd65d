/**
 * Asks the monitors in `mon_host` for their quorum. A monitor that was created again may serve alone, while the real
 * cluster has the same fsid (S3).
 *
 * @module
 */
import {
  type Asks,
  type HostNode,
  type NamedMember,
  type Observation,
  outputOf,
  quote,
  type ServingQuorum,
} from "quorate";
import { fieldsOf, fsidOf, parseJson, readMap, textOf } from "../check/mon_status.ts";
import { detailsOf } from "../details.ts";
import { addressesOf, type CephMonOptions, monitorOn } from "../options.ts";
import { itemsOf } from "../settings/values.ts";
import { ipOf } from "../settings/public_network.ts";

export const namedMonitors =
  (options: CephMonOptions) => (node: HostNode, seen: Observation): readonly NamedMember[] =>
    itemsOf(detailsOf(seen.nodes[node.name]).monHosts).map((host) => {
      // Ceph resolves a host name only if it has no protocol. Without brackets, a client tries each address.
      const target = quote(ipOf(host) ? addressesOf({ ...node, address: host }, options).slice(1, -1) : host);
      // Without the override, the client could go on with a monitor of this node's ceph.conf.
      const command = `--mon_host_override=${target} quorum_status -f json`;
      return {
        host,
        setting: "mon_host",
        question: `ask quorum 0 ceph_ask ${quote(monitorOn(node, options))} ${target} 6 ${command}\n`,
        read: (asks) => quorumIn(asks, seen.clusterId ?? ""),
      };
    });

/** Only a monitor in a quorum answers `quorum_status`. The creation time in the cluster id may differ. */
function quorumIn(asks: Asks, ownId: string): ServingQuorum | undefined {
  const status = fieldsOf(parseJson(outputOf(asks.quorum)));
  const map = readMap(status.monmap, status.quorum);
  const leaderId = textOf(status.quorum_leader_name);
  if (map === undefined || leaderId === undefined || fsidOf(map.clusterId) !== fsidOf(ownId)) {
    return undefined;
  }
  return { clusterId: map.clusterId, members: map.members, leaderId };
}
