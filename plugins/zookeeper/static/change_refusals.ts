/**
 * Refuses changes to the list of a static ensemble if its settings do not allow them (S22), or if they would cost the
 * quorum (S6). Each server that gets the new list is restarted, so the others must hold the quorum without it, by every
 * list that is in use. Any two lists must share a quorum (`server_list.ts` has the argument).
 *
 * @module
 */
import {
  type Change,
  type HostNode,
  type Member,
  memberOn,
  type Objection,
  type Observation,
  type Refusal,
  voters,
} from "quorate";
import { derive } from "../late_values.ts";
import { votersIn, withRestarts } from "../restart_advice.ts";
import {
  apartOnceTaken,
  costs,
  type Ids,
  missed,
  plus,
  type Roll,
  voterIds,
  without,
} from "./quorum_cost.ts";
import type { ZooKeeperOptions } from "../options.ts";
import { isTrue } from "../check/member_list.ts";
import { canVacate, hasTheList, isLate, listText, SERVERS, serving, unseen, vacated } from "./server_list.ts";
import { FORMER } from "../upgrade/interrupted.ts";
import { detailsOf } from "../details.ts";
import {
  allowConf,
  confByHand,
  finishByHand,
  nameOf,
  orPause,
  shrinkByHand,
  toLearnItsList,
} from "./advice.ts";
import { pauses, pausesToGrow } from "./pause.ts";
import { atLarge, lacksLeadersList, stillCounted } from "./reused_ids.ts";

/** Why this change must not be made, or undefined. Asked of changes that concern members. */
export function staticForbids(
  o: ZooKeeperOptions,
  nodes: readonly HostNode[],
  change: Change,
  seen: Observation,
): Objection | undefined {
  const stop = forbids(o, nodes, change, seen);
  if (stop?.rule !== "S6" || o.allowPause) return stop;
  // The pause is advised only if it lifts the refusal.
  return forbids({ ...o, allowPause: true }, nodes, change, seen) === undefined ? orPause(stop) : stop;
}

function forbids(
  o: ZooKeeperOptions,
  nodes: readonly HostNode[],
  change: Change,
  seen: Observation,
): Objection | undefined {
  if (seen.state !== "held") return undefined;
  if (change.case === "repairCrashed" || change.case === "repairConfig" && !change.latchOnly) {
    const stop = lacksLeadersList(change.node, seen);
    if (stop !== undefined) return stop;
  }
  const unread = listUnread.bind(undefined, o);
  switch (change.case) {
    case "retire":
      return stillCounted(o, change.node, seen);
    case "task":
      // A requested stop or restart tests this on the node (`mustBeSpare`).
      return change.disturbs && change.requested === undefined && seen.quorum.voters >= 3
        ? missed(seen, change.member.id)
        : undefined;
    case "rebuild": {
      // The servers may still count a former member, so the record alone does not show whether this one can be spared.
      const stop = seen.quorum.voters < 3 ? undefined : missed(seen, change.member.id);
      return stop && { ...stop, unblock: finishByHand(o, seen, change.member) ?? stop.unblock };
    }
    case "repairConfig":
      if (change.latchOnly) return change.settings[FORMER] === undefined ? halfway(o, seen) : undefined;
      // Of fewer than three the engine's own rule has the better word.
      if (change.settings[SERVERS] === undefined) {
        return change.mayStop || seen.quorum.voters < 3 ? undefined : missed(seen, change.member.id);
      }
      // It serves nothing, and joins with the list that the leader has (`listToJoin`).
      if (change.settings[SERVERS] !== listText(seen.members)) return undefined;
      return costs(
        seen,
        [{
          list: voterIds(seen),
          whom: lateIds(seen, change.member),
          pauses: pauses({ seen, nodes, options: o }),
        }],
        serving(seen),
        vacated(seen, nodes, o),
      );
    case "add":
    case "remove":
    case "replace":
      // Who does not vote yet is in nobody's list but its own, unless it takes an id over.
      if (change.case === "remove" && change.member.role !== "voter") {
        return atLarge(change.member, seen) ?? missed(seen, change.member.id);
      }
      return fixed(seen) ?? unread(change, seen) ?? unfinished(o, nodes, change, seen) ??
        isDown(change, seen) ?? rolls(o, nodes, change, seen) ?? cannotYield(o, nodes, change, seen);
    default:
      return undefined;
  }
}

