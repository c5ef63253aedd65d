/**
 * Compares the desired members with the recorded ones, and orders the additions, removals and replacements.
 *
 * Removing a dead voter never lowers the number of failures that the cluster tolerates, so dead voters leave first. Removing a
 * healthy voter can lower it, so a healthy voter stays until every new member has joined.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { caseKey } from "../../model/runs/change_key.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { type Member, memberOn, neverStarted, takesPart, voters } from "../../model/facts/observation.ts";
import { eachOf, type Objection, type Refusal } from "../../model/problems/refusal.ts";
import { isDead } from "../../rules/quorum/s05_health.ts";
import { keepsNobody } from "../../rules/membership/s10_move_all.ts";
import { leaderToTheEnd } from "../../rules/membership/s11_leader_last.ts";
import {
  due,
  type Finding,
  hostNode,
  type Input,
  isChangeOf,
  isDesired,
  keepsFailing,
  refused,
  wait,
} from "../input.ts";
import { cannotJoin } from "./join_objection.ts";
import { findNewNameToJoin } from "./new_name.ts";
import { findProvision, provisionReason, wasProvisioned } from "./provision.ts";
import { removal, replacement } from "./removal.ts";
import { diagnosisOf } from "../repairs/stalled.ts";
import { isJoining } from "./unfinished_joins.ts";
import { serviceObjection } from "../../rules/plugin_objection.ts";
import { joinExclusionOf } from "../../model/runs/exclusions.ts";

/** The nodes that are to join, by their state. */
interface Joiners {
  readonly ready: readonly HostNode[];
  readonly toProvision: readonly HostNode[];
  /** Why the remaining nodes cannot join. */
  readonly refusals: readonly Finding[];
  /** How many of the leaving members must stay for now, because the nodes that will replace them cannot start yet (S12). */
  readonly reservedPlaces: number;
}

/** Finds the pending membership changes, in the order in which they should be made. */
export function findMembership(input: Input): readonly Finding[] {
  const { target, seen } = input;
  // A voter whose host has left the config is in force too, although no target can name it.
  const isInForce = ({ node }: Member): boolean => node === undefined && target.waitingEdit !== undefined;
  const unwanted = voters(seen).filter((member) =>
    !isDesired(input, member.node) && !neverStarted(member) && !isInForce(member)
  );
  const absent = target.desired.filter(({ name }) =>
    memberOn(seen, name) === undefined || hasObserver(input, name)
  );
  if (unwanted.length === 0 && absent.length === 0) return [];
  const replacesAll = keepsNobody(target, seen);
  if (replacesAll !== undefined) return [refused(replacesAll)];

  const deadVoters = unwanted.filter(isDead);
  const waits = input.mayWait ? deadVoters.flatMap((member) => mayRecover(input, member)) : [];
  if (waits.length > 0) return waits;

  const liveVoters = leaderToTheEnd(
    unwanted.filter((member) => !isDead(member)).map((member) => ({ member })),
  );
  const leaving = [...deadVoters, ...liveVoters.map(({ member }) => member)];
  const joiners = sortJoiners(input, absent, leaving[0]);
  const newNames = joiners.ready.flatMap((node) => findNewNameToJoin(input, node) ?? []);
  if (newNames.length > 0) return newNames;
  const [firstDead] = deadVoters;
  const lastHalf = firstDead && hasReplacedOne(input, joiners) ? removal(input, firstDead) : undefined;
  // A refused removal may still be possible as a part of a replacement (S17).
  if (lastHalf?.kind !== "change") return inSafeOrder(input, leaving, joiners);
  return [lastHalf, ...inSafeOrder(input, leaving.slice(1), joiners)];
}

/**
 * Whether an interrupted replacement has already given its new member a vote. A dead voter then needs no second
 * successor, which would begin the planned replacement of a healthy member without its window or approval (S23).
 * A spare, or a node that is being provisioned, is meant for the dead voter, so they stay paired.
 */
function hasReplacedOne({ seen, memory, target }: Input, { ready, reservedPlaces }: Joiners): boolean {
  const hasSpare = target.spares?.some((spare) => ready.some(({ name }) => name === spare.name));
  if (hasSpare || reservedPlaces > 0) return false;
  return target.desired.length === memory.usualVoters && voters(seen).length === memory.usualVoters + 1;
}

/** Pairs each leaving member with a node that is ready to join. The unpaired ones become plain additions or removals. */
function inSafeOrder(
  input: Input,
  leaving: readonly Member[],
  { ready, toProvision, refusals, reservedPlaces }: Joiners,
): readonly Finding[] {
  const replacements = ready.flatMap((node, at) => {
    const member = leaving[at];
    if (member === undefined) return [];
    if (blocksSuccessor(input, member, node)) return removal(input, member, undefined, node);
    return replacement(input, member, node);
  });
  const unreplaced = leaving.slice(ready.length + reservedPlaces);
  const deadRemovals = unreplaced.filter(isDead).map((member) => removal(input, member));
  const liveRemovals = unreplaced.filter((member) => !isDead(member)).map((member) => removal(input, member));
  const findings = [
    ...replacements,
    ...deadRemovals,
    ...ready.slice(leaving.length).map((node) => due({ case: "add", node })),
    ...toProvision.flatMap((node, at) => findProvision(input, node, leaving[ready.length + at]) ?? []),
    ...refusals,
  ];
  if (liveRemovals.length === 0) return findings;

  // `choose` skips a join that is refused or keeps failing. So listing the join first is not enough to hold back the
  // removal of a healthy voter.
  const isJoinStuck = refusals.length > 0 || toProvision.length > 0 ||
    ready.some(({ name }) => keepsFailing(input, caseKey("add", name))) ||
    replacements.some((finding) => hasUnsuitableNode(input, finding, [...deadRemovals, ...liveRemovals]));
  const isJoinUnfinished = input.seen.members.some((member) =>
    isJoining(member) && isDesired(input, member.node)
  );
  return isJoinStuck || isJoinUnfinished ? findings : [...findings, ...liveRemovals];
}

