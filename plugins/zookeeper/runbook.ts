/**
 * Late values as shell commands, for a runbook that an operator follows by hand.
 *
 * @module
 */
import { type HostNode, type Late, type Observation, quote } from "quorate";
import { javaHost } from "./address.ts";
import { hostAndPort, isStatic, peerAddress, serverSpec, type ZooKeeperOptions } from "./options.ts";
import { formerLeader } from "./static/server_list.ts";
import { derive } from "./late_values.ts";

/** Filters for lines such as `server.3=…` and `version=100000000`. */
const ONLY_IDS = `sed -n 's/^server\\.\\([0-9]*\\)=.*/\\1/p'`;
const ONLY_VERSION = "sed -n 's/^version=//p'";
const ONLY_MEMBERS = "grep -E '^(server|group|weight)'";
const JOIN_LINES = "tr '\\n' ' '";
/** Finds the content of `/quorate`, such as `5f3c09a1 3`, in the bytes of a session. No other text there looks like it. */
const ONLY_NAME_AND_HIGHEST = "tr -c '[:alnum:] ' '\\n' | grep -xE -m 1 '[0-9A-Za-z]+ [0-9]+'";

/** A late value as a shell expression, which opens a session at a healthy server. late_values.ts explains the keys. */
export function lateShell(
  late: Late,
  seen: Observation,
  nodes: readonly HostNode[],
  options: ZooKeeperOptions,
): string | undefined {
  const server = serverToAsk(late, seen, nodes, options);
  if (server === undefined) return undefined;
  if (late.late === "derived") {
    const valueShell = isStatic(options) ? staticValueShell : dynamicValueShell;
    return valueShell(late.key, seen, nodes, options, server);
  }
  if ("member" in late.of) return `echo ${quote(late.of.member)}`;
  const { node: name } = late.of;
  const node = nodes.find((n) => n.name === name);
  if (node === undefined) return undefined;
  const lines = isStatic(options) ? listed(seen, server) : `zk_session ${server} | zk_lines`;
  const idAtAddress = `s/^server\\.\\([0-9]*\\)=${recordedAddress(node, options)}:.*/\\1/p`;
  return `${lines} | sed -n ${quote(idAtAddress)}`;
}

/** The shell words `HOST PORT` of a healthy voter, or of the leader if the value is the leader's list. */
function serverToAsk(
  late: Late,
  seen: Observation,
  nodes: readonly HostNode[],
  options: ZooKeeperOptions,
): string | undefined {
  const needsLeader = late.late === "derived" && late.key.startsWith("led:");
  const serving = seen.members.find((member) =>
    member.role === "voter" && member.health === "healthy" && (member.leader || !needsLeader)
  );
  const removedLeader = needsLeader ? formerLeader(seen) : undefined;
  const name = removedLeader ?? serving?.node;
  const host = nodes.find((node) => node.name === name);
  if (host !== undefined) return `${quote(host.address)} ${options.clientPort}`;
  const address = hostAndPort(serving?.clientUrls[0] ?? "");
  return address && `${quote(address.host)} ${address.port}`;
}

/** A late value of a dynamic ensemble, from a session at `server`, which is `HOST PORT`. */
function dynamicValueShell(
  key: string,
  seen: Observation,
  nodes: readonly HostNode[],
  options: ZooKeeperOptions,
  server: string,
): string | undefined {
  const lines = `zk_session ${server} | zk_lines`;
  const nameAndHighest = `zk_session ${server} | ${ONLY_NAME_AND_HIGHEST}`;
  switch (key) {
    case "version":
      return `${lines} | ${ONLY_VERSION}`;
    case "ensemble":
      return `${lines} | ${ONLY_MEMBERS} | ${JOIN_LINES}`;
    case "addressed":
      // No server reports this list, so the runbook gets the current value as a literal.
      return `echo ${quote(derive(key, seen, options, nodes) ?? "")}`;
    case "clusterId":
      return `${nameAndHighest} | cut -d ' ' -f 1`;
    case "nextId": {
      // An operator may have assigned an id that /quorate does not record.
      const usedIds = `{ ${nameAndHighest} | cut -d ' ' -f 2; ${lines} | ${ONLY_IDS}; }`;
      const highestId = `${usedIds} | sort -n | tail -n 1`;
      return `echo $(( $(${highestId}) + 1 ))`;
    }
    default:
      return undefined;
  }
}

/** The address as the record spells it; in a static ensemble, as Quorate wrote it. */
const recordedAddress = (node: HostNode, options: ZooKeeperOptions): string =>
  isStatic(options)
    ? peerAddress(node, options)
    : peerAddress(node, options).replace(/^\[(.*)\]/, (_, ipv6) => `\\[${javaHost(ipv6)}\\]`);

/** Prints the content of `/quorate`, one word on each line: the ensemble's name, the highest id, and the servers. */
const listed = (seen: Observation, server: string): string =>
  `zk_listed ${quote(seen.clusterId ?? "")} ${server}`;

/** A late value of a static ensemble, from `/quorate` at `server`, which is `HOST PORT`. */
function staticValueShell(
  key: string,
  seen: Observation,
  nodes: readonly HostNode[],
  options: ZooKeeperOptions,
  server: string,
): string | undefined {
  const [verb = "", subject, reusedId] = key.split(":");
  const words = listed(seen, server);
  const node = nodes.find((n) => n.name === subject);
  const address = node === undefined ? "" : peerAddress(node, options);
  const promote = `sed ${quote(`s/=${address}:observer/=${address}:participant/`)}`;
  const servers = `${words} | sed 1,2d`;
  switch (verb) {
    case "version":
      return `zk_version ${server}`;
    case "clusterId":
      return `${words} | sed -n 1p`;
    case "servers":
      return `${servers} | ${promote} | ${JOIN_LINES}`;
    case "led":
      return `${words} | zk_leaders_list ${server} ${quote(address)}`;
    case "joining":
      return `${servers} | ${JOIN_LINES}`;
    case "promoting":
      return `${words} | ${promote} | ${JOIN_LINES}`;
    case "removing":
      return `${words} | grep -v ${quote(`^server[.]${subject}=`)} | ${JOIN_LINES}`;
    case "leaving":
      return `${words} | grep -vF ${quote(`=${address}:`)} | ${JOIN_LINES}`;
    case "registering":
      return node &&
        `${words} | zk_registering ${quote(serverSpec(node, "observer", options))} ${reusedId ?? ""}`;
    default:
      return undefined;
  }
}
