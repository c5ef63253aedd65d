/**
 * Checks that a static ensemble keeps its quorum while its list changes (S6). Each server that gets the new list is
 * restarted. Meanwhile each of the others must find a majority in the list that it uses itself.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  type Member,
  NEXT_RUN,
  type Observation,
  quorumOf,
  type Refusal,
  voters,
} from "quorate";
import type { ZooKeeperOptions } from "../options.ts";
import { hostLabel, toSpare } from "./advice.ts";
import {
  freeIds,
  growsAgain,
  hasRecordedList,
  idsIn,
  knownLists,
  listText,
  mayUseOlderList,
  restartRank,
  shareQuorum,
  strayLeader,
  voting,
} from "./server_list.ts";
import { detailsOf } from "../details.ts";

export type Ids = ReadonlySet<string>;
export const voterIds = (seen: Observation): Ids => new Set(voters(seen).map((m) => m.id));
export const plus = (ids: Ids, id: string): Ids => new Set([...ids, id]);
export const without = (ids: Ids, id: string): Ids => new Set([...ids].filter((other) => other !== id));
const idsText = (ids: Iterable<string>): string => [...ids].sort((a, b) => Number(a) - Number(b)).join(",");

/** A rolling restart that brings one list into effect. */
export interface Roll {
  readonly list: Ids;
  /** The servers that restart; by default, all of the list. */
  readonly whom?: Ids;
  /** The service may stop during these restarts (`pause.ts`). */
  readonly pauses?: boolean;
}

/**
 * Plays these rolling restarts in order, and refuses if one could split the ensemble or lose the quorum (S6).
 * `vacatedId` is an id that lists still count, but that no server has.
 */
export function rollingRestartForbids(
  seen: Observation,
  rolls: readonly Roll[],
  servingIds: Ids,
  vacatedId: string | undefined,
): Refusal | undefined {
  // Once a new server has begun to reuse the vacated id, that id can vote again.
  const neverVotes = seen.members.some((m) => m.id === vacatedId && m.role !== "voter")
    ? undefined
    : vacatedId;
  const order = (id: string): number => restartRank(seen, id, servingIds.has(id));
  const listInUse = listsInUse(seen);
  // A leader that is no longer a member is stopped first (`yieldStray`).
  const stray = seen.nodes[strayLeader(seen) ?? ""]?.view?.identity?.memberId;
  const leaderRefusal = stray === undefined ? unknownLeaderForbids(seen) : stopForbids(seen, stray);
  // With a pause, all members abandon such a leader, and elect a leader among themselves.
  if (leaderRefusal !== undefined && !rolls.every((roll) => roll.pauses)) return leaderRefusal;
  let servingThen = servingIds;
  for (const { list: next, whom = next, pauses = growsAgain(seen) } of rolls) {
    for (const list of [...listInUse.values(), next]) {
      if (!shareQuorum(list, next, neverVotes)) return listsApart(list, next);
    }
    // A server that serves nothing comes first, and is waited for; the leader comes last (`roll`, `finishRoll`).
    for (const id of [...whom].filter((other) => listInUse.has(other)).sort((a, b) => order(a) - order(b))) {
      // During this restart, each other server needs a majority of its own list.
      const up = without(servingThen, id);
      const others = [...next].filter((other) => up.has(other)).map((other) => listInUse.get(other) ?? next);
      const withoutMajority = servingThen.has(id) && !pauses
        ? [next, ...others].find((list) => !isMajority(list, up))
        : undefined;
      if (withoutMajority !== undefined) {
        return everyServerNeeded(withoutMajority, servingThen, freeIds(seen));
      }
      listInUse.set(id, next);
      servingThen = plus(servingThen, id);
    }
  }
  return undefined;
}

/** The list that each voter uses, by its id. An unknown list counts as the recorded one. */
function listsInUse(seen: Observation): Map<string, Ids> {
  const lists = knownLists(seen);
  return new Map(
    voters(seen).map(({ id }) => {
      const list = lists.get(id);
      return [id, list === undefined ? voterIds(seen) : new Set(idsIn(list))];
    }),
  );
}

