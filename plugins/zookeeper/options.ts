/**
 * The options of a ZooKeeper service, and the addresses that follow from them.
 *
 * @module
 */
import type { HostNode, Member, OptionsOf } from "quorate";
import { bracketed, hostIn, plainHost } from "./address.ts";
import type { zookeeperOptions } from "./options_spec.ts";

export type ZooKeeperOptions = OptionsOf<typeof zookeeperOptions>;

/** Values that need no escaping in zoo.cfg. */
export const PLAIN = /^[A-Za-z0-9_./:=,@%+*-]*$/;

/** In a static ensemble, each server reads the list of servers from its own zoo.cfg. */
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

/** The client part of a server's line. A TLS port is set in zoo.cfg instead. */
function clientPart(
  options: ZooKeeperOptions,
  host: string,
  port: string | number = options.clientPort,
): string {
  if (options.clientTls) return "";
  const address = options.clientPortBound ? bracketed(plainHost(host)) : "0.0.0.0";
  return `;${address}:${port}`;
}

/** The value of a `server.N` line for this node. */
export const serverSpec = (
  node: HostNode,
  role: "participant" | "observer",
  options: ZooKeeperOptions,
): string => `${peerAddress(node, options)}:${role}${clientPart(options, node.address)}`;

/** A line of a server list for a member of the record. */
export const serverLine = (
  member: Pick<Member, "id" | "role" | "peerUrls" | "clientUrls">,
  options: ZooKeeperOptions,
): string => {
  const port = /:(\d+)$/.exec(member.clientUrls[0] ?? "")?.[1];
  const role = member.role === "voter" ? "participant" : "observer";
  return `server.${member.id}=${member.peerUrls.join("|")}:${role}${
    clientPart(options, hostIn(member.clientUrls[0] ?? member.peerUrls[0] ?? ""), port)
  }`;
};

/** Host and port of a client address, e.g. `10.0.0.1:2181` or `[fd00::1]:2181`. */
export function hostAndPort(url: string): { readonly host: string; readonly port: string } | undefined {
  const [, ipv6, nameOrIpv4, port] = /^(?:\[([^\]]+)\]|([^:]+)):(\d+)$/.exec(url) ?? [];
  const host = ipv6 ?? nameOrIpv4;
  return host === undefined || port === undefined ? undefined : { host, port };
}
