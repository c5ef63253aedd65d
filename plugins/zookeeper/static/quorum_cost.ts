/**
 * Checks that a static ensemble keeps its quorum while its list changes (S6). Each server that gets the new list is
 * restarted. Meanwhile each of the others must find a majority in the list that it uses itself.
 *
 * @module
 */
import { type Member, type Observation, quorumOf, type Refusal, voters } from "quorate";
import { inShell } from "../manual_advice.ts";
import type { ZooKeeperOptions } from "../options.ts";
import { nameOf, toSpare } from "./advice.ts";
import {
  freeIds,
  growsAgain,
  hasRecordedList,
  idsIn,
  listText,
  mayUseOlderList,
  restartRank,
  shareQuorum,
  strayLeader,
  toldLists,
  voting,
} from "./server_list.ts";
import { detailsOf } from "../details.ts";

export type Ids = ReadonlySet<string>;
export const voterIds = (seen: Observation): Ids => new Set(voters(seen).map((m) => m.id));
export const plus = (ids: Ids, one: string): Ids => new Set([...ids, one]);
export const without = (ids: Ids, id: string): Ids => new Set([...ids].filter((one) => one !== id));
const told = (ids: Iterable<string>): string => [...ids].sort((a, b) => Number(a) - Number(b)).join(",");

/** A list that servers are restarted with: these, or all that it names. */
export interface Roll {
  readonly list: Ids;
  readonly whom?: Ids;
  /** The service may stop during these restarts (`pause.ts`). */
  readonly pauses?: boolean;
}

/** S6, for each of the restarts by which servers come to work with these lists, one after the other. */
export function costs(
  seen: Observation,
  rolls: readonly Roll[],
  serve: Ids,
  ghost: string | undefined,
): Refusal | undefined {
  // One that takes the place over votes like any other, where it is counted.
  const gone = seen.members.some((m) => m.id === ghost && m.role !== "voter") ? undefined : ghost;
  const order = (id: string): number => restartRank(seen, id, serve.has(id));
  const worked = workedLists(seen);
  // One that leads and is no member gives way before anything else (`yieldStray`).
  const stray = seen.nodes[strayLeader(seen) ?? ""]?.view?.identity?.memberId;
  const stop = stray === undefined ? leadsUnseen(seen) : missed(seen, stray);
  // With a pause all members leave that leader, and elect one of them.
  if (stop !== undefined && !rolls.every((roll) => roll.pauses)) return stop;
  let serves = serve;
  for (const { list: next, whom = next, pauses = growsAgain(seen) } of rolls) {
    for (const list of [...worked.values(), next]) {
      if (!shareQuorum(list, next, gone)) return apart(list, next);
    }
    // A server that serves nothing comes first, and is waited for; the leader comes last (`roll`, `finishRoll`).
    for (const id of [...whom].filter((one) => worked.has(one)).sort((a, b) => order(a) - order(b))) {
      // While it restarts each of the others has to find a majority by the list that it works with itself.
      const up = without(serves, id);
      const others = [...next].filter((one) => up.has(one)).map((one) => worked.get(one) ?? next);
      const short = serves.has(id) && !pauses
        ? [next, ...others].find((list) => !isMajority(list, up))
        : undefined;
      if (short !== undefined) return nobodySpared(short, serves, freeIds(seen));
      worked.set(id, next);
      serves = plus(serves, id);
    }
  }
  return undefined;
}

/** By the id of the voter that works with it; of whom it is not told, the one that is recorded. */
function workedLists(seen: Observation): Map<string, Ids> {
  const lists = toldLists(seen);
  return new Map(
    voters(seen).map(({ id }) => {
      const list = lists.get(id);
      return [id, list === undefined ? voterIds(seen) : new Set(idsIn(list))];
    }),
  );
}

/**
 * S6: an id that nobody has is in no majority, and a server that takes it over is, in each list that names it. A list from before the
 * last change and the recorded one may share no quorum then, so not both may be in use, nor be in a zoo.cfg for the next start.
 */
export function apartOnceTaken(seen: Observation): Refusal | undefined {
  const now = voterIds(seen);
  const written = voters(seen).filter((m) => toldLists(seen).has(m.id))
    .flatMap((m) => detailsOf(seen.nodes[m.node ?? ""]).written ?? []);
  const lists = [...workedLists(seen).values(), ...written.map((list): Ids => new Set(idsIn(list)))];
  const other = lists.some((list) => told(list) === told(now))
    ? lists.find((list) => !shareQuorum(list, now))
    : undefined;
  return other && {
    ...apart(other, now),
    unblock:
      "first repair other servers; the next run then gives all servers the list that is recorded in /quorate",
  };
}

const inBoth = (list: Ids, up: Ids): number => [...list].filter((id) => up.has(id)).length;
const isMajority = (list: Ids, up: Ids): boolean => quorumOf(list.size, inBoth(list, up)).margin >= 0;

/** `NAME HIGHEST server.1=…` becomes `NAME HIGHEST`; an id that was given stays given. */
const forgetList = inShell(
  'set /quorate "NAME HIGHEST": the first two words of `get /quorate`, with HIGHEST raised to the highest id in the new list',
);

