/**
 * The lists of servers in a static ensemble. Each server uses the list that its own zoo.cfg had when it was started. The
 * list that all should have is recorded in `/quorate`, behind the ensemble's name: `NAME HIGHEST server.1=… server.2=…`.
 * If a server's list differs from that record, a change is under way, and the record says how it has to end.
 *
 * A server counts votes by its own list. Two lists can safely be in use together if every majority of one shares a
 * server with every majority of the other. Then there is at most one leader, and it has every acknowledged write.
 * That holds if the two majorities add up to more than the servers of both lists (`shareQuorum`):
 *
 * - It holds if one voter is added or removed: ⌊n/2⌋+1 + ⌊(n+1)/2⌋+1 = n+2, of n+1 servers.
 * - It fails if one voter is exchanged: {1,3} is a majority of 1,2,3, and {2,4} of 1,2,4.
 *
 * So each change adds or removes one voter, and every server gets that list before the next change begins.
 *
 * @module
 */
import {
  formerClusters,
  type HostNode,
  known,
  type Member,
  memberOn,
  type NodeFacts,
  type Observation,
  quorumOf,
  type RecordedMember,
  type Tri,
  voters,
} from "quorate";
import { peerAddress, type ZooKeeperOptions } from "../options.ts";
import { detailsOf } from "../details.ts";

/** Drift keys that are not settings: the list that a server must get, and a pending restart. */
export const SERVERS = "servers";
export const RESTART = "restart";

/** The voters of a list in a canonical form: `1=10.0.0.1:2888:3888 2=…`. */
export const listText = (members: readonly Pick<RecordedMember, "id" | "role" | "peerUrls">[]): string =>
  members.filter((m) => m.role === "voter").toSorted((a, b) => Number(a.id) - Number(b.id))
    .map((m) => `${m.id}=${[...m.peerUrls].sort().join("|")}`).join(" ");

/** The ids in a list in the format of `listText`. */
export const idsIn = (list: string): readonly string[] =>
  list === "" ? [] : list.split(" ").map((entry) => entry.slice(0, entry.indexOf("=")));
/** The peer address of server `id` in a list in the format of `listText`. */
export const addressIn = (list: string, id: string): string | undefined =>
  list.split(" ").find((entry) => entry.startsWith(`${id}=`))?.slice(id.length + 1);

/** Whether all majorities of two lists share a server. `vacatedId` can never vote again, so it is in no majority. */
export function shareQuorum(
  first: ReadonlySet<string>,
  second: ReadonlySet<string>,
  vacatedId?: string,
): boolean {
  const all = new Set([...first, ...second].filter((id) => id !== vacatedId));
  return quorumOf(first.size, 0).needed + quorumOf(second.size, 0).needed > all.size;
}

/** Whether the node's facts match the members. They do not in a plan that predicts the members after earlier changes. */
const isCurrent = (facts: NodeFacts, seen: Observation): boolean =>
  (detailsOf(facts).servers ?? detailsOf(facts).running ?? listText(seen.members)) === listText(seen.members);

/**
 * The distinct lists that the voters use. A stopped server counts with the list in its zoo.cfg. If none is known,
 * as for the later changes of a plan, it is the recorded list.
 */
export function runningLists(seen: Observation): readonly string[] {
  const lists = knownLists(seen);
  return lists.size === 0 ? [listText(seen.members)] : [...new Set(lists.values())];
}
/**
 * Whether the ensemble is growing after a recovery (S19), and still uses a list of fewer than three servers.
 * Each restart then stops the service for some seconds, which endangers no data.
 */
export const growsAgain = (seen: Observation): boolean =>
  formerClusters(seen.nodes).size > 0 && runningLists(seen).some((list) => idsIn(list).length < 3);

/**
 * The list with which a server can find the leader. It follows only a leader that a majority of its own list
 * follows. After an interrupted change, the recorded list may have too few such servers, or lack the leader. The
 * server then joins with the leader's list, as an observer if that does not name it. It gets the recorded list
 * together with the others.
 *
 * The same applies if the leader's list is two changes behind the record, and lacks this server. The two lists share no quorum
 * then. The leader's list is in use already, and an observer adds no vote to it.
 */
export function listToJoin(seen: Observation, member: Member): string {
  const recorded = listText(seen.members);
  const leadersList = member.health === "healthy" ? undefined : listOfLeader(seen);
  if (leadersList === undefined) return recorded;
  if (formerLeader(seen) !== undefined) return leadersList;
  const ids = idsIn(recorded);
  const up = voting(seen);
  const counted = new Set(idsIn(leadersList));
  if (!counted.has(member.id) && !shareQuorum(counted, new Set(ids))) return leadersList;
  return quorumOf(ids.length, ids.filter((id) => up.has(id)).length).margin < 0 ? leadersList : recorded;
}
/** The list that the leader uses, even if it is no longer a member. */
export function listOfLeader(seen: Observation): string | undefined {
  const former = seen.nodes[formerLeader(seen) ?? ""];
  if (former !== undefined) return isCurrent(former, seen) ? listOf(former) : undefined;
  return knownLists(seen).get(seen.members.find((m) => m.leader)?.id ?? "");
}

