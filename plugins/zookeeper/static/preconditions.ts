/**
 * What must hold before the list of a static ensemble changes: the settings allow it, every server can get the new list, and
 * the last change has ended.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  allObjections,
  type Change,
  CHANGING_MEMBERS,
  type HostNode,
  type Member,
  memberOn,
  NO_RESTART,
  type Objection,
  type Observation,
  type Refusal,
  voters,
} from "quorate";
import { isTrue } from "../check/member_list.ts";
import { detailsOf } from "../details.ts";
import type { ZooKeeperOptions } from "../options.ts";
import { restartsByHand } from "../restart_advice.ts";
import { allowConf, confByHand, shrinkByHand, toLearnItsList } from "./advice.ts";
import { hasRecordedList, hasTheList, needsRecordedList, vacated, withholdsList } from "./server_list.ts";

const USE_DYNAMIC = advise({ set: "membership: dynamic" });

const restoreList = ({ node }: Member): AdviceText =>
  advise({ restore: "the list", in: "zoo.cfg", on: node }, NO_RESTART);

export type Membership = Extract<Change, { readonly case: "add" | "remove" | "replace" }>;
const leavingMember = (change: Membership): Member | undefined =>
  change.case === "add" ? undefined : change.member;

/** Whether the change begins with the fence of the leaving member: its host is reachable, and it does not serve. */
export function fencedFirst(change: Membership, seen: Observation): boolean {
  if (change.case === "add" || (change.case === "replace" && !change.dead)) return false;
  const { health, node } = change.member;
  return health !== "healthy" && node !== undefined && seen.nodes[node]?.reached === true;
}

/**
 * Refuses a latch during a change of the list. A latch counts as proof that all its voters have the recorded list
 * (`hasTheList`).
 */
export function earlyLatchForbids(options: ZooKeeperOptions, seen: Observation): Refusal | undefined {
  const late = voters(seen).find((member) => hasTheList(seen, member) !== "yes");
  if (late === undefined || !hasRecordedList(seen)) return undefined;
  return {
    rule: "S7",
    evidence:
      `it is not known yet whether ${
        late.node ?? `server ${late.id}`
      } uses the list of servers recorded in /quorate, ` +
      "so Quorate cannot record its identity yet",
    unblock: advise({ note: "the next run continues once that server uses the recorded list" }),
    ...withholdsList(seen, late) && confByHand(options, seen),
    reason: { kind: "listNotSeen", member: late.id },
  };
}

/** Refuses if a server has `reconfigEnabled`, because it then ignores the list in zoo.cfg. */
export function reconfigEnabledForbids(seen: Observation): Refusal | undefined {
  for (const member of voters(seen)) {
    const there = member.node === undefined ? undefined : seen.nodes[member.node]?.settings;
    if (there === undefined) continue;
    if (isTrue(there.reconfigEnabled)) {
      return {
        rule: "S22",
        evidence:
          `${member.node} runs with reconfigEnabled=true, but the options say that the ensemble is static`,
        unblock: advise(
          USE_DYNAMIC,
          "alternatively",
          { unset: ["reconfigEnabled", "each zoo.cfg"], which: "needs a restart" },
        ),
        effect: restartsByHand(USE_DYNAMIC),
        remedies: [{ do: "set", key: "options.membership", value: "dynamic" }],
        reason: { kind: "unsupported", what: "reconfigEnabled", node: member.node },
      };
    }
  }
  return undefined;
}

/**
 * Why each server cannot get the new list. Only the first objection of each server is reported, because the
 * others follow from it.
 */
export function unreadyServers(
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
  change: Membership,
  seen: Observation,
): Objection | undefined {
  const firstOf = (among: readonly Member[]): Objection | undefined =>
    listUnread(options, change, seen, among) ?? unfinished(options, nodes, change, seen, among) ??
      isDown(change, seen, among);
  const first = firstOf(voters(seen));
  if (first === undefined) return undefined;
  const all = [first, ...voters(seen).map((member) => firstOf([member]))];
  // The advice for a forbidden `conf` covers all servers.
  const conf = all.find((r) => r?.reason?.kind === "unsupported");
  return allObjections(all.filter((r) => r === conf || r?.reason?.kind !== "unsupported"));
}

/** Each remaining server must be reachable for the new list, and must report the list that it uses. */
function listUnread(
  options: ZooKeeperOptions,
  change: Membership,
  seen: Observation,
  among: readonly Member[],
): Objection | undefined {
  const leaving = leavingMember(change);
  // Skip a member that only the plan predicts, because it has reported nothing yet.
  const existing = among.filter((member) => /^\d+$/.test(member.id));
  const unreachable = existing.find((member) =>
    member.id !== leaving?.id && seen.nodes[member.node ?? ""]?.reached !== true
  );
  if (unreachable !== undefined) {
    const name = unreachable.node ?? `server ${unreachable.id}`;
    // If two servers are dead, each would keep an old list while the other is removed, so only a manual
    // change helps.
    const ifGone = leaving?.health === "unhealthy"
      ? shrinkByHand(options, seen)
      : advise({ replaceMember: [name, "another node"] }, { note: "that has to come first" });
    return {
      rule: "S24",
      evidence: `${name} cannot be reached, but it must get the new list of servers`,
      unblock: advise(
        unreachable.node === undefined ? { listHost: `the host of ${name}` } : { bringBack: name },
        { if: "it is gone for good", do: ifGone },
      ),
      reason: { kind: "memberSilent", member: unreachable.id, node: unreachable.node },
    };
  }
  for (const member of existing) {
    const facts = seen.nodes[member.node ?? ""];
    if (facts?.reached !== true) continue;
    if (member.health !== "healthy" || detailsOf(facts).running !== undefined) continue;
    // The server began to serve after its own check, but before its peers were asked about it.
    const { process, view } = facts;
    if (process === "yes" && view !== undefined && view.linearizable !== "yes" && view.local !== "unknown") {
      return {
        rule: "S24",
        evidence: `${member.node} was not serving yet when Quorate asked which list of servers it uses`,
        unblock: advise(
          { nothing: "the next run asks again" },
          { note: "`quorate status` shows the server's state" },
        ),
        reason: { kind: "listNotSeen", member: member.id },
        passes: true,
      };
    }
    // In a plan that looks ahead, a started server has a process but no view.
    if (process === "unknown") {
      return {
        rule: "S24",
        evidence:
          `it is unknown which list of servers ${member.node} uses, because the processes on that node cannot be listed`,
        unblock: advise({ findOut: "why its processes cannot be listed" }, ":", { see: "quorate status" }),
        reason: { kind: "unreadable", node: facts.node, what: "processes" },
      };
    }
    if (view !== undefined) {
      return {
        rule: "S22",
        evidence:
          `${member.node} does not answer the four-letter command 'conf', so it is unknown which list of servers it uses`,
        ...allowConf(options, seen, member),
        reason: { kind: "unsupported", what: "confNotAllowed", node: member.node },
      };
    }
  }
  return undefined;
}

