/**
 * The repair options `rebuild` and `replace`, for a member that is unhealthy while the others hold the quorum.
 *
 * @module
 */
import type { Change } from "../../model/runs/change.ts";
import { caseKey, namedBy } from "../../model/runs/change_key.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { type Member, memberById, memberOn } from "../../model/facts/observation.ts";
import {
  distinct,
  keyOf,
  needsOperator,
  type Objection,
  preconditionsOf,
  type Refusal,
} from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import { isDead } from "../../rules/quorum/s05_health.ts";
import { joinBlocked } from "../../rules/quorum/s28_network.ts";
import { neverRan } from "../no_quorum/bootstrap.ts";
import { hostNode, type Input, isDesired } from "../input.ts";
import { lastingLeavingObjections, nodeObjection, objectionsTo, pauseObjections } from "../objections.ts";
import { holdsNothing } from "../repairs/rebuild.ts";
import { cannotRepair } from "../repairs/start_objection.ts";
import { type Attempt, type CandidateWay, isClosed } from "./candidate.ts";
import { lossInSameCluster } from "./loss.ts";
import { judgeAdvice } from "./manual_advice.ts";

/** The repair options for the members that a refusal names, if neither waiting nor a start has helped. */
export function memberWays(input: Input, { rule, reason, preconditions }: Refusal): readonly Attempt[] {
  // The cause is a setting or a certificate, so a new copy of the data would not help.
  if (preconditions?.some(({ kind }) => kind === "configured" || kind === "certificateValid")) return [];
  const { seen } = input;
  switch (reason?.kind) {
    case "memberSilent":
      return forDeadMember(input, memberById(seen, reason.member), [replacement]);
    case "unreachable":
      // A rejected key or login is no fault of the host.
      if (reason.trouble !== "unreachable") return [];
      return forDeadMember(input, memberOn(seen, reason.node), [replacement]);
    case "unsupported":
      // The service cannot start on the member's own host, but it may start on another.
      if (reason.what !== "start") return [];
      return forDeadMember(input, memberOn(seen, reason.node ?? ""), [replacement]);
    case "marginAtRisk":
      if (rule !== "S7") return [];
      return reason.members.flatMap((id) =>
        forDeadMember(input, memberById(seen, id), [rejoin, replacement])
      );
    case "dataMissing":
    case "wrongData":
    case "dataDamaged":
    case "damageUnproven":
      return withNewData(input, reason.node);
    case "unreadable":
      return reason.what === "data" ? withNewData(input, reason.node) : [];
    case "notServing":
      return restartHasFailed(input, reason.node) ? withNewData(input, reason.node) : [];
    case "triedInVain": {
      const failed = namedBy(reason.change);
      return failed.case === "repairCrashed" ? withNewData(input, failed.subject) : [];
    }
    default:
      return [];
  }
}

function forDeadMember(
  input: Input,
  member: Member | undefined,
  ways: readonly (typeof replacement)[],
): readonly Attempt[] {
  const node = hostNode(input, member?.node);
  if (member === undefined || node === undefined) return [];
  if (!isDead(member) || member.maintenance || !isDesired(input, node.name)) return [];
  return ways.map((tryWay) => tryWay(input, member, node));
}

/** Whether the member has been restarted without success, and no known fault of its host explains that. */
function restartHasFailed({ seen, memory }: Input, node: string): boolean {
  const member = memberOn(seen, node);
  if (member?.health === "healthy" || member?.writeFault?.fix !== undefined) return false;
  return seen.nodes[node]?.activity?.crashLoop !== undefined ||
    caseKey("repairCrashed", node) in memory.attempts;
}

/** The repair options that give this node's member a new copy of the data. */
function withNewData(input: Input, name: string): readonly Attempt[] {
  const member = memberOn(input.seen, name);
  const node = hostNode(input, name);
  if (member === undefined || node === undefined || !isDesired(input, name)) return [];

  // A blocked path may be the whole cause, and new data would not reach the node either.
  const blocked = blockedPathsOf(input, name);
  if (blocked !== undefined) {
    const objections = [blocked];
    const openPaths = wayFor(input, node, "correct", { kind: "liftObjections", objections });
    return [{ ...openPaths, preconditions: preconditionsOf(blocked) }, {
      rung: "rebuild",
      node: name,
      objections,
    }];
  }

  const toLift = hostObjections(input, node);
  const rebuilt = rebuild(input, member, node, toLift);
  if (!isDead(member)) return [rebuilt];
  if (isClosed(rebuilt)) return [rebuilt, rejoin(input, member, node), replacement(input, member, node)];
  // If the host itself has a problem, that would also block its rejoin, so offer a replacement by another host too.
  return toLift.length === 0 ? [rebuilt] : [rebuilt, replacement(input, member, node)];
}

