/**
 * The plugin's part of the node check, and the questions to members about others (S4).
 *
 * @module
 */
import { type HostNode, quote, type RecordedMember } from "quorate";
import { addressesOf, type CephMonOptions, hostOf, monitorOn } from "../options.ts";
import { askMonHost } from "../settings/mon_host.ts";
import { askNames } from "../settings/new_name.ts";

/** Only the leader reads through the cluster. With `reads`, a peon does too. */
export const monitorCheck = (options: CephMonOptions, node: HostNode, reads = false): string =>
  '[ -z "$pid" ] || ask size 0 du -sk --apparent-size -- "$dir/store.db/"\n' + askMonHost +
  askNames(monitorOn(node, options)) +
  `ceph_look ${quote(monitorOn(node, options))} ${quote(asSeparateAddresses(addressesOf(node, options)))} ${
    reads ? "'leader|peon'" : "leader"
  }\n` +
  (options.createCluster
    ? '[ -e "/var/lib/quorate/$service/latch" ] || ask trace 0 ceph_trace "$dir"\n'
    : "");

/** The functions that the check of a monitor in the quorum does not call. */
export const rareFunctions: readonly string[] = [
  "ceph_addresses",
  "ceph_check_other_socket",
  "ceph_copy",
  "ceph_lists",
  "ceph_look_stopped",
  "ceph_map_in_copy",
  "ceph_scan",
  "ceph_settings",
  "quorate_pids",
];

/**
 * Removes the brackets, so that a client tries each address. With them it tries only v2, and a monitor that was created
 * with `monmaptool --add` listens only on v1.
 */
const asSeparateAddresses = (addresses: string): string => addresses.slice(1, -1);

/** Shell text for the node of a monitor in the quorum. */
export function askPeers(
  options: CephMonOptions,
  members: readonly RecordedMember[],
  from: HostNode,
): string {
  const connects = members.flatMap((member) => {
    const [address = ""] = member.clientUrls;
    const host = hostOf(address);
    const port = /:(\d+)(?:\/\d+)?$/.exec(address)?.[1];
    if (host === undefined || port === undefined) return [];
    return [`ask ${quote(`peer.${member.id}`)} 0 quorate_is_open ${quote(host)} ${port} &`];
  });
  return [`ask status 0 ceph_socket ${quote(monitorOn(from, options))} mon_status &`, ...connects, "wait\n"]
    .join(
      "\n",
    );
}