/** A stopped server would not get the new list, and a joining server needs a majority of that list to follow the leader. */
function isDown(
  change: Membership,
  seen: Observation,
  among: readonly Member[],
): Refusal | undefined {
  const leaving = leavingMember(change);
  const member = among.find(({ id, node, health, maintenance }) =>
    id !== leaving?.id && health !== "healthy" && node !== undefined &&
    (maintenance || seen.nodes[node]?.process === "no")
  );
  // A member without its data is not repaired during a join (S8).
  const waits = change.case === "add" && memberOn(seen, change.node.name) !== undefined &&
    ["empty", "blank"].includes(seen.nodes[member?.node ?? ""]?.data.state ?? "");
  return member && {
    rule: "S7",
    evidence: `${member.node} is down, but it must receive the new list of servers`,
    unblock: waits
      ? advise(
        { removeMember: change.node.name },
        { once: `Quorate has repaired ${member.node}`, addMember: change.node.name },
      )
      : advise("first", { repair: `${member.node}` }),
    ...(waits ? { remedies: [{ do: "removeMember", node: change.node.name }] } : {}),
    reason: {
      kind: "marginAtRisk",
      step: change.case,
      of: change.case === "remove" ? change.member.id : change.node.name,
      members: [member.id],
    },
  };
}

/** One change at a time: all servers must use the recorded list, unless a vacated id is about to be reused. */
function unfinished(
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
  change: Membership,
  seen: Observation,
  among: readonly Member[],
): Refusal | undefined {
  const leaving = leavingMember(change);
  // A server that can be restarted gets the recorded list in the first steps of this change.
  const late = vacated(seen, nodes, options) !== undefined
    ? undefined
    : among.find((member) =>
      member.id !== leaving?.id && member.health !== "healthy" && hasTheList(seen, member) !== "yes" &&
      !needsRecordedList(seen, member)
    );
  if (late !== undefined) {
    return {
      rule: "S7",
      evidence:
        `it is unknown whether ${
          late.node ?? `server ${late.id}`
        } has the list of servers recorded in /quorate. ` +
        "The next change starts only when all servers have that list",
      unblock: advise({ repair: late.node ?? `server ${late.id}` }),
      reason: { kind: "listNotSeen", member: late.id },
    };
  }
  const isAmong = leaving !== undefined &&
    (leaving.role !== "voter" || among.some(({ id }) => id === leaving.id));
  if (isAmong && !fencedFirst(change, seen) && hasTheList(seen, leaving) === "unknown") {
    // No check can show the list on the former disk of a reinstalled host, so the last change stays unfinished.
    const isReinstalled = change.case === "remove" && change.diskMayReturn === true;
    return {
      rule: isReinstalled ? "S7" : "S24",
      evidence:
        `it is unknown whether ${
          leaving.node ?? `server ${leaving.id}`
        } has the list of servers from the last change: ` +
        "with an older one it could become a second leader",
      unblock: isReinstalled
        ? advise({ bringBack: "its former disk" }, {
          if: "it is gone for good",
          do: shrinkByHand(options, seen),
        })
        : toLearnItsList(options, leaving, seen),
      reason: { kind: "listNotSeen", member: leaving.id },
    };
  }
  // Without a list in /quorate, the running lists count as the recorded list. Find a server whose zoo.cfg was
  // edited since its start.
  const edited = among.filter((member) => member.id !== leaving?.id).find((member) => {
    const there = detailsOf(seen.nodes[member.node ?? ""]);
    return there.servers === undefined && there.written !== undefined && there.running !== undefined &&
      there.written !== there.running;
  });
  return edited === undefined ? undefined : {
    rule: "S2",
    evidence:
      `the list of servers in zoo.cfg on ${edited.node} differs from the list that the running server uses`,
    unblock: advise(
      { note: "all servers need the same list" },
      ":",
      restoreList(edited),
      { to: "change the list by hand", write: ["the same list", "every zoo.cfg"], which: "needs a restart" },
      CHANGING_MEMBERS,
    ),
    effect: restartsByHand(restoreList(edited)),
    reason: { kind: "listEdited", member: edited.id, node: edited.node },
    preconditions: [{ kind: "hostSetting", node: edited.node, setting: "server.N" }],
  };
}
