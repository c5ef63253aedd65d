/**
 * The plugin's part of the node check, and the queries with which a member checks other members (S4).
 *
 * @module
 */
import { type HostNode, quote, type RecordedMember } from "quorate";
import { addressesOf, type CephMonOptions, hostOf, monitorOn } from "../options.ts";
import { askMonHost } from "../settings/mon_host.ts";
import { askNames } from "../settings/new_name.ts";
import { askRunning } from "../settings/running.ts";

const ASK_STORE_SIZE = '[ -z "$pid" ] || ask size 0 du -sk --apparent-size -- "$dir/store.db/"\n';
/**
 * On a node without a latch, searches for files of any Ceph cluster. Such files forbid the creation of a new
 * cluster.
 */
const ASK_CLUSTER_TRACE = '[ -e "/var/lib/quorate/$service/latch" ] || ask trace 0 ceph_trace "$dir"\n';
/** The port of an address such as `v2:10.0.0.11:3300/0`. */
const PORT = /:(\d+)(?:\/\d+)?$/;

/**
 * The shell text that checks the monitor on this node. Usually only the leader sends a query through the cluster.
 * With `followerReads`, a follower (Ceph calls it a peon) does too.
 */
export function monitorCheck(options: CephMonOptions, node: HostNode, followerReads = false): string {
  const id = monitorOn(node, options);
  const addresses = asSeparateAddresses(addressesOf(node, options));
  const readingStates = followerReads ? "'leader|peon'" : "leader";
  const askMonitor = `ceph_look ${quote(id)} ${quote(addresses)} ${readingStates}\n`;
  // A monitor that has not reported its status would only let the second query time out, too.
  const askOptions = `if [ -s status.out ]; then\n${askRunning(node, options)}fi\n`;
  const lines = [ASK_STORE_SIZE, askMonHost, askNames(id), askMonitor, askOptions];
  if (options.createCluster) lines.push(ASK_CLUSTER_TRACE);
  return lines.join("");
}

/** The functions that the check of a monitor in the quorum does not call. */
export const rareFunctions: readonly string[] = [
  "ceph_addresses",
  "ceph_check_other_socket",
  "ceph_copy",
  "ceph_lists",
  "ceph_look_failed_disk",
  "ceph_look_stopped",
  "ceph_map_in_copy",
  "ceph_needs_scan",
  "ceph_quorum_has_exited_member",
  "ceph_scan",
  "ceph_settings",
  "ceph_version_in_copy",
  "quorate_pids",
];

/**
 * Removes the brackets, so that a client tries each address. With brackets it tries only protocol v2, but a
 * monitor that was created with `monmaptool --add` listens only on v1.
 */
const asSeparateAddresses = (addresses: string): string => addresses.slice(1, -1);

/**
 * The shell text with which the node `from` reads which monitors are in its quorum, and connects to each of
 * these members. A member outside that quorum counts as dead whatever its port does (`readPeers`), so nothing
 * waits for its connection to time out.
 */
export function askPeers(
  options: CephMonOptions,
  members: readonly RecordedMember[],
  from: HostNode,
): string {
  const connects = members.flatMap((member) => {
    const [address = ""] = member.clientUrls;
    const host = hostOf(address);
    const port = PORT.exec(address)?.[1];
    if (host === undefined || port === undefined) return [];
    const askPort = `ask ${quote(`peer.${member.id}`)} 0 quorate_is_open ${quote(host)} ${port}`;
    return [`ceph_quorum_lacks ${quote(member.id)} <status.out || ${askPort} &`];
  });
  const askStatus = `ask status 0 ceph_socket ${quote(monitorOn(from, options))} mon_status`;
  return [askStatus, ...connects, "wait\n"].join("\n");
}
