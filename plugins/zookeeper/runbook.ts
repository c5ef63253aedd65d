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

/** A late value as a shell expression, which opens a session at a healthy server. */
export function lateShell(
  late: Late,
  seen: Observation,
  nodes: readonly HostNode[],
  options: ZooKeeperOptions,
): string | undefined {
  const needsLeader = late.late === "derived" && late.key.startsWith("led:");
  const serving = seen.members.find((member) =>
    member.role === "voter" && member.health === "healthy" && (member.leader || !needsLeader)
  );
  const host = nodes.find((node) =>
    node.name === ((needsLeader ? formerLeader(seen) : undefined) ?? serving?.node)
  );
  const server = host === undefined
    ? hostAndPort(serving?.clientUrls[0] ?? "")
    : { host: host.address, port: options.clientPort };
  if (server === undefined) return undefined;
  const session = `zk_session ${quote(server.host)} ${server.port}`;
  if (late.late === "memberId") {
    if ("member" in late.of) return `echo ${quote(late.of.member)}`;
    const { node: name } = late.of;
    const node = nodes.find((n) => n.name === name);
    if (node === undefined) return undefined;
    const lines = isStatic(options)
      ? listed(seen, `${quote(server.host)} ${server.port}`)
      : `${session} | zk_lines`;
    return `${lines} | sed -n ${
      quote(`s/^server\\.\\([0-9]*\\)=${recordedAddress(node, options)}:.*/\\1/p`)
    }`;
  }
  if (isStatic(options)) {
    return listShell(late.key, seen, nodes, options, `${quote(server.host)} ${server.port}`);
  }
  // NAME HIGHEST, which no other text in the session looks like.
  const name = `${session} | tr -c '[:alnum:] ' '\\n' | grep -xE -m 1 '[0-9A-Za-z]+ [0-9]+'`;
  switch (late.key) {
    case "version":
      return `${session} | zk_lines | sed -n 's/^version=//p'`;
    case "ensemble":
      return `${session} | zk_lines | grep -E '^(server|group|weight)' | tr '\\n' ' '`;
    case "addressed":
      // No server reports this list.
      return `echo ${quote(derive(late.key, seen, options, nodes) ?? "")}`;
    case "clusterId":
      return `${name} | cut -d ' ' -f 1`;
    case "nextId":
      // A person may have given an id that /quorate does not know of.
      return `echo $(( $({ ${name} | cut -d ' ' -f 2; ${session} | zk_lines | ${idsOfLines}; } | sort -n | tail -n 1) + 1 ))`;
    default:
      return undefined;
  }
}

/** The address as the record spells it; in a static ensemble, as Quorate wrote it. */
const recordedAddress = (node: HostNode, options: ZooKeeperOptions): string =>
  isStatic(options)
    ? peerAddress(node, options)
    : peerAddress(node, options).replace(/^\[(.*)\]/, (_, ipv6) => `\\[${javaHost(ipv6)}\\]`);

const idsOfLines = `sed -n 's/^server\\.\\([0-9]*\\)=.*/\\1/p'`;

/** Prints the content of `/quorate`, one word on each line. */
const listed = (seen: Observation, server: string): string =>
  `zk_listed ${quote(seen.clusterId ?? "")} ${server}`;

/** A late value of a static ensemble, from `/quorate` at `server`, which is `HOST PORT`. */
function listShell(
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
  const joinLines = "tr '\\n' ' '";
  switch (verb) {
    case "version":
      return `zk_version ${server}`;
    case "clusterId":
      return `${words} | sed -n 1p`;
    case "servers":
      return `${words} | sed 1,2d | ${promote} | ${joinLines}`;
    case "led":
      return `${words} | zk_leaders_list ${server} ${quote(address)}`;
    case "joining":
      return `${words} | sed 1,2d | ${joinLines}`;
    case "promoting":
      return `${words} | ${promote} | ${joinLines}`;
    case "removing":
      return `${words} | grep -v ${quote(`^server[.]${subject}=`)} | ${joinLines}`;
    case "leaving":
      return `${words} | grep -vF ${quote(`=${address}:`)} | ${joinLines}`;
    case "registering":
      return node &&
        `${words} | zk_registering ${quote(serverSpec(node, "observer", options))} ${reusedId ?? ""}`;
    default:
      return undefined;
  }
}
