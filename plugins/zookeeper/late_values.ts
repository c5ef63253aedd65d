/**
 * Values that follow from an observation of an ensemble, and how a runbook reads the same on a node.
 *
 * @module
 */
import { type HostNode, type Late, type Member, type Observation, quote } from "quorate";
import { javaHost } from "./address.ts";
import {
  hostAndPort,
  isStatic,
  peerAddress,
  serverLine,
  serverSpec,
  type ZooKeeperOptions,
} from "./options.ts";
import { withoutWildcards } from "./settings/wildcard_address.ts";
import {
  addressIn,
  canVacate,
  formerLeader,
  hasRecordedList,
  idsIn,
  ledBy,
  runningLists,
  vacated,
} from "./static/server_list.ts";
import { lastId } from "./settings/first_start.ts";
import { weighedAs } from "./settings/weights.ts";
import { plannedHighestId } from "./server_ids.ts";
import { detailsOf } from "./details.ts";

/** A derived value, or undefined while it does not exist; only the linearizable record counts (S2). */
export function derive(
  key: string,
  seen: Observation,
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
): string | undefined {
  if (seen.state !== "held") return undefined;
  switch (key) {
    case "nextId":
      return (isStatic(options) ? free(vacated(seen, nodes, options), seen) : undefined) ??
        nextId(seen, options);
    case "version":
      // By the time that one which a plan only expects is there, it is another.
      return seen.members.some((m) => m.peerUrls.length === 0)
        ? undefined
        : newest(seen, "listVersion", (text) => BigInt(`0x${text}`));
    case "ensemble":
      // S12: the list of all recorded members. Of one that a plan only expects there is no address yet.
      return seen.members.some((m) => m.peerUrls.length === 0) ? undefined : [
        ...seen.members.map((m) => serverLine(m, options)),
        ...(weighedAs(seen) ?? []),
      ].join(" ");
    case "addressed":
      return seen.members.some((m) => m.peerUrls.length === 0)
        ? undefined
        : withoutWildcards(seen, nodes).map((m) => serverLine(m, options)).join(" ");
    default:
      return ofList(key, seen, options, nodes);
  }
}

/**
 * Of a static ensemble. Lists for the zoo.cfg of NODE:
 *
 * - `servers:NODE`: all voters and its own server, as a voter.
 * - `joining:NODE`: the same, with its own server as an observer until it is one.
 * - `led:NODE`: the list that the leader works with, and its own server, as an observer if that list does not name it.
 *
 * What `/quorate` is to hold next: `registering:NODE`, `registering:NODE:ID` (with the id of a former server, and no other),
 * `promoting:NODE`, `leaving:NODE`, `removing:ID`.
 */
function ofList(
  key: string,
  seen: Observation,
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
): string | undefined {
  const [verb, whose, taken] = key.split(":");
  // Of one that a plan only expects there is no address yet.
  if (whose === undefined || seen.members.some((m) => m.peerUrls.length === 0)) return undefined;
  const own = seen.members.find((m) => m.node === whose);
  const voting = (member: Member): Member => member === own ? { ...member, role: "voter" } : member;
  if (verb === "servers" || verb === "joining") {
    // Until `/quorate` has a list, the servers' own lists are the record, and must stay equal (S2). A learner is then an
    // observer that they all list.
    const all = seen.members.filter((m) => m.role !== "learner" || m === own || !hasRecordedList(seen));
    const list = verb === "joining" ? all : all.map(voting);
    return own === undefined ? undefined : list.map((m) => serverLine(m, options)).join(" ");
  }
  if (verb === "led") {
    const led = ledBy(seen) ?? "";
    const ids = idsIn(led);
    const former = ids.filter((id) => seen.members.every((m) => m.id !== id)).map((id) =>
      serverLine({ id, role: "voter", peerUrls: [addressIn(led, id) ?? ""], clientUrls: [] }, options)
    );
    return ids.length === 0 ? undefined : [
      ...seen.members.flatMap((m): readonly Member[] =>
        ids.includes(m.id) ? [{ ...m, role: "voter" }] : m === own ? [{ ...m, role: "learner" }] : []
      ).map((m) => serverLine(m, options)),
      ...former,
    ].join(" ");
  }
  const highest = newest(seen, "highest", BigInt);
  // An id that a person gave, in the files of the servers, counts as given from then on, too.
  const text = (members: readonly Member[], more: readonly string[], id?: string): string | undefined => {
    if (highest === undefined) return undefined;
    const given = Math.max(...[highest, ...seen.members.map((m) => m.id), id ?? 0].map(Number));
    return [seen.clusterId, given, ...members.map((m) => serverLine(m, options)), ...more].join(" ");
  };
  if (verb === "removing") return text(seen.members.filter((m) => m.id !== whose), []);
  if (verb === "leaving") return text(seen.members.filter((m) => m !== own), []);
  if (verb === "promoting") return own === undefined ? undefined : text(seen.members.map(voting), []);
  if (verb !== "registering") return undefined;
  const vacant = free(vacated(seen, nodes, options), seen);
  const id = taken === undefined ? nextId(seen, options) : taken === vacant ? taken : undefined;
  const node = nodes.find((n) => n.name === whose);
  return id === undefined || node === undefined ? undefined : text(
    seen.members,
    [`server.${id}=${serverSpec(node, "observer", options)}`],
    id,
  );
}

/** The id of the next server that joins. Only in a static ensemble it may be that of a dead server that it replaces (`vacated`). */
export function idToJoin(
  seen: Observation,
  replaced: Member | undefined,
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
): string | undefined {
  const isTakeover = isStatic(options) && replaced?.health === "unhealthy" &&
    canVacate(seen, replaced, nodes.find((n) => n.name === replaced.node), nodes);
  return isTakeover ? replaced.id : derive("nextId", seen, options, nodes);
}