const apart = (list: Ids, next: Ids): Refusal => ({
  rule: "S6",
  evidence: `some servers would use the list ${told(list)} and others ${
    told(next)
  }: each group could elect its own leader`,
  unblock:
    "restarts in turn could split the ensemble, so change the list by hand during a short outage. Set policy.paused: true, and stop ZooKeeper on all " +
    "servers of both lists. Write the same list into each zoo.cfg. It may name only servers that served until the stop, and must include the last leader. " +
    `Start the leader and then the other servers of that list, and keep the rest stopped. Remove the list from /quorate: ${forgetList}. Finally, remove policy.paused`,
  reason: { kind: "listsApart", lists: [[...list].sort(), [...next].sort()] },
  preconditions: [{ kind: "changedByHand", what: "listsApart" }],
});

const nobodySpared = (list: Ids, serve: Ids, free: readonly string[]): Refusal => {
  const former = free.filter((id) => list.has(id));
  const { needed, healthy } = quorumOf(list.size, inBoth(list, serve));
  return {
    rule: "S6",
    evidence:
      `the change restarts servers, but the quorum needs every server that is up: ${healthy} of the servers ${
        told(list)
      } serve, and ${needed} are needed. The service would stop during each restart (no data is at risk)`,
    unblock: list.size < 3
      ? 'if a short outage is acceptable, change the list by hand: docs/zookeeper.md has the steps under "One or two servers". Or let ' +
        "ZooKeeper manage the member list (membership: dynamic)"
      : former.length > 0
      ? `server ${
        told(former)
      } is no longer a member, but its vote is still counted. Add another node, which can take over that server id. Alternatively, during a planned outage, keep that ` +
        "server stopped, stop all others, remove it from each zoo.cfg, and start them"
      : "first repair other servers; `quorate status` names the unhealthy ones",
    reason: { kind: "serverNeeded", members: [...list].sort(), needed, healthy },
    preconditions: [
      list.size < 3
        ? { kind: "changedByHand", what: "twoServers" }
        : former.length > 0
        ? { kind: "freeNode" }
        : { kind: "serviceWorks", member: [...list].find((id) => !serve.has(id)) },
    ],
  };
};

/**
 * Who leads may be no member any more, on a host that cannot be seen: who has the list of the record would not follow it. It
 * could only be one whom somebody still counts.
 */
function leadsUnseen(seen: Observation): Refusal | undefined {
  if (freeIds(seen).length === 0 || seen.members.some((m) => m.leader)) return undefined;
  return {
    rule: "S24",
    evidence:
      "it is unknown which server is the leader. If the leader is a former member, servers with the new list could not follow that leader",
    unblock:
      "make the hosts of former members reachable, or stop ZooKeeper on those hosts; the next run continues",
    reason: { kind: "leaderNotSeen" },
  };
}

/** S6: without this server, which others count, each of those that serve finds a majority by its own list. */
export function missed(seen: Observation, id: string): Refusal | undefined {
  const up = without(voting(seen), id);
  const lists = [...toldLists(seen)].filter(([one]) => up.has(one)).map(([, list]): Ids =>
    new Set(idsIn(list))
  );
  const short = lists.find((list) => list.has(id) && !isMajority(list, up));
  return short && {
    rule: "S6",
    evidence: `server ${id} would have to stop. Then ${inBoth(short, up)} of the servers ${
      told(short)
    } would serve, and ${quorumOf(short.size, 0).needed} are needed`,
    unblock: byHand(seen, id, short, up) ??
      "first repair other servers; `quorate status` names the unhealthy ones",
    reason: {
      kind: "serverNeeded",
      members: [...short].sort(),
      needed: quorumOf(short.size, 0).needed,
      healthy: inBoth(short, up),
      without: id,
    },
    preconditions: [{ kind: "serviceWorks", member: [...short].find((one) => one !== id && !up.has(one)) }],
  };
}

/**
 * S24: `missed` judges only by the lists that are known. A restart is checked again on the node, but a fence is not. So no
 * server that may run is fenced while another one may need its vote by an older list.
 */
export function mayBeMissed(
  options: ZooKeeperOptions,
  seen: Observation,
  member: Member,
): Refusal | undefined {
  if (!hasRecordedList(seen) || seen.nodes[member.node ?? ""]?.process === "no") return undefined;
  const silent = voters(seen).find((v) => v.id !== member.id && mayUseOlderList(seen, v));
  return silent && {
    rule: "S24",
    evidence: `it is unknown which list of servers ${
      nameOf(silent)
    } uses, so the quorum may need the vote of server ${member.id}`,
    unblock: toSpare(options, seen, silent),
    reason: { kind: "listNotSeen", member: silent.id },
  };
}

/**
 * Those with the recorded list cannot follow a leader that is no member any more. They would another one, but that it is
 * this that ails them is nothing that could be proven from outside.
 */
function byHand(seen: Observation, stray: string, counted: Ids, up: Ids): string | undefined {
  const others = voters(seen).filter((member) => {
    const f = member.node === undefined ? undefined : seen.nodes[member.node];
    return member.health === "unhealthy" && f?.process === "yes" && counted.has(member.id) &&
      detailsOf(f).written === listText(seen.members) && detailsOf(f).restartDue === undefined;
  });
  const former = seen.members.every((m) => m.id !== stray);
  if (!former || !isMajority(counted, new Set([...up, ...others.map((m) => m.id)]))) return undefined;
  const names = others.map((m) => m.node).join(", ");
  const node = strayLeader(seen);
  return `the leader, server ${stray} on ${node}, is no longer a member, so ${names} cannot follow it. Check that \`quorate status\` shows no other problem on them. ` +
    `Then stop ZooKeeper on ${node}, and keep it stopped until another server is the leader. If none becomes the leader, start ZooKeeper on ${node} again`;
}
