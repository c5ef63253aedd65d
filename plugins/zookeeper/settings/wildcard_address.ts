/**
 * Servers with a wildcard address, `0.0.0.0` or `[::]`, in their own line of the list.
 *
 * A server listens on the address in its own line. Operators write a wildcard there if that address is not usable on the host
 * itself: behind NAT, or because /etc/hosts resolves the host's own name to 127.0.1.1. The other servers list the real address.
 * So Quorate reads the wildcard as that address, and keeps it when it writes the list.
 *
 * A dynamic ensemble has only one list. The leader sends its own to all servers with each change of the members, wildcard
 * included, and then nobody can connect to that server. So the wildcards are replaced by addresses before such a change.
 *
 * @module
 */
import {
  advise,
  type Asks,
  type Change,
  type HostNode,
  type Observation,
  outputOf,
  type RecordedMember,
  type Refusal,
} from "quorate";
import { bracketed, hostIn, isWildcard, plainHost } from "../address.ts";
import { hostAddresses, isLoopback } from "./address_change.ts";
import { hasTlsPort } from "./listed_tls_port.ts";
import { isStatic, type ZooKeeperOptions } from "../options.ts";
import { isTrue, readMyid, readServers, serverLines } from "../check/member_list.ts";
import { readSession } from "../check/session.ts";
import { restartsByHand } from "../restart_advice.ts";
import { detailsOf, type ZooKeeperDetails } from "../details.ts";

type Members = readonly RecordedMember[];

/** The host in `n1:2888:3888` or `[::]:2888:3888`. */
const LEADING_HOST = /^(\[[^\]]+\]|[^:]+)/;
/** Captures the client host in `server.1=n1:2888:3888;10.0.0.11:2181`. */
const CLIENT_HOST = /;(\[.*\]|[^:;]+):\d+/;
/** The address in a line such as `10.0.0.11 STREAM n1`. */
const RESOLVED_ADDRESS = /^[0-9a-f.:]+(?=\s)/gm;
/** A placeholder port, for parsing a list whose client addresses are not needed. */
const ANY_CLIENT_PORT = 1;

/** The host in the first peer address of a server. */
export const hostOf = (member: Pick<RecordedMember, "peerUrls"> | undefined): string | undefined =>
  member?.peerUrls[0] === undefined ? undefined : hostIn(member.peerUrls[0]);

export const hasWildcard = (member: Pick<RecordedMember, "peerUrls">): boolean => isWildcard(hostOf(member));

/** Returns the server with this host in place of its wildcard address. */
function atHost<M extends RecordedMember>(member: M, host: string | undefined): M {
  const withHost = (url: string): string =>
    host !== undefined && isWildcard(hostIn(url))
      ? url.replace(LEADING_HOST, () => bracketed(plainHost(host)))
      : url;
  return { ...member, peerUrls: member.peerUrls.map(withHost), clientUrls: member.clientUrls.map(withHost) };
}

/** The list in a node's files, as `zk_list_of` printed it. */
export const listedIn = (
  { list }: Asks,
  clientPort: number,
  isHost: (peerAddress: string) => boolean = () => false,
): Members | undefined => readServers(serverLines(outputOf(list) ?? ""), clientPort, isHost);

/** The id in a node's `myid`. */
export const ownId = ({ myid }: Asks): string | undefined => readMyid(outputOf(myid));

/**
 * Returns a function that replaces the wildcards in a list from this node by the addresses that the other servers use. `record` is
 * the list in `/quorate`. A wildcard stays if the other servers have it too, so that all of them report the same list.
 */
export function addressing(
  asks: Asks,
  node: HostNode | undefined,
  record?: Members,
): (list: Members | undefined) => Members | undefined {
  const addressOf = (id: string): string | undefined => {
    const hostsIn = (lists: readonly (Members | undefined)[]) =>
      lists.flatMap((list) => hostOf(list?.find((m) => m.id === id)) ?? []);
    // A snapshot from the leader brings the leader's wildcard into /zookeeper/config.
    if (id !== ownId(asks)) return hostsIn([listedIn(asks, ANY_CLIENT_PORT)])[0];
    const hosts = hostsIn([record, ...listsOfOthers(asks)]);
    return hosts.find((host) => !isWildcard(host)) ?? hosts[0] ?? node?.address;
  };
  return (list) => list?.map((m) => hasWildcard(m) ? atHost(m, addressOf(m.id)) : m);
}

/** The answers of `zk_ask_others`. */
const listsOfOthers = (asks: Asks): readonly (Members | undefined)[] =>
  Object.keys(asks).filter((name) => name.startsWith("other.")).map((name) => {
    const config = readSession(outputOf(asks[name]) ?? "")?.config;
    return typeof config === "object"
      ? readServers(config.text.split("\n"), ANY_CLIENT_PORT, () => false)
      : undefined;
  });

/** The details of a node that concern its own line in the list. */
export function ownLineDetails(asks: Asks): ZooKeeperDetails {
  const host = hostOf(listedIn(asks, ANY_CLIENT_PORT)?.find((m) => m.id === ownId(asks)));
  const line = serverLines(outputOf(asks.list) ?? "").find((entry) =>
    entry.startsWith(`server.${ownId(asks)}=`)
  );
  const bound = CLIENT_HOST.exec(line ?? "")?.[1]?.replace(/^\[|\]$/g, "");
  return {
    ...bound !== undefined && !isWildcard(bound) && { boundInList: true },
    ...hasTlsPort(line ?? "") && { tlsPortInList: true },
    wildcard: host !== undefined && isWildcard(host) ? bracketed(host) : undefined,
    unusable: whyUnusable(asks),
  };
}