/** An id that nobody of the record has. */
const free = (id: string | undefined, seen: Observation): string | undefined =>
  seen.members.some((m) => m.id === id) ? undefined : id;

/** The value that the most advanced reader saw. */
function newest(
  seen: Observation,
  key: "listVersion" | "highest",
  order: (text: string) => bigint,
): string | undefined {
  const told = Object.values(seen.nodes).flatMap((f) => detailsOf(f)[key] ?? []);
  return [...told].sort((a, b) => (order(a) < order(b) ? 1 : -1))[0];
}

/**
 * An id that no server of this ensemble ever had: data of a former one may lie on a disk that nobody sees now, and two
 * servers of one id would vote twice. The highest that was ever given is kept in the ensemble itself.
 */
function nextId(seen: Observation, options: ZooKeeperOptions): string | undefined {
  const highest = newest(seen, "highest", BigInt) ?? plannedHighestId(options, seen);
  if (highest === undefined) return undefined;
  const known = Object.values(seen.nodes).flatMap((f) =>
    [f.latch, f.data.identity, ...f.aside].flatMap((i) =>
      typeof i === "string" || i.clusterId !== seen.clusterId ? [] : [Number(i.memberId)]
    )
  );
  // A server of a list is counted as long as anybody works with that.
  const listed = runningLists(seen).flatMap(idsIn).map(Number);
  const next = Math.max(Number(highest), ...known, ...seen.members.map((m) => Number(m.id)), ...listed) + 1;
  // The id is the first byte of each session's.
  return next > lastId(options, seen) ? undefined : String(next);
}

/** The highest id of the record, where `/quorate` does not count it as given: a person has added its server. */
export function unwrittenId(seen: Observation): string | undefined {
  const highest = newest(seen, "highest", BigInt);
  const used = Math.max(...seen.members.map((m) => Number(m.id)).filter(Number.isInteger));
  return highest !== undefined && used > Number(highest) ? String(used) : undefined;
}

/** A late value as a shell expression for a runbook: by a session at some server that serves now. */
export function lateShell(
  late: Late,
  seen: Observation,
  nodes: readonly HostNode[],
  options: ZooKeeperOptions,
): string | undefined {
  const led = late.late === "derived" && late.key.startsWith("led:");
  const serving = seen.members.find((m) =>
    m.role === "voter" && m.health === "healthy" && (m.leader || !led)
  );
  const host = nodes.find((n) => n.name === ((led ? formerLeader(seen) : undefined) ?? serving?.node));
  const at = host === undefined
    ? hostAndPort(serving?.clientUrls[0] ?? "")
    : { host: host.address, port: options.clientPort };
  if (at === undefined) return undefined;
  const session = `zk_session ${quote(at.host)} ${at.port}`;
  if (late.late === "memberId") {
    if ("member" in late.of) return `echo ${quote(late.of.member)}`;
    const { node: name } = late.of;
    const node = nodes.find((n) => n.name === name);
    return node === undefined
      ? undefined
      : `${
        isStatic(options) ? listed(seen, `${quote(at.host)} ${at.port}`) : `${session} | zk_lines`
      } | sed -n ${quote(`s/^server\\.\\([0-9]*\\)=${toldAddress(node, options)}:.*/\\1/p`)}`;
  }
  if (isStatic(options)) return listShell(late.key, seen, nodes, options, `${quote(at.host)} ${at.port}`);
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
const toldAddress = (node: HostNode, options: ZooKeeperOptions): string =>
  isStatic(options)
    ? peerAddress(node, options)
    : peerAddress(node, options).replace(/^\[(.*)\]/, (_, six) => `\\[${javaHost(six)}\\]`);

const idsOfLines = `sed -n 's/^server\\.\\([0-9]*\\)=.*/\\1/p'`;

/** What `/quorate` holds, a word a line. */
const listed = (seen: Observation, at: string): string => `zk_listed ${quote(seen.clusterId ?? "")} ${at}`;

/** The same for a static ensemble, by what `/quorate` holds at the server at `HOST PORT`. */
function listShell(
  key: string,
  seen: Observation,
  nodes: readonly HostNode[],
  options: ZooKeeperOptions,
  at: string,
): string | undefined {
  const [verb = "", whose, taken] = key.split(":");
  const words = listed(seen, at);
  const node = nodes.find((n) => n.name === whose);
  const address = node === undefined ? "" : peerAddress(node, options);
  const votes = `sed ${quote(`s/=${address}:observer/=${address}:participant/`)}`;
  const line = "tr '\\n' ' '";
  switch (verb) {
    case "version":
      return `zk_version ${at}`;
    case "clusterId":
      return `${words} | sed -n 1p`;
    case "servers":
      return `${words} | sed 1,2d | ${votes} | ${line}`;
    case "led":
      return `${words} | zk_leaders_list ${at} ${quote(address)}`;
    case "joining":
      return `${words} | sed 1,2d | ${line}`;
    case "promoting":
      return `${words} | ${votes} | ${line}`;
    case "removing":
      return `${words} | grep -v ${quote(`^server[.]${whose}=`)} | ${line}`;
    case "leaving":
      return `${words} | grep -vF ${quote(`=${address}:`)} | ${line}`;
    case "registering":
      return node &&
        `${words} | zk_registering ${quote(serverSpec(node, "observer", options))} ${taken ?? ""}`;
    default:
      return undefined;
  }
}