type Membership = Extract<Change, { readonly case: "add" | "remove" | "replace" }>;
const leaver = (change: Membership): Member | undefined => change.case === "add" ? undefined : change.member;

/** Those that are given the list before anything else (`finishRoll`). */
const lateIds = (seen: Observation, also?: Member): Ids =>
  new Set(voters(seen).filter((m) => m.id === also?.id || isLate(seen, m)).map((m) => m.id));

/**
 * What it changes begins with the fence of who leaves: it can be reached and does not serve. Of whom it is not known whether
 * it serves is not replaced as dead, so it stays until the other has come.
 */
function fencedFirst(change: Membership, seen: Observation): boolean {
  if (change.case === "add" || (change.case === "replace" && !change.dead)) return false;
  const { health, node } = change.member;
  return health !== "healthy" && node !== undefined && seen.nodes[node]?.reached === true;
}

/** The lists that a change makes, one after the other. */
function rolls(
  o: ZooKeeperOptions,
  nodes: readonly HostNode[],
  change: Membership,
  seen: Observation,
): Refusal | undefined {
  const now = voterIds(seen);
  const serve = serving(seen);
  const joining = change.case === "remove" ? undefined : memberOn(seen, change.node.name);
  const id = joining?.id ?? derive("nextId", seen, o, nodes) ?? "the next";
  // What was not finished is finished first, unless a server takes over the place that it has left.
  const ghost = vacated(seen, nodes, o);
  const takes = joining === undefined && id === ghost &&
    (change.case === "add" || (change.case === "replace" && !change.dead));
  const stop = takes ? apartOnceTaken(seen) : undefined;
  if (stop !== undefined) return stop;
  const roll = (list: Ids, leaving?: Member): Roll => ({
    list,
    pauses: pauses({ seen, nodes, options: o }, leaving),
  });
  const through = (up: Ids, ...next: readonly Roll[]) => {
    const first = ghost === undefined ? [{ ...roll(now), whom: lateIds(seen) }] : [];
    return costs(seen, [...first, ...next], up, ghost);
  };
  // One that does not serve is fenced first, and then no list with it can do harm.
  const leaves = (m: Member): Refusal | undefined =>
    fencedFirst(change, seen)
      ? costs(seen, [roll(without(now, m.id), m)], without(serve, m.id), m.id)
      : through(serve, roll(without(now, m.id), m));
  switch (change.case) {
    case "add":
      return through(plus(serve, id), {
        list: plus(now, id),
        pauses: pausesToGrow({ seen, nodes, options: o }),
      });
    case "remove": {
      const stop = leaves(change.member);
      return change.member.health === "healthy" || stop?.reason?.kind !== "serverNeeded"
        ? stop
        : { ...stop, unblock: `${withoutDisk(change.member)}. Else ${stop.unblock}` };
    }
    case "replace": {
      const { member, dead, oldNode } = change;
      if (!dead) {
        return through(plus(serve, id), { list: plus(now, id) }, { list: without(plus(now, id), member.id) });
      }
      // Its id is taken over by the one that comes: nobody's list becomes shorter on the way, and none is finished before.
      if (canVacate(seen, member, oldNode, nodes)) {
        return costs(seen, [{ list: now }], plus(serve, member.id), undefined);
      }
      // Else it goes first, and whatever list can be made shorter can be made longer again.
      const stop = leaves(member);
      const hosts = [nameOf(member), ...unseen(seen, nodes)];
      return stop && {
        ...stop,
        unblock:
          `bring ${
            hosts.join(", ")
          } back, with the data of server ${member.id}. Quorate then moves that data away, and ` +
          `gives the id to the new server. Or keep the old node in the members list until it is repaired; ${
            withoutDisk(member)
          }`,
      };
    }
  }
}

/** No server with the new list follows a leader that the list lacks, and only a stop on its host makes it yield (`yieldFirst`). */
function cannotYield(
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
  change: Membership,
  seen: Observation,
): Refusal | undefined {
  if (change.case !== "remove") return undefined;
  const m = change.member;
  if (!m.leader || seen.nodes[m.node ?? ""]?.reached || pauses({ seen, nodes, options }, m)) return undefined;
  return {
    rule: "S24",
    evidence: `${
      nameOf(m)
    } cannot be reached, but its server is the leader, and must be stopped before its removal`,
    unblock: `make ${
      nameOf(m)
    } reachable, or restart ZooKeeper there so that another server becomes the leader`,
    reason: { kind: "memberSilent", member: m.id, node: m.node },
  };
}

