/**
 * Values that are computed from the latest observation, right before a step runs.
 *
 * @module
 */
import type { HostNode, Member, Observation } from "quorate";
import { isStatic, serverLine, serverSpec, type ZooKeeperOptions } from "./options.ts";
import { withoutWildcards } from "./settings/wildcard_address.ts";
import {
  addressIn,
  canVacate,
  hasRecordedList,
  idsIn,
  listOfLeader,
  runningLists,
  vacated,
} from "./static/server_list.ts";
import { lastId } from "./settings/first_start.ts";
import { weighedAs } from "./settings/weights.ts";
import { plannedHighestId } from "./server_ids.ts";
import { detailsOf } from "./details.ts";

/**
 * Returns a derived value, or undefined while it does not exist yet. Only a member list from a linearizable
 * read counts (S2).
 */
export function derive(
  key: string,
  seen: Observation,
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
): string | undefined {
  if (seen.state !== "held") return undefined;
  switch (key) {
    case "nextId":
      return (isStatic(options) ? ifUnused(vacated(seen, nodes, options), seen) : undefined) ??
        nextId(seen, options);
    case "version":
      // The join of a planned member will change the version.
      return hasPlannedMember(seen) ? undefined : newest(seen, "listVersion", (text) => BigInt(`0x${text}`));
    case "ensemble":
      // S12: the list of all recorded members.
      return hasPlannedMember(seen) ? undefined : [
        ...seen.members.map((m) => serverLine(m, options)),
        ...(weighedAs(seen) ?? []),
      ].join(" ");
    case "addressed":
      return hasPlannedMember(seen)
        ? undefined
        : withoutWildcards(seen, nodes).map((m) => serverLine(m, options)).join(" ");
    default:
      return deriveStatic(key, seen, options, nodes);
  }
}

/** A member that only a plan predicts has no address yet. */
const hasPlannedMember = (seen: Observation): boolean => seen.members.some((m) => m.peerUrls.length === 0);

/**
 * The late values of a static ensemble. These keys give lists for the zoo.cfg of NODE:
 *
 * - `servers:NODE`: all voters, and the node's own server as a voter.
 * - `joining:NODE`: all voters, and the node's own server as an observer until it is promoted.
 * - `led:NODE`: the leader's running list, and the node's own server as an observer if that list lacks it.
 *
 * These keys give the next content of `/quorate`: `registering:NODE`, `registering:NODE:ID` (which reuses
 * exactly that id), `promoting:NODE`, `leaving:NODE` and `removing:ID`.
 */
function deriveStatic(
  key: string,
  seen: Observation,
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
): string | undefined {
  const [verb, subject, reusedId] = key.split(":");
  if (subject === undefined || hasPlannedMember(seen)) return undefined;
  const own = seen.members.find((m) => m.node === subject);
  const withOwnVote = (member: Member): Member => member === own ? { ...member, role: "voter" } : member;
  if (verb === "servers" || verb === "joining") {
    // Until `/quorate` has a list, the servers' own lists are the record, and must stay equal (S2). A learner is then an
    // observer that they all list.
    const all = seen.members.filter((member) =>
      member.role !== "learner" || member === own || !hasRecordedList(seen)
    );
    const list = verb === "joining" ? all : all.map(withOwnVote);
    return own === undefined ? undefined : list.map((m) => serverLine(m, options)).join(" ");
  }
  if (verb === "led") return leadersListFor(own, seen, options);
  const highest = newest(seen, "highest", BigInt);
  // The content of `/quorate`: the ensemble's name, the highest id ever used, and the servers.
  // Ids that an operator has assigned in the servers' files also count as used.
  const recordText = (
    members: readonly Member[],
    addedLines: readonly string[],
    id?: string,
  ): string | undefined => {
    if (highest === undefined) return undefined;
    const highestUsedId = Math.max(...[highest, ...seen.members.map((m) => m.id), id ?? 0].map(Number));
    return [seen.clusterId, highestUsedId, ...members.map((m) => serverLine(m, options)), ...addedLines].join(
      " ",
    );
  };
  if (verb === "removing") return recordText(seen.members.filter((m) => m.id !== subject), []);
  if (verb === "leaving") return recordText(seen.members.filter((m) => m !== own), []);
  if (verb === "promoting") {
    return own === undefined ? undefined : recordText(seen.members.map(withOwnVote), []);
  }
  if (verb !== "registering") return undefined;
  const vacant = ifUnused(vacated(seen, nodes, options), seen);
  if (reusedId !== undefined && reusedId !== vacant) return undefined;
  const id = reusedId ?? nextId(seen, options);
  const node = nodes.find((n) => n.name === subject);
  return id === undefined || node === undefined ? undefined : recordText(
    seen.members,
    [`server.${id}=${serverSpec(node, "observer", options)}`],
    id,
  );
}