/** The known list of each voter, by its id. */
export const knownLists = (seen: Observation): ReadonlyMap<string, string> =>
  new Map(
    voters(seen).flatMap((member) => {
      const facts = member.node === undefined ? undefined : seen.nodes[member.node];
      if (facts === undefined || !isCurrent(facts, seen)) return [];
      const list = listOf(facts);
      return list === undefined ? [] : [[member.id, list] as const];
    }),
  );
const listOf = (facts: NodeFacts): string | undefined =>
  detailsOf(facts).running ?? (facts.process === "no" ? detailsOf(facts).written : undefined);

/**
 * Whether this voter has the recorded list. An older list need not share a majority with the next list, so it
 * could elect a second leader. If the server cannot be asked, the other nodes' latches decide, because a
 * latch names new voters only after all servers have that list.
 */
export function hasTheList(seen: Observation, member: Member): Tri {
  const facts = member.node === undefined ? undefined : seen.nodes[member.node];
  const list = facts?.reached ? listOf(facts) : undefined;
  // A stopped server without a list cannot use an old one.
  if (facts?.reached && facts.process === "no" && detailsOf(facts).written === undefined) {
    return facts.settings === undefined ? "unknown" : "yes";
  }
  if (list !== undefined && facts !== undefined && isCurrent(facts, seen)) {
    return known(list === listText(seen.members));
  }
  const names = voters(seen).map((v) => v.node).sort().join();
  const latches = voters(seen).flatMap((voter) => {
    const other = voter === member || voter.node === undefined ? undefined : seen.nodes[voter.node];
    return other?.reached ? [other.latch] : [];
  });
  const allAgree = latches.every((latch) =>
    typeof latch === "object" && [...latch.voters].sort().join() === names
  );
  return allAgree && latches.length > 0 ? "yes" : "unknown";
}

/** Whether `/quorate` has a list. Until then, Quorate has changed no list and reused no id. */
export const hasRecordedList = (seen: Observation): boolean =>
  Object.values(seen.nodes).some((f) => detailsOf(f).servers !== undefined);

/** Whether this voter may be serving with an unknown list that differs from the recorded list. */
export const mayUseOlderList = (seen: Observation, member: Member): boolean =>
  member.health !== "unhealthy" && hasTheList(seen, member) === "unknown";

/** Whether this server serves but does not answer `conf`. No later run can then learn its list either. */
export function withholdsList(seen: Observation, member: Member): boolean {
  const facts = seen.nodes[member.node ?? ""];
  return facts?.view?.linearizable === "yes" && detailsOf(facts).running === undefined;
}

/** The ids of the servers that serve reads, including removed ones that still run. */
export const serving = (seen: Observation): ReadonlySet<string> =>
  new Set([
    ...voters(seen).filter((m) => m.health === "healthy").map((m) => m.id),
    ...Object.values(seen.nodes).flatMap(({ view }) =>
      view?.linearizable === "yes" && view.local === "yes" && view.identity !== undefined
        ? [view.identity.memberId]
        : []
    ),
  ]);

/**
 * Whether a recorded voter is an observer in its own list (`listToJoin`). It serves clients, but counts
 * toward no majority.
 */
function runsAsObserver(seen: Observation, id: string): boolean {
  const list = knownLists(seen).get(id);
  return list !== undefined && !idsIn(list).includes(id);
}

/** The ids of the servers that serve and vote. */
export const voting = (seen: Observation): ReadonlySet<string> =>
  new Set([...serving(seen)].filter((id) => !runsAsObserver(seen, id)));

/** Lower ranks restart first. Servers without a vote come first, because later restarts may need their votes. The leader is last. */
export function restartRank(seen: Observation, id: string, serves: boolean): number {
  if (seen.members.some((m) => m.id === id && m.leader)) return 3;
  if (!serves) return 0;
  return runsAsObserver(seen, id) ? 1 : 2;
}

/**
 * Whether a voter lacks the recorded list, and may be restarted to get it. A server that runs without serving
 * may lack the leader in its list, and its restart costs no vote. A server of unknown health may be serving,
 * so it is left alone.
 */
export function needsRecordedList(seen: Observation, member: Member): boolean {
  const facts = member.node === undefined ? undefined : seen.nodes[member.node];
  const list = hasTheList(seen, member);
  if (member.health === "healthy") return list === "no";
  const runsWithoutServing = member.health === "unhealthy" && facts?.reached === true &&
    facts.process === "yes";
  const { restartDue, written } = detailsOf(facts);
  const startedWithOtherList = restartDue !== undefined || written !== listText(seen.members);
  return runsWithoutServing && list !== "yes" && startedWithOtherList;
}

/**
 * Whether this member can be retired so that another server may reuse its id (`vacated`). Its data must be on its
 * own reachable host, no unchecked host may have a copy, and no other id may be vacant.
 */
