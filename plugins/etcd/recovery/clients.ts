/**
 * Protects the clients of a recovered etcd cluster. Older data brings back the leases of that time, and so
 * the locks of former leaders. Patroni would then promote a stale replica. So those leases are revoked before
 * a client can connect.
 *
 * @module
 */
import {
  below,
  type ChangeOf,
  type Command,
  type Consequences,
  parseVersion,
  type RecoverySource,
  sh,
  type Tri,
} from "quorate";
import type { Context } from "../context.ts";
import { tlsFor, TRANSITION } from "../options.ts";
import { clientText } from "../tasks/client.ts";
import { v2KeysIn } from "./survey.ts";

/** The loopback address of the temporary etcd that prepares the data (clients.sh). */
const TEMPORARY_ADDRESS = "127.83.79.83:2379";

/**
 * A safety margin for the age of leases. A lease was partly used up when the data was current, and the
 * recovery itself takes time.
 */
const MARGIN_SECONDS = 60;
/**
 * If the age of the data is unknown, leases up to this length are revoked. That covers leader locks, which
 * last seconds or a few minutes. Longer leases often hold data.
 */
const LOCK_SECONDS = 300;

/** Leases of up to this many seconds count as expired in data of this age. */
const expiredSeconds = ({ ageMs, isExact }: NonNullable<RecoverySource["behind"]>): number =>
  Math.max(Math.ceil(ageMs / 1000) + MARGIN_SECONDS, isExact ? 0 : LOCK_SECONDS);

/** Sets the variables of clients.sh for a command that prepares the data of a new cluster. */
export function withTemporaryClient(
  { node, behind }: ChangeOf<"recover" | "restore">,
  { options }: Context,
  command: Command,
): Command {
  const tls = options[TRANSITION]?.hasPlainClients(node.name) ? undefined : tlsFor(options, "clients");
  const url = `${tls === undefined ? "http" : "https"}://${TEMPORARY_ADDRESS}`;
  const files = tls === undefined ? sh`` : sh` etcd_temporary_cert=${tls.cert} etcd_temporary_key=${tls.key}`;
  const ca = tls?.clientCertAuth ? sh` etcd_temporary_ca=${tls.ca}` : sh``;
  const leases = behind === undefined ? sh`` : sh` etcd_expired_seconds=${expiredSeconds(behind)}`;
  return sh`etcd_temporary_client=${clientText(options, url)}${files}${ca}${leases} && ${command}`;
}

export function etcdConsequences(source: RecoverySource): Consequences {
  const { behind } = source;
  return {
    drops: [{ what: "the keys of etcd's v2 API", present: hasV2Keys(source) }],
    revokes: behind === undefined ? [] : ["short leases with their keys"],
    clients: [
      "their watches fail as compacted. Each client must read its keys again, or needs a restart",
      ...behind === undefined ? [] : [revokedLeasesText(behind)],
    ],
  };
}

function revokedLeasesText(behind: NonNullable<RecoverySource["behind"]>): string {
  const seconds = expiredSeconds(behind);
  const doubt = behind.isExact ? "" : "The exact age of the data is unknown. ";
  return `leases of up to ${seconds} s are revoked with their keys before a client can connect, so their holders ` +
    `must lock or register again. ${doubt}Longer leases and all ` +
    "other keys may name a former leader, and any client can take a free lock. With clients such as Patroni, " +
    "first stop all except the last primary, and start them when it leads again";
}

/**
 * Whether the cluster had keys of the v2 API, which 3.6 has removed. A snapshot never contains v2 keys, so
 * only a disk or the version can show that there were none.
 */
function hasV2Keys({ surveyed, snapshot, seen, node }: RecoverySource): Tri {
  const disks = Object.values(surveyed).filter(({ log }) => log !== "none").map(v2KeysIn);
  if (disks.includes("yes")) return "yes";
  const version = parseVersion(snapshot?.version ?? seen.nodes[node.name]?.installed);
  if (version !== undefined && !below(version, [3, 6, 0])) return "no";
  return disks.length === 0 || disks.includes("unknown") ? "unknown" : "no";
}
