/**
 * Refuses changes to the list of a static ensemble if its settings do not allow them (S22), or if they would cost the
 * quorum (S6). Each server that gets the new list is restarted, so the others must hold the quorum without it, by every
 * list that is in use. Any two lists must share a quorum (`server_list.ts` has the argument).
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  allObjections,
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
import {
  idReuseForbids,
  type Ids,
  plus,
  type Roll,
  rollingRestartForbids,
  stopForbids,
  unknownListForbidsFence,
  voterIds,
  without,
} from "./quorum_cost.ts";
import type { ZooKeeperOptions } from "../options.ts";
import {
  canVacate,
  listText,
  needsRecordedList,
  retiredId,
  SERVERS,
  serving,
  uncheckedNodes,
  vacated,
} from "./server_list.ts";
import { FORMER } from "../upgrade/interrupted.ts";
import { finishByHand, hostLabel, orPause } from "./advice.ts";
import { confRestartsForbid, withConfAllowed } from "./conf_word.ts";
import { pauses, pausesToGrow } from "./pause.ts";
import {
  earlyLatchForbids,
  fencedFirst,
  type Membership,
  reconfigEnabledForbids,
  unreadyServers,
} from "./preconditions.ts";
import { lacksLeadersList, stillCounted, unfencedIdForbids } from "./reused_ids.ts";

/** Why a static ensemble forbids this change of its members, or undefined. */
export function staticForbids(
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
  change: Change,
  observed: Observation,
): Objection | undefined {
  const seen = withoutReinstalledHost(withConfAllowed(options, change, observed), change);
  const judge = (given: ZooKeeperOptions): Objection | undefined =>
    forbids(given, nodes, change, seen) ?? confRestartsForbid(given, change, seen);
  const refusal = judge(options);
  if (refusal?.rule !== "S6" || options.allowPause) return refusal;
  // The pause is advised only if it lifts the refusal.
  return judge({ ...options, allowPause: true }) === undefined ? orPause(refusal) : refusal;
}

/**
 * Treats the server of a reinstalled host as lost. That host can neither show the list on the server's former
 * disk, nor fence that disk.
 */
function withoutReinstalledHost(seen: Observation, change: Change): Observation {
  const facts = change.case === "remove" && change.diskMayReturn && seen.nodes[change.member.node ?? ""];
  return facts ? { ...seen, nodes: { ...seen.nodes, [facts.node]: { ...facts, reached: false } } } : seen;
}

function forbids(
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
  change: Change,
  seen: Observation,
): Objection | undefined {
  if (seen.state !== "held") return undefined;
  if (change.case === "repairCrashed" || change.case === "repairConfig" && !change.latchOnly) {
    const refusal = lacksLeadersList(change.node, seen);
    if (refusal !== undefined) return refusal;
  }
  switch (change.case) {
    case "retire":
      return stillCounted(options, change.node, seen);
    case "task":
      // A requested stop or restart tests this on the node (`mustBeSpare`).
      return change.disturbs && change.requested === undefined && seen.quorum.voters >= 3
        ? stopForbids(seen, change.member.id)
        : undefined;
    case "rebuild": {
      // The servers may still count a former member, so the recorded list alone does not show whether this
      // server can be stopped.
      if (seen.quorum.voters < 3) return undefined;
      const refusal = stopForbids(seen, change.member.id);
      if (refusal === undefined) return unknownListForbidsFence(options, seen, change.member);
      return { ...refusal, unblock: finishByHand(options, seen, change.member) ?? refusal.unblock };
    }
    case "repairConfig":
      if (change.latchOnly) {
        return change.settings[FORMER] === undefined ? earlyLatchForbids(options, seen) : undefined;
      }
      // With fewer than three voters, the general quorum rule gives better advice.
      if (change.settings[SERVERS] === undefined) {
        return change.mayStop || seen.quorum.voters < 3 ? undefined : stopForbids(seen, change.member.id);
      }
      // A server that gets the leader's list (`listToJoin`) does not serve yet, so its restart costs no vote.
      if (change.settings[SERVERS] !== listText(seen.members)) return undefined;
      return rollingRestartForbids(
        seen,
        [{
          list: voterIds(seen),
          whom: lateIds(seen, change.member),
          pauses: pauses({ seen, nodes, options }),
        }],
        serving(seen),
        retiredId(seen, nodes, options),
      );
    case "add":
    case "remove":
    case "replace":
      // An observer is in no list but its own, unless it reuses an id.
      if (change.case === "remove" && change.member.role !== "voter") {
        return unfencedIdForbids(change.member, seen) ?? stopForbids(seen, change.member.id) ??
          unknownListForbidsFence(options, seen, change.member);
      }
      // The costs of a change can be computed only if the list of every server is known.
      return reconfigEnabledForbids(seen) ?? allObjections([
        unreadyServers(options, nodes, change, seen) ?? restartsForbid(options, nodes, change, seen),
        cannotYield(options, nodes, change, seen),
      ]);
    default:
      return undefined;
  }
}