/**
 * Refuses the reuse of an id that would let two lists elect separate leaders (S6). A vacated id is in no majority,
 * but a reused one votes in every list that names it. An older list may then share no quorum with the recorded
 * one. So they must not both be in use, or in a zoo.cfg for the next start.
 */
export function idReuseForbids(seen: Observation): Refusal | undefined {
  const recorded = voterIds(seen);
  const written = voters(seen).filter((m) => knownLists(seen).has(m.id))
    .flatMap((m) => detailsOf(seen.nodes[m.node ?? ""]).written ?? []);
  const lists = [...listsInUse(seen).values(), ...written.map((list): Ids => new Set(idsIn(list)))];
  const other = lists.some((list) => idsText(list) === idsText(recorded))
    ? lists.find((list) => !shareQuorum(list, recorded))
    : undefined;
  return other && {
    ...listsApart(other, recorded),
    unblock: advise(
      "first",
      { repair: "other servers" },
      { note: "the next run then gives all servers the list that is recorded in /quorate" },
    ),
  };
}

const countServing = (list: Ids, up: Ids): number => [...list].filter((id) => up.has(id)).length;
const isMajority = (list: Ids, up: Ids): boolean => quorumOf(list.size, countServing(list, up)).margin >= 0;

const REPAIR_OTHERS = advise(
  "first",
  { repair: "other servers" },
  { note: "`quorate status` names the unhealthy ones" },
);

const listsApart = (list: Ids, next: Ids): Refusal => ({
  rule: "S6",
  evidence: `some servers would use the list ${idsText(list)} and others ${
    idsText(next)
  }: each group could elect its own leader`,
  unblock: advise(
    { note: "a restart of the servers in turn could split the ensemble" },
    { once: "a short outage is acceptable", manual: ["zookeeper.md", "Lists that share no majority"] },
  ),
  reason: { kind: "listsApart", lists: [[...list].sort(), [...next].sort()] },
  preconditions: [{ kind: "changedByHand", what: "listsApart" }],
});

const everyServerNeeded = (list: Ids, servingIds: Ids, free: readonly string[]): Refusal => {
  const former = free.filter((id) => list.has(id));
  const { needed, healthy } = quorumOf(list.size, countServing(list, servingIds));
  const refusal = {
    rule: "S6",
    evidence:
      `the change restarts servers, but the quorum needs every server that is up: ${healthy} of the servers ${
        idsText(list)
      } serve, and ${needed} are needed. The service would stop during each restart (no data is at risk)`,
    reason: { kind: "serverNeeded", members: [...list].sort(), needed, healthy },
  } as const;
  if (list.size < 3) {
    return {
      ...refusal,
      unblock: advise(
        { if: "a short outage is acceptable", manual: ["zookeeper.md", "One or two servers"] },
        "or",
        { to: "let ZooKeeper manage the member list", set: "membership: dynamic" },
      ),
      preconditions: [{ kind: "changedByHand", what: "twoServers" }],
    };
  }
  if (former.length > 0) {
    return {
      ...refusal,
      unblock: advise(
        { note: `the vote of server ${idsText(former)} is still counted, although it is no longer a member` },
        { addMember: "another node", which: "can take over that server id" },
        "alternatively",
        { once: "an outage is acceptable", keep: ["that server", "stopped"] },
        ",",
        { stop: "all others" },
        ",",
        { unset: ["it", "each zoo.cfg"] },
        "and",
        { start: "them" },
      ),
      preconditions: [{ kind: "freeNode" }],
    };
  }
  return {
    ...refusal,
    unblock: REPAIR_OTHERS,
    preconditions: [{ kind: "serviceWorks", member: [...list].find((id) => !servingIds.has(id)) }],
  };
};

/**
 * Refuses while the leader may be a former member on an unreachable host, which servers with the recorded list
 * would not follow. That is possible only while some list still counts a former member.
 */