const hasObserver = ({ seen }: Input, node: string): boolean => memberOn(seen, node)?.role === "observer";

/**
 * The refusal for a permanent non-voter that is listed under `members:`. It counts as a refused join, so no healthy
 * voter is removed to make room for it.
 */
const listedObserver = ({ name }: HostNode): Refusal => ({
  rule: "S22",
  evidence: `${name} is a permanent non-voter, and \`members:\` lists only voters`,
  unblock: advise(
    { removeMember: name, which: "leaves it in the cluster" },
    "or",
    { give: ["it", "a vote"], with: "the service's own client" },
  ),
  reason: { kind: "unsupported", what: "observer", node: name },
  preconditions: [{ kind: "configured", key: "members" }],
});

function sortJoiners(input: Input, nodes: readonly HostNode[], nextToLeave: Member | undefined): Joiners {
  const toProvision = nodes.filter((node) =>
    !hasObserver(input, node.name) && provisionReason(input, node) !== undefined
  );
  const ready: HostNode[] = [];
  const refusals: Finding[] = [];
  let reservedPlaces = toProvision.length;
  for (const node of nodes) {
    if (toProvision.includes(node)) continue;
    const refusal = hasObserver(input, node.name) ? listedObserver(node) : cannotJoin(input, node);
    if (refusal === undefined) {
      ready.push(node);
      continue;
    }
    refusals.push(
      mayBeJoining(input, node, refusal)
        ? wait(`another run may be adding ${node.name}`, refusal)
        : refused(refusal),
      ...hiddenBy(input, node, refusal).map(refused),
    );
    if (joinExclusionOf(input, node.name) !== undefined || wasProvisioned(input, node)) reservedPlaces++;
  }
  // Put the nodes that the plugin would refuse last, so that they do not block a replacement by another node.
  const rank = (node: HostNode): number => nextToLeave && pluginObjection(input, nextToLeave, node) ? 1 : 0;
  // A spare comes before a node of the config, whose join may have to wait for a window or an approval.
  const isSpare = ({ name }: HostNode): number =>
    Number(input.target.spares?.some((one) => one.name === name) === true);
  return {
    ready: ready.sort((one, other) => rank(one) - rank(other) || isSpare(other) - isSpare(one)),
    toProvision,
    refusals,
    reservedPlaces,
  };
}

function pluginObjection(input: Input, member: Member, successor: HostNode): Objection | undefined {
  const finding = replacement(input, member, successor);
  return finding.kind === "change" ? serviceObjection(input, finding.change) : undefined;
}

/**
 * Whether the plugin objects to the new node of a replacement, and would still object after these removals. A removal
 * can clear an objection: the removed member may hold the id that the node needs, or run a version that the node cannot
 * join.
 */
function hasUnsuitableNode(input: Input, finding: Finding, removals: readonly Finding[]): boolean {
  if (!isChangeOf(finding, "replace")) return false;
  const { change } = finding;
  const { seen } = input;
  const members = seen.members.filter((member) =>
    !removals.some((other) => isChangeOf(other, "remove") && other.change.member.id === member.id)
  );
  return [seen, { ...seen, members }].every((state) => {
    const reason = serviceObjection(input, change, state)?.reason;
    return reason !== undefined && "node" in reason && reason.node === change.node.name;
  });
}

/**
 * Whether the dead member must be removed before an operator can prepare its replacement node. That never applies with
 * spares, where no member is removed before its replacement is ready.
 */
function blocksSuccessor(input: Input, member: Member, node: HostNode): boolean {
  if (!isDead(member) || input.target.spares?.length) return false;
  return pluginObjection(input, member, node)?.needsRemovalFirst === true;
}

/**
 * Whether another manager may be adding this node right now. The nodes are not checked at the same instant, so the node
 * may show its join before the member list does.
 */
const mayBeJoining = (input: Input, { name }: HostNode, { reason }: Refusal): boolean =>
  input.seen.nodes[name]?.lock === "held" &&
  (reason?.kind === "answers" || reason?.kind === "runs" || reason?.kind === "holdsData");

/**
 * Waits before removing an unhealthy member that still runs. If it becomes healthy again, it stays until its
 * replacement has joined.
 */
function mayRecover(input: Input, member: Member): readonly Finding[] {
  const node = hostNode(input, member.node);
  const facts = node === undefined ? undefined : input.seen.nodes[node.name];
  if (node === undefined || facts?.process !== "yes" || takesPart(member) || member.maintenance) return [];
  return [wait(`${node.name} is running but is not healthy yet`, diagnosisOf(node, facts, {}))];
}

/** The plugin's objections to a node that is already refused, so that the operator can fix everything at once. */
function hiddenBy(input: Input, node: HostNode, { reason }: Refusal): readonly Refusal[] {
  if (!["diskFull", "diskReadOnly", "heldByPerson"].includes(reason?.kind ?? "")) return [];
  return eachOf(serviceObjection(input, { case: "add", node }))
    .filter((refusal) =>
      refusal.reason !== undefined && "node" in refusal.reason && refusal.reason.node === node.name
    );
}