function whyUnusable(asks: Asks): ZooKeeperDetails["unusable"] {
  if (asks.resolved === undefined) return asks.loopback?.code === 0 ? "loopback" : undefined;
  const found = outputOf(asks.resolved)?.match(RESOLVED_ADDRESS) ?? [];
  // Java prefers IPv4.
  const address = found.find((entry) => !entry.includes(":")) ?? found[0];
  if (address === undefined) return "unresolved";
  if (isLoopback(address)) return "loopback";
  return hostAddresses(asks)?.includes(plainHost(address)) === true ? undefined : "foreign";
}

/** The wildcard that members have in their own lines, or that the record has; undefined if there is none. */
export function wildcardIn({ members, nodes }: Observation): string | undefined {
  const recorded = hostOf(members.find(hasWildcard));
  return members.flatMap((m) => detailsOf(nodes[m.node ?? ""]).wildcard ?? [])[0] ??
    (recorded === undefined ? undefined : bracketed(recorded));
}

/** The members, each with its node's address if its own line has a wildcard. */
export const withoutWildcards = (seen: Observation, nodes: readonly HostNode[]): Members =>
  seen.members.map((member) => {
    const address = nodes.find((n) => n.name === member.node)?.address;
    if (address === undefined || detailsOf(seen.nodes[member.node ?? ""]).wildcard === undefined) {
      return atHost(member, address);
    }
    return atHost(
      { ...member, peerUrls: member.peerUrls.map((url) => url.replace(LEADING_HOST, "0.0.0.0")) },
      address,
    );
  });

/** Refuses a change that gives a server of a dynamic ensemble an address on which it cannot listen (S22). */
export function ownAddressForbids(
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
  change: Change,
  seen: Observation,
): Refusal | undefined {
  if (isStatic(options)) return undefined;
  const listensOnAll = (name: string): boolean =>
    isTrue(
      seen.nodes[name]?.settings?.quorumListenOnAllIPs ??
        (detailsOf(seen.nodes[name]).wildcard ? "" : options.settings.quorumListenOnAllIPs),
    );
  const concerned = nodes.filter((n) => getsAddress(n.name, change, seen));
  const unusableFor = (why: ZooKeeperDetails["unusable"]) =>
    concerned.filter((n) => detailsOf(seen.nodes[n.name]).unusable === why);
  const addressList = (found: readonly HostNode[]): string =>
    found.map((n) => `${n.address} on ${n.name}`).join(", ");
  const why =
    "all servers of a dynamic ensemble share one list, so each server must listen on its listed address";
  const unresolvable = [
    ...unusableFor("loopback").filter((node) =>
      detailsOf(seen.nodes[node.name]).wildcard !== undefined || !listensOnAll(node.name)
    ),
    ...unusableFor("unresolved"),
  ];
  if (unresolvable[0] !== undefined) {
    return {
      rule: "S22",
      evidence: `${why}, but these host names resolve to a loopback address or do not resolve: ${
        addressList(unresolvable)
      }`,
      unblock: advise(
        {
          set: `the IP address of each host in the config (${
            unresolvable.map((n) => `nodes.${n.name}.address`).join(", ")
          })`,
        },
        "or",
        { correct: "/etc/hosts there" },
        ".",
        { note: "no server needs a restart" },
      ),
      reason: { kind: "unsupported", what: "otherAddress", node: unresolvable[0].name },
      preconditions: [{ kind: "configured", key: `nodes.${unresolvable[0].name}.address` }],
    };
  }
  const foreign = unusableFor("foreign").filter((n) => !listensOnAll(n.name));
  // Quorate restarts no server that the quorum needs, and none at all without configureMembers.
  const isByHand = seen.state === "held" && (seen.quorum.margin < 1 || !options.configureMembers);
  const how = isByHand
    ? advise({
      write: ["quorumListenOnAllIPs=true", options.config],
      which: "needs a restart of each server",
    })
    : advise(
      { run: "quorate apply", with: "the current members" },
      ":",
      { note: "Quorate restarts the servers one at a time" },
    );
  return foreign[0] === undefined ? undefined : {
    rule: "S22",
    evidence: `${why}, but no network interface has these addresses: ${addressList(foreign)}`,
    unblock: advise(
      { set: 'quorumListenOnAllIPs: "true" under options.settings' },
      "and",
      how,
      ".",
      { note: "the members can change after those restarts" },
    ),
    ...isByHand && { effect: restartsByHand() },
    reason: { kind: "unsupported", what: "otherAddress", node: foreign[0].name },
    remedies: [{ do: "set", key: "options.settings.quorumListenOnAllIPs", value: "true" }],
  };
}

/** Whether the change writes this node's address into its server's own `server.N` line. */
function getsAddress(name: string, change: Change, seen: Observation): boolean {
  if (change.case === "bootstrap") return change.nodes.some((n) => n.name === name);
  if (change.case !== "add" && change.case !== "replace" && change.case !== "remove") return false;
  if (change.case !== "remove" && change.node.name === name) return true;
  const member = seen.members.find((m) => m.node === name);
  const leaves = change.case !== "add" && member?.id === change.member.id && member.health !== "healthy";
  return member !== undefined && !leaves && detailsOf(seen.nodes[name]).wildcard !== undefined;
}