function leadersListFor(
  own: Member | undefined,
  seen: Observation,
  options: ZooKeeperOptions,
): string | undefined {
  const list = listOfLeader(seen) ?? "";
  const ids = idsIn(list);
  if (ids.length === 0) return undefined;
  const recorded = seen.members.flatMap((member) => {
    if (ids.includes(member.id)) return serverLine({ ...member, role: "voter" }, options);
    return member === own ? serverLine({ ...member, role: "learner" }, options) : [];
  });
  const former = ids.filter((id) => seen.members.every((m) => m.id !== id)).map((id) =>
    serverLine({ id, role: "voter", peerUrls: [addressIn(list, id) ?? ""], clientUrls: [] }, options)
  );
  return [...recorded, ...former].join(" ");
}

/**
 * The id of the next joining server. Only a static ensemble may reuse the id of the dead server that is being
 * replaced (`vacated`).
 */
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

/** The id, unless a recorded member has it. */
const ifUnused = (id: string | undefined, seen: Observation): string | undefined =>
  seen.members.some((m) => m.id === id) ? undefined : id;

/** The greatest value that any node reports. Both values only grow, so the greatest is the newest. */
function newest(
  seen: Observation,
  key: "listVersion" | "highest",
  order: (text: string) => bigint,
): string | undefined {
  const values = Object.values(seen.nodes).flatMap((f) => detailsOf(f)[key] ?? []);
  return [...values].sort((a, b) => (order(a) < order(b) ? 1 : -1))[0];
}

/**
 * An id that no server of this ensemble has ever had. A former server's data may be on an unreachable disk, and
 * two servers with one id would vote twice. `/quorate` records the highest id that was used.
 */
function nextId(seen: Observation, options: ZooKeeperOptions): string | undefined {
  const highest = newest(seen, "highest", BigInt) ?? plannedHighestId(options, seen);
  if (highest === undefined) return undefined;
  const idsOnDisks = Object.values(seen.nodes).flatMap((facts) =>
    [facts.latch, facts.data.identity, ...facts.aside].flatMap((identity) =>
      typeof identity === "string" || identity.clusterId !== seen.clusterId ? [] : [Number(identity.memberId)]
    )
  );
  // An id stays in use while any server's list has it.
  const listed = runningLists(seen).flatMap(idsIn).map(Number);
  const next = Math.max(Number(highest), ...idsOnDisks, ...seen.members.map((m) => Number(m.id)), ...listed) +
    1;
  // A server's id must fit into the first byte of its session ids.
  return next > lastId(options, seen) ? undefined : String(next);
}

/** The highest member id, if `/quorate` does not record it as used, because an operator has added that server. */
export function unwrittenId(seen: Observation): string | undefined {
  const highest = newest(seen, "highest", BigInt);
  const used = Math.max(...seen.members.map((m) => Number(m.id)).filter(Number.isInteger));
  return highest !== undefined && used > Number(highest) ? String(used) : undefined;
}
