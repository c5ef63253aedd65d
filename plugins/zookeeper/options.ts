/**
 * What a ZooKeeper service's `options:` say, and the addresses that follow from them.
 *
 * @module
 */
import type { HostNode, Member, OptionsOf } from "quorate";
import { bracketed, hostIn, plainHost } from "./address.ts";
import type { zookeeperOptions } from "./options_spec.ts";

export type ZooKeeperOptions = OptionsOf<typeof zookeeperOptions>;

/** What zoo.cfg takes as it is. */
export const PLAIN = /^[A-Za-z0-9_./:=,@%+*-]*$/;

/** The list of servers stands in each server's zoo.cfg, and nowhere else. */
export const isStatic = (options: ZooKeeperOptions): boolean => options.membership === "static";

/** Where a server's peers reach it, as the record writes it: `ADDRESS:QUORUMPORT:ELECTIONPORT`. */
export const peerAddress = (node: HostNode, options: ZooKeeperOptions): string =>
  `${bracketed(plainHost(node.address))}:${options.quorumPort}:${options.electionPort}`;

/** Where its clients reach it, as the record has it: `ADDRESS:PORT`. */
export const clientAddress = (node: HostNode, options: ZooKeeperOptions): string =>
  `${bracketed(plainHost(node.address))}:${options.clientPort}`;

/** The key of zoo.cfg that binds the client port to the address of the node, if the options ask for that. */
export const boundSettings = (node: HostNode, options: ZooKeeperOptions): Readonly<Record<string, string>> =>
  options.clientPortBound
    ? { [options.clientTls ? "secureClientPortAddress" : "clientPortAddress"]: plainHost(node.address) }
    : {};

/** Where a list says that a server serves clients. It has no place for a port that takes only TLS. */
const servesAt = (
  options: ZooKeeperOptions,
  host: string,
  port: string | number = options.clientPort,
): string =>
  options.clientTls ? "" : `;${options.clientPortBound ? bracketed(plainHost(host)) : "0.0.0.0"}:${port}`;

/** A server as a reconfiguration and a server list name it, all but its id. */
export const serverSpec = (
  node: HostNode,
  role: "participant" | "observer",
  options: ZooKeeperOptions,
): string => `${peerAddress(node, options)}:${role}${servesAt(options, node.address)}`;

/** A line of a server list for a member of the record. */
export const serverLine = (
  m: Pick<Member, "id" | "role" | "peerUrls" | "clientUrls">,
  options: ZooKeeperOptions,
): string => {
  const port = /:(\d+)$/.exec(m.clientUrls[0] ?? "")?.[1];
  const role = m.role === "voter" ? "participant" : "observer";
  return `server.${m.id}=${m.peerUrls.join("|")}:${role}${
    servesAt(options, hostIn(m.clientUrls[0] ?? m.peerUrls[0] ?? ""), port)
  }`;
};

/** Host and port of a client address, e.g. `10.0.0.1:2181` or `[fd00::1]:2181`. */
export function hostAndPort(url: string): { readonly host: string; readonly port: string } | undefined {
  const [, six, four, port] = /^(?:\[([^\]]+)\]|([^:]+)):(\d+)$/.exec(url) ?? [];
  const host = six ?? four;
  return host === undefined || port === undefined ? undefined : { host, port };
}
