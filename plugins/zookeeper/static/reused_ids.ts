/**
 * Guards the reuse of a server id in a static ensemble: no two servers may vote with it, and no new list may ignore its vote.
 *
 * @module
 */
import {
  advise,
  type HostNode,
  type Member,
  NEXT_RUN,
  type Observation,
  quorumOf,
  type Refusal,
  voters,
} from "quorate";
import { peerAddress, type ZooKeeperOptions } from "../options.ts";
import type { Context } from "../context.ts";
import { detailsOf } from "../details.ts";
import {
  addressIn,
  hasRecordedList,
  idsIn,
  isCounted,
  knownLists,
  listOfLeader,
  mayUseOlderList,
  runningLists,
  serving,
  takesOver,
  voting,
} from "./server_list.ts";

/**
 * Whether a joining server may vote under a reused id. The recorded voters lack that id, and need not share a quorum with the
 * lists in use. The leader's list is in use already, so it adds no new majority.
 */
export function mayReuseId(seen: Observation): boolean {
  const isUnknown = knownLists(seen).size === 0 && hasRecordedList(seen);
  return seen.members.some((member) =>
    member.role === "learner" && (isUnknown || isCounted(seen, member.id))
  );
}

export const needsLeadersList = (node: HostNode, seen: Observation): boolean =>
  detailsOf(seen.nodes[node.name]).noConfig === true && mayReuseId(seen);

/**
 * Whether the server that takes an id over must join with the leader's list. A majority of the next list serves, but some of
 * those servers run as observers, so too few would confirm the leader.
 */
export function joinsWithLeadersList(node: HostNode, { seen, nodes, options }: Context): boolean {
  const id = takesOver(node, seen, nodes, options);
  if (id === undefined || !idsIn(listOfLeader(seen) ?? "").includes(id)) return false;
  const others = voters(seen).filter((m) => m.id !== id);
  const isMajority = (ids: ReadonlySet<string>): boolean =>
    quorumOf(others.length + 1, others.filter((m) => ids.has(m.id)).length).margin >= 0;
  return isMajority(serving(seen)) && !isMajority(voting(seen));
}

/** Whether a joining server gets the leader's list, or got such a list in an interrupted run. It needs a restart after its promotion. */
export function joinsWithOlderList(node: HostNode, context: Context): boolean {
  if (joinsWithLeadersList(node, context)) return true;
  const { running, written } = detailsOf(context.seen.nodes[node.name]);
  const isResumed = context.seen.nodes[node.name]?.process === "yes" &&
    takesOver(node, context.seen, context.nodes, context.options) !== undefined;
  return isResumed &&
    [running, written].some((list) =>
      list !== undefined && voters(context.seen).some((m) => !idsIn(list).includes(m.id))
    );
}

/** Refuses the repair of a node that needs the leader's list while that list is unknown. */
export function lacksLeadersList(node: HostNode, seen: Observation): Refusal | undefined {
  if (!needsLeadersList(node, seen) || listOfLeader(seen) !== undefined) return undefined;
  return {
    rule: "S24",
    evidence:
      `${node.name} has lost its zoo.cfg during a join, and the leader's list of servers is unknown. ` +
      "With another list, it could help to elect a second leader",
    unblock: advise(
      { reach: "the leader's host" },
      { note: "its server must answer `conf`" },
      ".",
      { note: "the next run then continues" },
    ),
    reason: { kind: "leaderNotSeen" },
  };
}

/**
 * Refuses to remove an unreachable server that has reused an id. It must stay recorded until it is fenced.
 * Otherwise another server could get the same id (`vacated`), and both would vote.
 */
export function unfencedIdForbids(member: Member, seen: Observation): Refusal | undefined {
  const reached = member.node !== undefined && seen.nodes[member.node]?.reached === true;
  const name = member.node ?? `the host of server ${member.id}`;
  return reached || !isCounted(seen, member.id) ? undefined : {
    rule: "S24",
    evidence:
      `${name} cannot be reached, so it may still run as server ${member.id}, and other servers count that vote`,
    unblock: advise(
      { bringBack: name, soThat: "Quorate can fence it" },
      "alternatively",
      { addMember: "the node", soThat: "it rejoins when it is back" },
    ),
    reason: { kind: "memberSilent", member: member.id, node: member.node },
  };
}

/** Refuses to fence a former member while other servers may still count its vote (S7). */
export function stillCounted(
  options: ZooKeeperOptions,
  node: HostNode,
  seen: Observation,
): Refusal | undefined {
  const { view } = seen.nodes[node.name] ?? {};
  const id = view?.linearizable === "yes" ? view.identity?.memberId : undefined;
  if (id === undefined) return undefined;
  const countingList = runningLists(seen).find((list) =>
    addressIn(list, id)?.split("|").includes(peerAddress(node, options))
  );
  // A voter with an unknown list may need this vote for its quorum.
  const silent = voters(seen).find((m) => mayUseOlderList(seen, m));
  if (countingList === undefined && silent !== undefined) {
    const name = silent.node ?? `server ${silent.id}`;
    return {
      rule: "S7",
      evidence: `${node.name} is no longer a member, but ${name} may still count its vote`,
      unblock: advise({ reach: name }, NEXT_RUN),
      reason: { kind: "listNotSeen", member: silent.id },
    };
  }
  return countingList === undefined ? undefined : {
    rule: "S7",
    evidence: `${node.name} is no longer a member, but some servers still count its vote (${countingList})`,
    unblock: advise({
      nothing: `Quorate fences ${node.name} once these servers run with the new list of servers`,
    }),
    reason: { kind: "stillCounted", node: node.name },
    actionable: false,
  };
}