/** S28: the objection to the blocked paths from and to this node. */
export function blockedPathsOf(input: Input, node: string): Refusal | undefined {
  const { seen, target } = input;
  const paths = seen.blocked?.filter(({ from, to }) => from === node || to === node) ?? [];
  const refusal = joinBlocked(paths, [node], target.desired.map(({ name }) => name));
  return refusal && judgeAdvice(input, refusal);
}

function hostObjections({ seen }: Input, node: HostNode): readonly Refusal[] {
  const facts = seen.nodes[node.name];
  // A rebuild fences a member that has data, so a disabled unit matters only on a node without data.
  if (facts !== undefined && holdsNothing(facts)) return distinct([cannotRepair(node, facts)]);
  return distinct([nodeObjection(node, facts, "start")]);
}

const wayFor = (
  input: Input,
  node: HostNode,
  rung: CandidateWay["rung"],
  action: CandidateWay["action"],
): CandidateWay => ({
  rung,
  action,
  node: node.name,
  loses: lossInSameCluster(input),
  preconditions: [],
  remedies: [],
});

/**
 * The option to rebuild the member. It stays available despite the objections to the host in `toHost`, because an
 * operator can fix those.
 */
function rebuild(input: Input, member: Member, node: HostNode, toHost: readonly Refusal[]): Attempt {
  const facts = input.seen.nodes[node.name];
  const isEmpty = facts !== undefined && holdsNothing(facts);
  const change: Change = isEmpty
    ? { case: "repairWiped", member, node }
    : { case: "rebuild", member, node, requested: true };
  // The advice is for a new command, which the confirmation of this one does not cover.
  const toChange = objectionsTo({ ...input, request: undefined }, change).filter((objection) =>
    !toHost.map(keyOf).includes(keyOf(objection))
  );
  const canBeLifted = toHost.every(needsOperator) && toChange.every(({ untilConfirmed }) => untilConfirmed);
  // A member that has never run cannot be rebuilt. It can only join as a new member.
  if (!canBeLifted || !facts?.reached || neverRan(facts)) {
    return { rung: "rebuild", node: node.name, objections: [...toHost, ...toChange] };
  }
  const [toConfirm] = toChange;
  const toLift = [...toHost, ...pauseObjections(input)];
  const way = wayFor(input, node, "rebuild", {
    kind: "rebuild",
    node: node.name,
    isEmpty,
    toConfirm,
    toLift,
  });
  if (toLift.length > 0) {
    return {
      ...way,
      preconditions: toLift.flatMap(preconditionsOf),
      remedies: toLift.flatMap(({ remedies }) => remedies ?? []),
    };
  }
  if (toConfirm !== undefined) return { ...way, remedies: toConfirm.remedies ?? [] };
  const command = ["rebuild", input.target.service, node.name];
  return { ...way, remedies: [quorate(...command)], command };
}

function rejoin(input: Input, member: Member, node: HostNode): Attempt {
  const { name } = node;
  const objections = [
    ...lastingLeavingObjections(input, member),
    ...objectionsTo(input, { case: "remove", member, node }),
  ];
  if (objections.length > 0) return { rung: "replace", node: name, objections };
  return {
    ...wayFor(input, node, "replace", { kind: "rejoin", node: name }),
    remedies: [{ do: "removeMember", node: name }],
  };
}

function replacement(input: Input, member: Member, oldNode: HostNode): Attempt {
  const { name } = oldNode;
  const waiting = waitingRemoval(input, oldNode);
  if (waiting !== undefined) return waiting;
  const freeNode = input.target.nodes.find((node) => memberOn(input.seen, node.name) === undefined);
  // The rules are asked about one example node. Objections to that particular node are ignored, because the operator
  // may choose any host.
  const example = freeNode ?? oldNode;
  const isAboutExample = ({ reason, isLimit }: Objection): boolean =>
    !isLimit && reason !== undefined && "node" in reason && reason.node === example.name;
  const toChange = objectionsTo(input, { case: "replace", member, node: example, oldNode, dead: true })
    .filter((objection) => !objection.untilConfirmed && !isAboutExample(objection));
  const objections = [...lastingLeavingObjections(input, member, example), ...toChange];
  if (objections.length > 0) return { rung: "replace", node: name, objections };
  return {
    ...wayFor(input, oldNode, "replace", { kind: "replace", node: name }),
    preconditions: freeNode === undefined ? [{ kind: "freeNode" }] : [],
    remedies: [{ do: "removeMember", node: name, replace: true }],
  };
}

/** The config may take the node out already. Then the operator only has to let that edit through. */
function waitingRemoval(input: Input, node: HostNode): Attempt | undefined {
  const { desired, hold } = input.target.waitingEdit ?? {};
  if (hold === undefined || desired?.some(({ name }) => name === node.name)) return undefined;
  return {
    ...wayFor(input, node, "replace", { kind: "waitingEdit", node: node.name, hold }),
    preconditions: hold.preconditions ?? [],
    remedies: hold.remedies ?? [],
  };
}
