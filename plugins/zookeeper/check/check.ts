/**
 * ZooKeeper's part of the node check, and the queries with which healthy members check other members (S4). It
 * starts no JVM. `srvr`, which every server allows by default, reports the server's own state. Everything
 * else is read in one short session. Opening a session is a write, so an answer proves a quorum (S2, S5), and
 * the first byte of the session id is the server's id. The connection uses bash's `/dev/tcp`, or openssl if
 * clients need TLS.
 *
 * @module
 */
import { type HostNode, quote, type RecordedMember } from "quorate";
import { hostIn } from "../address.ts";
import text from "./check.sh" with { type: "text" };
import dedicatedLeader from "./dedicated_leader.sh" with { type: "text" };
import { LEADER_SERVES, turnsClientsAway } from "./dedicated_leader.ts";
import election from "./election.sh" with { type: "text" };
import logins from "./logins.sh" with { type: "text" };
import { hostAndPort, type ZooKeeperOptions } from "../options.ts";
import { askSample } from "./package_default.ts";

/** The shell functions of the node check. Steps call some of them too. */
export const checkShell: string = `${text}\n${dedicatedLeader}\n${election}\n${logins}`;

/** Overrides the default port of `zk_own_quorum_port`. */
export const quorumPortShell = ({ quorumPort }: ZooKeeperOptions): string =>
  `zk_own_quorum_port() {\n\techo ${quorumPort}\n}\n`;

/** Shell text of ZooKeeper's part of the check on a node. */
export function zookeeperCheck(options: ZooKeeperOptions, node: HostNode): string {
  const checkArguments = [
    node.address,
    options.clientPort,
    options.config,
    options.quorumPort,
    options.electionPort,
    options.classPath,
    options.membership,
  ];
  if (options.auth !== undefined) checkArguments.push(options.auth);
  const check = `zk_look ${checkArguments.map((word) => quote(String(word))).join(" ")}\n`;
  // Secrets are masked on the node, except for keys that the config also sets, because their values must be
  // compared.
  const maskSecrets = `quorate_mask_answers ${quote(Object.keys(options.settings).join("|"))} config.out\n`;
  const setGivenName = givenName(options, node.name);
  const askGivenDisk = setGivenName === "" ? "" : `${setGivenName}ask given-disk 0 zk_disk_id "$dir"\n`;
  return check + askSample(options.config) + maskSecrets + askGivenDisk;
}

/** The functions that the check of a healthy server does not call with these options. */
export const rareFunctions = (options: ZooKeeperOptions): readonly string[] => [
  // These are needed only if the server is stopped, or does not serve.
  "zk_await_election",
  "zk_check_elsewhere",
  "zk_check_failure",
  "zk_data_without_ids",
  "zk_epochs",
  "zk_file_age",
  "zk_is_loopback_name",
  "zk_is_unwritten",
  "zk_log_edges",
  // This is needed only during an upgrade.
  "zk_age",
  ...turnsClientsAway(options.settings[LEADER_SERVES]) ? [] : ["zk_check_unserving_leader"],
  ...options.dataLogDir === undefined ? ["zk_split_id"] : [],
  ...options.clientTls ? [] : ["zk_patience", "zk_reach_tls"],
  ...options.clientPortBound ? [] : ["zk_listener"],
];

/**
 * A line of shell text that sets the ensemble name for the data in `options.unnamedData`, for one node or for
 * all. It is empty if there is no such data.
 */
export function givenName({ ensemble, unnamedData = {} }: ZooKeeperOptions, node?: string): string {
  const ids = Object.entries(unnamedData).filter(([name]) => node === undefined || name === node).map((
    [, id],
  ) => id);
  if (ensemble === undefined || ids.length === 0) return "";
  const [ensembleName] = ensemble.split(" ");
  const nameAndIds = `${ensembleName} ${ids.join(" ")} `;
  return `zk_given=${quote(nameAndIds)}\n`;
}

/** Captures the quorum port in `n1:2888:3888`. */
const QUORUM_PORT = /:(\d+):\d+$/;

/**
 * Shell text that opens a session at each of these members, from the node of another member. It also tests whether that
 * node's server follows the member, because a leader need not answer clients.
 */
export function zookeeperAskPeers(members: readonly RecordedMember[]): string {
  const asks = members.flatMap((member) => {
    const address = hostAndPort(member.clientUrls[0] ?? "");
    if (address === undefined) return [];
    const ask = (name: string, ...words: readonly string[]): string =>
      `ask ${quote(`${name}.${member.id}`)} 0 ${words.map((word) => quote(word)).join(" ")} &`;
    const direct = ask("peer", "zk_read_member", address.host, address.port);
    const [peerUrl = ""] = member.peerUrls;
    const quorumPort = QUORUM_PORT.exec(peerUrl)?.[1];
    if (quorumPort === undefined) return direct;
    return [direct, ask("followed", "zk_is_followed", hostIn(peerUrl), quorumPort, address.port)];
  });
  return asks.length === 0 ? "" : `${asks.join("\n")}\nwait\n`;
}