/** The servers that still need the recorded list (`finishRoll`). */
const lateIds = (seen: Observation, also?: Member): Ids =>
  new Set(
    voters(seen).filter((member) => member.id === also?.id || needsRecordedList(seen, member)).map((member) =>
      member.id
    ),
  );

/** Judges each rolling restart of a change, in their order. */
function restartsForbid(
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
  change: Membership,
  seen: Observation,
): Refusal | undefined {
  const now = voterIds(seen);
  const serve = serving(seen);
  const joining = change.case === "remove" ? undefined : memberOn(seen, change.node.name);
  const id = joining?.id ?? derive("nextId", seen, options, nodes) ?? "the next";
  // An interrupted change is finished first, unless the new server reuses the id that it has vacated.
  const vacatedId = vacated(seen, nodes, options);
  const reusesId = joining === undefined && id === vacatedId &&
    (change.case === "add" || (change.case === "replace" && !change.dead));
  const refusal = reusesId ? idReuseForbids(seen) : undefined;
  if (refusal !== undefined) return refusal;
  const roll = (list: Ids, leaving?: Member): Roll => ({
    list,
    pauses: pauses({ seen, nodes, options }, leaving),
  });
  const afterPendingRestarts = (up: Ids, ...next: readonly Roll[]) => {
    const first = vacatedId === undefined ? [{ ...roll(now), whom: lateIds(seen) }] : [];
    return rollingRestartForbids(seen, [...first, ...next], up, vacatedId);
  };
  // A server that does not serve is fenced first, so the lists that still name it are harmless.
  const leaves = (member: Member): Refusal | undefined =>
    fencedFirst(change, seen)
      ? rollingRestartForbids(
        seen,
        [roll(without(now, member.id), member)],
        without(serve, member.id),
        member.id,
      )
      : afterPendingRestarts(serve, roll(without(now, member.id), member));
  switch (change.case) {
    case "add":
      return afterPendingRestarts(plus(serve, id), {
        list: plus(now, id),
        pauses: pausesToGrow({ seen, nodes, options }),
      });
    case "remove": {
      const refusal = leaves(change.member);
      // If the former disk may return, no other disk may get its id.
      const mayKeepId = change.member.health !== "healthy" && !change.diskMayReturn;
      return !mayKeepId || refusal?.reason?.kind !== "serverNeeded"
        ? refusal
        : { ...refusal, unblock: advise(withoutDisk(change.member), "otherwise", refusal.unblock) };
    }
    case "replace": {
      const { member, dead, oldNode } = change;
      if (!dead) {
        return afterPendingRestarts(plus(serve, id), { list: plus(now, id) }, {
          list: without(plus(now, id), member.id),
        });
      }
      // The new server reuses the id, so no list becomes shorter, and no earlier change has to be finished.
      if (canVacate(seen, member, oldNode, nodes)) {
        return rollingRestartForbids(seen, [{ list: now }], plus(serve, member.id), undefined);
      }
      // Otherwise the dead server leaves first. If the list can shrink, it can also grow again.
      const refusal = leaves(member);
      const hosts = [hostLabel(member), ...uncheckedNodes(seen, nodes)];
      return refusal && {
        ...refusal,
        unblock: advise(
          { bringBack: hosts.join(", "), with: `the data of server ${member.id}` },
          ".",
          { note: "Quorate then sets that data aside, and gives the id to the new server" },
          "alternatively",
          { addMember: "the old node" },
          "and",
          { wait: "until it is repaired" },
          ";",
          withoutDisk(member),
        ),
      };
    }
  }
}

/**
 * Refuses a change if a leaving leader cannot be made to step down. Servers with the new list do not follow a
 * leader that the list lacks, and only a stop on its host ends its leadership (`yieldFirst`).
 */
function cannotYield(
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
  change: Membership,
  seen: Observation,
): Refusal | undefined {
  if (change.case !== "remove") return undefined;
  const member = change.member;
  if (!member.leader || seen.nodes[member.node ?? ""]?.reached || pauses({ seen, nodes, options }, member)) {
    return undefined;
  }
  const host = hostLabel(member);
  return {
    rule: "S24",
    evidence:
      `${host} cannot be reached, but its server is the leader, and must be stopped before its removal`,
    unblock: advise(
      { reach: host },
      "or",
      { restart: "ZooKeeper there", soThat: "another server becomes the leader" },
    ),
    effect: {
      does: "restarts",
      nodes: [host],
      byHand: true,
      otherwise: advise({ reach: host }),
    },
    reason: { kind: "memberSilent", member: member.id, node: member.node },
  };
}

/** Advice for a server that has lost only its disk. It keeps its id and address, so no list has to change. */
const withoutDisk = ({ id }: Member): AdviceText =>
  advise({
    if: `only the disk of server ${id} is gone`,
    manual: ["zookeeper.md", "A server without its disk"],
    which: "starts that server again on an empty disk, at the same address",
  });