/** Its id and address stay, so nobody needs another list. */
const withoutDisk = ({ id }: Member): string =>
  `if only the disk of server ${id} is gone, start that server again on an empty disk, at the same address: ` +
  'docs/recovery.md has the steps under "A server without its disk"';

/** A latch with these voters says that all of them have had the list (`hasTheList`). */
function halfway(o: ZooKeeperOptions, seen: Observation): Refusal | undefined {
  const changed = Object.values(seen.nodes).some((f) => detailsOf(f).servers !== undefined);
  const late = voters(seen).find((m) => hasTheList(seen, m) !== "yes");
  if (late === undefined || !changed) return undefined;
  const facts = seen.nodes[late.node ?? ""];
  // No later run learns the list of a server that serves and does not answer `conf`.
  const isSilent = facts?.view?.linearizable === "yes" && detailsOf(facts).running === undefined;
  return {
    rule: "S7",
    evidence:
      `it is not known yet whether ${
        late.node ?? `server ${late.id}`
      } uses the list of servers recorded in /quorate, ` +
      "so Quorate cannot write a latch yet",
    unblock: isSilent
      ? confByHand(o, seen)
      : "the next run continues once that server uses the recorded list",
    reason: { kind: "listNotSeen", member: late.id },
  };
}

/** Settings with which its list is not its own. */
function fixed(seen: Observation): Refusal | undefined {
  for (const m of voters(seen)) {
    const there = m.node === undefined ? undefined : seen.nodes[m.node]?.settings;
    if (there === undefined) continue;
    if (isTrue(there.reconfigEnabled)) {
      return {
        rule: "S22",
        evidence: `${m.node} runs with reconfigEnabled=true, but the options say that the ensemble is static`,
        unblock: `set membership: dynamic. Or ${
          withRestarts("remove reconfigEnabled from zoo.cfg", votersIn(seen))
        }`,
        remedies: [{ do: "set", key: "options.membership", value: "dynamic" }],
        reason: { kind: "unsupported", what: "reconfigEnabled", node: m.node },
      };
    }
  }
  return undefined;
}

