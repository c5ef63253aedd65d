/**
 * The plugin's part of the node check, and the questions to members about others (S4).
 *
 * @module
 */
import { type HostNode, quote, type RecordedMember } from "quorate";
import { addressesOf, type CephMonOptions, hostOf, monitorOn } from "../options.ts";
import { askMonHost } from "../settings/mon_host.ts";
import { askNames } from "../settings/new_name.ts";

/** `reads`: also where another monitor leads. */
export const monitorCheck = (options: CephMonOptions, node: HostNode, reads = false): string =>
  '[ -z "$pid" ] || ask size 0 du -sk --apparent-size -- "$dir/store.db/"\n' + askMonHost +
  askNames(monitorOn(node, options)) +
  `ceph_look ${quote(monitorOn(node, options))} ${quote(eachOf(addressesOf(node, options)))} ${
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
 * Without the brackets each address is tried. In brackets they are one monitor's, and a client tries v2 alone, where the first
 * monitor of a cluster that was made by hand does not listen: `monmaptool --add` gives it v1 alone.
 */
const eachOf = (addresses: string): string => addresses.slice(1, -1);

/** Shell text for the node of a monitor in the quorum. */
export function askPeers(
  options: CephMonOptions,
  members: readonly RecordedMember[],
  from: HostNode,
): string {
  const connects = members.flatMap((m) => {
    const [address = ""] = m.clientUrls;
    const [host, port] = [hostOf(address), /:(\d+)(?:\/\d+)?$/.exec(address)?.[1]];
    return host === undefined || port === undefined
      ? []
      : [`ask ${quote(`peer.${m.id}`)} 0 quorate_is_open ${quote(host)} ${port} &`];
  });
  return [`ask status 0 ceph_socket ${quote(monitorOn(from, options))} mon_status &`, ...connects, "wait\n"]
    .join(
      "\n",
    );
}