export const canVacate = (
  seen: Observation,
  member: Member,
  host: HostNode | undefined,
  nodes: readonly HostNode[],
): boolean => {
  const facts = host === undefined ? undefined : seen.nodes[host.name];
  if (facts?.reached !== true || facts.process === "unknown") return false;
  const hasOwnData = facts.data.state === "present" && typeof facts.data.identity === "object" &&
    facts.data.identity.memberId === member.id;
  return hasOwnData && uncheckedNodes(seen, nodes).length === 0 && freeIds(seen).length === 0;
};

/** Ids that some list counts, but that no recorded voter has. */
export const freeIds = (seen: Observation): readonly string[] => {
  const recorded = new Set(voters(seen).map((m) => m.id));
  return [...new Set(runningLists(seen).flatMap(idsIn))].filter((id) => !recorded.has(id));
};

/** The nodes without a member whose data is unknown. One may have reused an id earlier, and still have that data. */
export const uncheckedNodes = (seen: Observation, nodes: readonly HostNode[]): readonly string[] =>
  nodes.map((n) => n.name).filter((name) => {
    const facts = seen.nodes[name];
    return memberOn(seen, name) === undefined && (facts?.reached !== true || facts.data.state === "unknown");
  });

/** Whether any list in use counts the vote of this id. */
export const isCounted = (seen: Observation, id: string): boolean =>
  runningLists(seen).some((list) => idsIn(list).includes(id));

/**
 * Returns an id that servers still count, but that no server has: its voter is no longer recorded, its host
 * is fenced, and its data is set aside. If that host is preparing to join again, its unit is disabled instead
 * of fenced, until it is registered and configured.
 *
 * An empty server may reuse this id, just as a wiped server reuses its own id. It has no vote until a leader
 * has synchronized it, and the others hold the quorum meanwhile. So a dead server of three can be replaced,
 * although no other server can be restarted.
 */
export function vacated(
  seen: Observation,
  nodes: readonly HostNode[],
  options: ZooKeeperOptions,
): string | undefined {
  const [id, ...more] = freeIds(seen);
  if (id === undefined || more.length > 0) return undefined;
  // A server that has begun to reuse the id was registered only after these conditions were checked.
  return seen.members.some((m) => m.id === id) || isRetired(id, seen, nodes, options) ? id : undefined;
}

/**
 * Returns an id that servers still count, but that can be in no majority. If there is a second former member,
 * the id cannot be reused (`vacated`), but it still lets the old list share a quorum with the recorded list.
 */
export const retiredId = (
  seen: Observation,
  nodes: readonly HostNode[],
  options: ZooKeeperOptions,
): string | undefined =>
  freeIds(seen).find((id) => seen.members.every((m) => m.id !== id) && isRetired(id, seen, nodes, options));

/** Whether the server of this id is fenced and its data is set aside, and no other host can have data of that id. */
function isRetired(
  id: string,
  seen: Observation,
  nodes: readonly HostNode[],
  options: ZooKeeperOptions,
): boolean {
  const hostOf = (addresses: string | undefined) =>
    nodes.find((node) => addresses?.split("|").includes(peerAddress(node, options)))?.name;
  // Some servers may already have a list without this id.
  const hosts = runningLists(seen).flatMap((list) => addressIn(list, id) ?? []).map(hostOf);
  const isRetiredEverywhere = hosts.every((host) => {
    const facts = host === undefined ? undefined : seen.nodes[host];
    if (facts?.reached !== true || facts.process !== "no" || facts.data.state !== "empty") return false;
    const staysStopped = facts.fenced === "yes" ||
      (facts.fenced === "no" && facts.unit.enabled === "disabled");
    const isSetAside = facts.aside.some((data) => data.memberId === id && data.clusterId === seen.clusterId);
    return staysStopped && isSetAside;
  });
  const isStillInUse = Object.values(seen.nodes).some((facts) =>
    facts.view?.identity?.memberId === id ||
    (typeof facts.data.identity === "object" && facts.data.identity.memberId === id)
  );
  return isRetiredEverywhere && !isStillInUse && uncheckedNodes(seen, nodes).length === 0;
}

/**
 * The id that this node's server reuses when it joins. It is chosen when the change is judged, and the
 * registration fails unless it gets exactly that id.
 */
export function takesOver(
  node: HostNode,
  seen: Observation,
  nodes: readonly HostNode[],
  options: ZooKeeperOptions,
): string | undefined {
  const own = memberOn(seen, node.name);
  if (own !== undefined) return isCounted(seen, own.id) ? own.id : undefined;
  const id = vacated(seen, nodes, options);
  return seen.members.some((m) => m.id === id) ? undefined : id;
}

/** The node of a leader that is no longer a member. Servers with the new list cannot follow it. */
export const strayLeader = (seen: Observation): string | undefined =>
  Object.values(seen.nodes).find(({ view }) =>
    view?.identity !== undefined && view.leaderId === view.identity.memberId &&
    seen.members.every((m) => m.id !== view.identity?.memberId)
  )?.node;

/**
 * Like `strayLeader`, but undefined if a member leads, because the other leader then belongs to another
 * ensemble.
 */
export const formerLeader = (seen: Observation): string | undefined =>
  seen.members.some((m) => m.leader) ? undefined : strayLeader(seen);
