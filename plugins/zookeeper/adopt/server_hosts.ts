/**
 * Finds the address and the ports of each server: in the member list, or else in its own files.
 *
 * @module
 */
import type { FoundHost, RecordedMember } from "quorate";
import { addressesIn, type FoundServer, hasOwnWildcard, ownLine } from "./server.ts";

export interface ServerHost extends Pick<FoundHost, "name" | "member"> {
  /** The server on the host, or undefined if the host was not checked or its server could not be read. */
  readonly zk: FoundServer | undefined;
  readonly peer: PeerAddress | undefined;
  readonly clientPort: number | undefined;
}

interface PeerAddress {
  readonly host: string;
  readonly quorumPort: number;
  readonly electionPort: number;
}

/** `servers` has one entry for each host. */
export function locateServers(
  hosts: readonly FoundHost[],
  servers: readonly (FoundServer | undefined)[],
): readonly ServerHost[] {
  const readable = servers.filter((zk) => zk !== undefined);
  return hosts.map(({ name, member }, index) => {
    const found = servers[index];
    const zk = found && { ...found, myid: idOfOwnLine(found, member) };
    return {
      name,
      member,
      zk,
      peer: peerAddressOf(member, zk, readable),
      clientPort: clientPortOf(member, zk),
    };
  });
}

/** The id that selects the server's line. A wrong `myid` would select another host's, and the node check reports it. */
function idOfOwnLine(zk: FoundServer, member: RecordedMember | undefined): string | undefined {
  // A wiped disk has lost its myid too.
  if (zk.myid === undefined) return zk.isStopped ? member?.id : undefined;
  return zk.session === undefined ? zk.listedId ?? zk.myid : zk.myid;
}

/** The hosts of all voters that any server lists. Each line is read alone, because several may have the same key. */
export function listedHosts(servers: readonly FoundServer[]): readonly string[] {
  const lines = servers.flatMap(({ list }) => list);
  const hosts = lines.flatMap((line) => [...addressesIn({ list: [line] }).values()]);
  return [...new Set(hosts)].filter((host) => host !== undefined);
}

function peerAddressOf(
  member: RecordedMember | undefined,
  zk: FoundServer | undefined,
  servers: readonly FoundServer[],
): PeerAddress | undefined {
  const inOwnLine = zk && ownLine(zk)?.split(";")[0]?.split("|");
  const [peer] = (member?.peerUrls ?? inOwnLine ?? []).flatMap((address) => parsePeer(address) ?? []);
  if (peer === undefined || zk === undefined || !hasOwnWildcard(zk)) return peer;
  // The server's own line has a wildcard, so only the other servers list its real address.
  const id = zk.myid ?? "";
  const [host = peer.host] = servers.flatMap((other) => addressesIn(other).get(id) ?? []);
  return { ...peer, host };
}

export function clientPortOf(
  member: RecordedMember | undefined,
  zk: FoundServer | undefined,
): number | undefined {
  const inOwnLine = zk && ownLine(zk)?.split(";")[1];
  const address = inOwnLine ?? zk?.settings.clientPort ?? zk?.settings.secureClientPort ??
    member?.clientUrls[0];
  const port = /(?:^|:)(\d+)$/.exec(address ?? "")?.[1];
  return isPort(port) ? Number(port) : undefined;
}

/** `HOST:QUORUMPORT:ELECTIONPORT[:ROLE]`. */
const PEER = /^(?:\[([0-9A-Fa-f:.]{2,45})\]|([A-Za-z0-9_.-]{1,253})):(\d{1,5}):(\d{1,5})(?::\w+)?$/;

function parsePeer(address: string): PeerAddress | undefined {
  const [, ipv6, name, quorumPort, electionPort] = PEER.exec(address.trim()) ?? [];
  const host = ipv6 ?? name ?? "";
  const isValid = /^[A-Za-z0-9_:]/.test(host) && isPort(quorumPort) && isPort(electionPort);
  return isValid ? { host, quorumPort: Number(quorumPort), electionPort: Number(electionPort) } : undefined;
}

const isPort = (text: string | undefined): boolean => Number(text) >= 1 && Number(text) <= 65535;
