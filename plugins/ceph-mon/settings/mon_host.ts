/**
 * Tests `mon_host` and `fsid`, and warns if they are outdated. OSDs and clients find the cluster by them, and Quorate never edits a ceph.conf.
 *
 * @module
 */
import { type Asks, type NewClient, type Notice, outputOf } from "quorate";
import { fsidOf, type MonitorStatus } from "../check/mon_status.ts";
import { itemsOf } from "./values.ts";
import { ipOf, ipsOf } from "./public_network.ts";

/** Captures either an IPv4 address that is not part of a host name, or an IPv6 address in brackets. */
const IP_ADDRESS = /(?:^|[[:])(\d+(?:\.\d+){3})(?![\w.-])|\[([\da-f:]+)\]/i;
/** Captures the name in `mon1.example.com` or `mon1:6789`. */
const HOST_NAME = /^([a-z\d][\w.-]*)(?::\d+)?$/i;
/** The key, the quotes and the comment in a line such as `mon_host = "10.0.0.11" # n1`. */
const AROUND_VALUE = /^[^=]*=|[#;].*|["']/g;

/**
 * Matches the daemons of Ceph's packages, such as `ceph-osd@0`. The daemons of cephadm have the fsid in their
 * names, and use their own config files.
 */
export const clientConfig = {
  units: "ceph-[mor]*@*",
  file: "/etc/ceph/ceph.conf",
  key: "mon[-_ ]host",
  // A running daemon subscribes to the monitor map (`MonClient.cc`).
  followsMembers: true,
} as const;

export const newClient = (): NewClient => ({
  file: clientConfig.file,
  setting: "mon_host",
  addresses: `ceph_client_addresses ${clientConfig.file} "$dir" "$cluster"`,
  connect: `ceph_client_connect ${clientConfig.file} "$dir" "$cluster"`,
});

/**
 * Reads `mon_host` and `fsid` from the file, because a monitor reports only the value that it started with. The timeout
 * is for a file on a shared file system, as on Proxmox.
 */
export const askMonHost =
  `[ ! -e "$dir/store.db" ] || ask mon-host 2 grep -E '^[[:space:]]*(mon[-_ ]host|fsid)[[:space:]]*=' /etc/ceph/ceph.conf\n`;

/** The address in `10.0.0.11`, `[v2:10.0.0.11:3300/0`, `v1:[fd00::11]:6789]` and the like. Undefined for a host name. */
function addressIn(item: string): string | undefined {
  const [, v4, v6] = IP_ADDRESS.exec(item) ?? [];
  return ipOf(v4 ?? v6 ?? item);
}

/** The items of one setting in the answer `mon-host`. */
const itemsIn = (asks: Asks, key: "mon" | "fsid"): readonly string[] =>
  (outputOf(asks["mon-host"]) ?? "").split("\n")
    .filter((line) => line.trimStart().startsWith(key))
    .flatMap((line) => itemsOf(line.replace(AROUND_VALUE, "")));

/** The addresses in `mon_host`. */
export const monHostIn = (asks: Asks): readonly string[] =>
  itemsIn(asks, "mon").flatMap((item) => addressIn(item) ?? []);

/** The addresses and the host names in `mon_host`. */
export const hostsInMonHost = (asks: Asks): readonly string[] => [
  ...new Set(itemsIn(asks, "mon").flatMap((item) => addressIn(item) ?? HOST_NAME.exec(item)?.[1] ?? [])),
];

/** Warns if ceph.conf has another fsid than the monitor's store, as after a new deployment over old stores. */
export function fsidNotices(asks: Asks, storedClusterId: string | undefined): readonly Notice[] {
  const configured = itemsIn(asks, "fsid").at(-1)?.toLowerCase();
  if (configured === undefined || storedClusterId === undefined) return [];
  const stored = fsidOf(storedClusterId);
  return configured === stored ? [] : [{
    code: "identity",
    certainty: "proven",
    text:
      `/etc/ceph/ceph.conf has the fsid ${configured}, but the monitor's store belongs to the cluster ${stored}. ` +
      "If that is the cluster you want, correct the file. Otherwise the store is left from an earlier cluster, " +
      "and `ceph-mon --mkfs` has kept it",
  }];
}

/** Warns if `mon_host` is outdated. Only a monitor in the quorum has the current map to compare it with. */
export function monHostNotices(asks: Asks, status: MonitorStatus | undefined): readonly Notice[] {
  if (status?.state !== "leader" && status?.state !== "peon") return [];
  const current = new Set(ipsOf(status.members.flatMap((m) => m.clientUrls)));
  const stale = [...new Set(monHostIn(asks))].filter((address) => !current.has(address));
  return stale.length === 0 ? [] : [{
    code: "network",
    certainty: "proven",
    text: `mon_host in /etc/ceph/ceph.conf lists ${stale.join(", ")}, where the cluster has no monitor. ` +
      `The monitors are at ${
        [...current].join(", ")
      }: unless another cluster runs there, update mon_host here, and on the hosts of OSDs and clients`,
  }];
}