function unknownLeaderForbids(seen: Observation): Refusal | undefined {
  if (freeIds(seen).length === 0 || seen.members.some((m) => m.leader)) return undefined;
  return {
    rule: "S24",
    evidence:
      "it is unknown which server is the leader. If the leader is a former member, servers with the new list could not follow that leader",
    unblock: advise(
      { reach: "the hosts of former members" },
      "or",
      { stop: "ZooKeeper", on: "those hosts" },
      NEXT_RUN,
    ),
    reason: { kind: "leaderNotSeen" },
  };
}

/** Refuses to stop this server if another server would then lack a majority of its own list (S6). */
export function stopForbids(seen: Observation, id: string): Refusal | undefined {
  const up = without(voting(seen), id);
  const lists = [...knownLists(seen)].filter(([other]) => up.has(other)).map(([, list]): Ids =>
    new Set(idsIn(list))
  );
  const withoutMajority = lists.find((list) => list.has(id) && !isMajority(list, up));
  return withoutMajority && {
    rule: "S6",
    evidence: `server ${id} would have to stop. Then ${countServing(withoutMajority, up)} of the servers ${
      idsText(withoutMajority)
    } would serve, and ${quorumOf(withoutMajority.size, 0).needed} are needed`,
    unblock: strayLeaderAdvice(seen, id, withoutMajority, up) ?? REPAIR_OTHERS,
    reason: {
      kind: "serverNeeded",
      members: [...withoutMajority].sort(),
      needed: quorumOf(withoutMajority.size, 0).needed,
      healthy: countServing(withoutMajority, up),
      without: id,
    },
    preconditions: [{
      kind: "serviceWorks",
      member: [...withoutMajority].find((other) => other !== id && !up.has(other)),
    }],
  };
}

/**
 * S24: refuses to fence a server that may be running, while another server with an unknown list may need its
 * vote. `stopForbids` considers only the known lists. A restart is checked again on the node, but a fence is
 * not.
 */
export function unknownListForbidsFence(
  options: ZooKeeperOptions,
  seen: Observation,
  member: Member,
): Refusal | undefined {
  if (!hasRecordedList(seen) || seen.nodes[member.node ?? ""]?.process === "no") return undefined;
  const silent = voters(seen).find((v) => v.id !== member.id && mayUseOlderList(seen, v));
  return silent && {
    rule: "S24",
    evidence: `it is unknown which list of servers ${
      hostLabel(silent)
    } uses, so the quorum may need the vote of server ${member.id}`,
    ...toSpare(options, seen, silent),
    reason: { kind: "listNotSeen", member: silent.id },
  };
}

/**
 * Advice for servers that have the recorded list, and so cannot follow a leader that is no longer a member.
 * Quorate cannot prove that this is their only fault, so it does not stop that leader itself.
 */
function strayLeaderAdvice(seen: Observation, stray: string, counted: Ids, up: Ids): AdviceText | undefined {
  const others = voters(seen).filter((member) => {
    const facts = member.node === undefined ? undefined : seen.nodes[member.node];
    return member.health === "unhealthy" && facts?.process === "yes" && counted.has(member.id) &&
      detailsOf(facts).written === listText(seen.members) && detailsOf(facts).restartDue === undefined;
  });
  const former = seen.members.every((m) => m.id !== stray);
  if (!former || !isMajority(counted, new Set([...up, ...others.map((m) => m.id)]))) return undefined;
  const names = others.map((m) => m.node).join(", ");
  const node = strayLeader(seen);
  return advise(
    { note: `the leader, server ${stray} on ${node}, is no longer a member, so ${names} cannot follow it` },
    { check: "that `quorate status` shows no other problem on them" },
    "then",
    { stop: "ZooKeeper", on: node },
    "and",
    { keep: ["it", "stopped"] },
    { wait: "until another server is the leader" },
    { if: "none becomes the leader", start: `ZooKeeper on ${node} again` },
  );
}