/** Every server that stays gets the new list, and it has to be known which one it works with. */
function listUnread(o: ZooKeeperOptions, change: Membership, seen: Observation): Objection | undefined {
  const leaves = leaver(change);
  // A member of a plan that does not exist yet has reported nothing.
  const existing = voters(seen).filter((m) => /^\d+$/.test(m.id));
  const away = existing.find((m) => m.id !== leaves?.id && seen.nodes[m.node ?? ""]?.reached !== true);
  if (away !== undefined) {
    const who = away.node ?? `server ${away.id}`;
    // Of two dead servers, each would keep the list from which the other one is removed.
    const ifGone = leaves?.health === "unhealthy" ? shrinkByHand(o, seen) : "replace it first";
    return {
      rule: "S24",
      evidence: `${who} cannot be reached, but it must get the new list of servers`,
      unblock: `${
        away.node === undefined ? `put the host of ${who} under \`nodes:\`` : `bring ${who} back`
      }. If it is gone for good, ${ifGone}`,
      reason: { kind: "memberSilent", member: away.id, node: away.node },
    };
  }
  for (const m of existing) {
    const facts = seen.nodes[m.node ?? ""];
    if (facts?.reached !== true) continue;
    if (m.health !== "healthy" || detailsOf(facts).running !== undefined) continue;
    // Others were asked about it a moment later, when it had come to serve.
    const { process, view } = facts;
    if (process === "yes" && view !== undefined && view.linearizable !== "yes" && view.local !== "unknown") {
      return {
        rule: "S24",
        evidence: `${m.node} was not serving yet when Quorate asked which list of servers it uses`,
        unblock: "nothing to do: the next run asks again; `quorate status` shows the server's state",
        reason: { kind: "listNotSeen", member: m.id },
        passes: true,
      };
    }
    // In a plan that looks ahead one that is started has a process, and tells nothing.
    if (process === "unknown") {
      return {
        rule: "S24",
        evidence:
          `it is unknown which list of servers ${m.node} uses, because the processes on that node cannot be listed`,
        unblock: "find out why its processes cannot be listed: `quorate status`",
        reason: { kind: "unreadable", node: facts.node, what: "processes" },
      };
    }
    if (view !== undefined) {
      return {
        rule: "S22",
        evidence:
          `${m.node} does not answer the four-letter command 'conf', so it is unknown which list of servers it uses`,
        ...allowConf(o, seen),
        reason: { kind: "unsupported", what: "confNotAllowed", node: m.node },
      };
    }
  }
  return undefined;
}

/** It would not get the new list, and a server that joins has to see a majority of that list follow the leader. */
function isDown(change: Membership, seen: Observation): Refusal | undefined {
  const leaves = leaver(change);
  const m = voters(seen).find(({ id, node, health, maintenance }) =>
    id !== leaves?.id && health !== "healthy" && node !== undefined &&
    (maintenance || seen.nodes[node]?.process === "no")
  );
  // Who has lost its data is not repaired beside one that has begun to join (S8).
  const waits = change.case === "add" && memberOn(seen, change.node.name) !== undefined &&
    ["empty", "blank"].includes(seen.nodes[m?.node ?? ""]?.data.state ?? "");
  return m && {
    rule: "S7",
    evidence: `${m.node} is down, but it must receive the new list of servers`,
    unblock: waits
      ? `remove ${change.node.name} from \`members:\` until Quorate has repaired ${m.node}, then add it again`
      : `first repair ${m.node}, or remove it from members:`,
    ...(waits ? { remedies: [{ do: "removeMember", node: change.node.name }] } : {}),
    reason: {
      kind: "marginAtRisk",
      step: change.case,
      of: change.case === "remove" ? change.member.id : change.node.name,
      members: [m.id],
    },
  };
}

/** One change at a time: every server works with the list that is recorded, but for one whose id is to be taken over. */
function unfinished(
  o: ZooKeeperOptions,
  nodes: readonly HostNode[],
  change: Membership,
  seen: Observation,
): Refusal | undefined {
  const leaves = leaver(change);
  // Those that can be given it are, as the first steps of this change.
  const late = vacated(seen, nodes, o) !== undefined
    ? undefined
    : voters(seen).find((m) =>
      m.id !== leaves?.id && m.health !== "healthy" && hasTheList(seen, m) !== "yes" && !isLate(seen, m)
    );
  if (late !== undefined) {
    return {
      rule: "S7",
      evidence:
        `it is unknown whether ${
          late.node ?? `server ${late.id}`
        } has the list of servers recorded in /quorate. ` +
        "The next change starts only when all servers have that list",
      unblock: `bring ${late.node ?? `server ${late.id}`} back`,
      reason: { kind: "listNotSeen", member: late.id },
    };
  }
  if (leaves !== undefined && !fencedFirst(change, seen) && hasTheList(seen, leaves) === "unknown") {
    return {
      rule: "S24",
      evidence:
        `it is unknown whether ${
          leaves.node ?? `server ${leaves.id}`
        } has the list of servers from the last change: ` +
        "with an older one it could become a second leader",
      unblock: toLearnItsList(o, leaves, seen),
      reason: { kind: "listNotSeen", member: leaves.id },
    };
  }
  // Without a list in /quorate, the lists that the servers run with are the record. A zoo.cfg that was edited differs.
  const edited = voters(seen).filter((m) => m.id !== leaves?.id).find((m) => {
    const there = detailsOf(seen.nodes[m.node ?? ""]);
    return there.servers === undefined && there.written !== undefined && there.running !== undefined &&
      there.written !== there.running;
  });
  return edited === undefined ? undefined : {
    rule: "S2",
    evidence:
      `the list of servers in zoo.cfg on ${edited.node} differs from the list that the running server uses`,
    unblock:
      `all servers need the same list: restore the list in zoo.cfg on ${edited.node}; no restart is needed. To change ` +
      `the list by hand, ${withRestarts("write the same list into every zoo.cfg", votersIn(seen))}`,
    reason: { kind: "listEdited", member: edited.id, node: edited.node },
  };
}
