/**
 * Separates what is in force from what the config proposes. In force are the recorded members, and the settings that
 * they have. An edit waits if the policy would hold it back on the repaired cluster, so no fault can let it through.
 * docs/design/membership.md has the argument.
 *
 * @module
 */
import { type Change, provisionedBy } from "../model/runs/change.ts";
import { holdsPlannedWork } from "../model/policy/deferral.ts";
import type { HostNode } from "../model/facts/node.ts";
import {
  type Member,
  memberOn,
  type Memory,
  type Observation,
  type Target,
  voters,
} from "../model/facts/observation.ts";
import type { Refusal } from "../model/problems/refusal.ts";
import { departedEntries } from "../model/quorum/roster.ts";
import { isPlannedJoin } from "../rules/policy/cluster_size.ts";
import { isPlannedWork } from "../rules/policy/planned_work.ts";
import { isRejoining } from "../rules/membership/rejoining.ts";
import type { RuleInput } from "../rules/rule.ts";
import { hostNode, type Input } from "./input.ts";
import { policyObjections } from "./objections.ts";
import { memberOrNone } from "./upkeep/requests.ts";
import { substituted, substitutionsIn } from "./spares/substitution.ts";
import { isJoining } from "./membership/unfinished_joins.ts";

type Situation = RuleInput & { readonly judge: Pick<Input["judge"], "hooks"> };

const isAmong = (nodes: readonly HostNode[], node: string | undefined): boolean =>
  nodes.some(({ name }) => name === node);

/** Whether an edit of the settings would have to wait, on every healthy voter. */
export function settingsWait(situation: Situation): boolean {
  const { seen, target } = situation;
  const restarts = voters(seen).flatMap((member): readonly Change[] => {
    const node = target.nodes.find(({ name }) => name === member.node);
    return node === undefined || member.health !== "healthy"
      ? []
      : [{ case: "repairConfig", member, node, settings: {}, latchOnly: false }];
  });
  // A joiner may need an edited setting before the other members can be restarted for it.
  if (target.policy.approved?.includes("settings") && target.policy.cutOff === undefined) return false;
  return restarts.length > 0 &&
    restarts.every((restart) => holdOn(situation, restart) !== undefined || mayBeVetoed(situation, restart));
}

/** Whether the join of this new member is an edit that has to wait. The successor of a failed voter is a repair. */
export function joinWaits(situation: Situation, node: HostNode): boolean {
  const { seen, target } = situation;
  const join = { case: "add", node } as const;
  const maySucceedFailed = voters(seen).some((one) =>
    one.health !== "healthy" && !isAmong(target.desired, one.node)
  );
  return !maySucceedFailed && isPlannedWork(situation, join) &&
    (holdOn(situation, join) !== undefined || mayBeVetoed(situation, join));
}

/**
 * The situation without the edit of `members:`, if that edit waits while a member in force needs a repair. Otherwise
 * undefined.
 */
export function withMembersInForce(input: Input): Input | undefined {
  const { target, seen, request } = input;
  const isAboutEdit = request?.do === "failback" || request?.do === "schedulePlan" ||
    request?.do === "withdrawPlan";
  if (seen.state !== "held" || isAboutEdit) return undefined;
  const standIns = substitutionsIn(target, seen).filter(({ member }) => !isRejoining(input, member.name));
  const proposed = substituted(target.desired, standIns);
  const inForce = target.nodes.filter((node) => isInForce(input, node, isAmong(proposed, node.name)));
  const isWhole = inForce.every(({ name }) => memberOn(seen, name)?.health === "healthy");
  if (isWhole) return undefined;

  const repaired = { ...input, target: { ...target, desired: proposed }, seen: afterRepairs(seen, inForce) };
  const edit = firstChange(repaired, inForce);
  const hold = edit && holdOn(repaired, edit);
  if (edit === undefined || (hold === undefined && !mayBeVetoed(repaired, edit))) return undefined;
  const desired = inForce.map((node) =>
    standIns.find(({ spare }) => spare.name === node.name)?.member ?? node
  );
  const { hasSparesPlaced: _, ...rest } = target;
  return { ...input, target: { ...rest, desired, waitingEdit: { desired: target.desired, hold } } };
}

function isInForce(input: Input, node: HostNode, isProposed: boolean): boolean {
  if (isRejoining(input, node.name)) return true;
  const member = memberOn(input.seen, node.name);
  // A join that has begun is finished, unless the config has given it up.
  if (member !== undefined) return isJoining(member) ? isProposed : member.role === "voter";
  // No edit has taken this former member out, and the cluster lacks its vote.
  return isProposed && !isPlannedJoin(input, node) &&
    departedEntries(input.seen).some((entry) => entry.node === node.name);
}

function afterRepairs(seen: Observation, inForce: readonly HostNode[]): Observation {
  const repaired = inForce.map((node): Member => ({
    ...memberOrNone(seen, node),
    name: node.name,
    role: "voter",
    health: "healthy",
  }));
  const others = seen.members.filter(({ node }) => !isAmong(inForce, node));
  return { ...seen, members: [...repaired, ...others] };
}

/** A change with which the edit could begin. The policy's answer does not depend on the order of its changes. */
function firstChange(repaired: Input, inForce: readonly HostNode[]): Change | undefined {
  const { target: { desired, spares }, seen } = repaired;
  const node = desired.find((one) => !isAmong(inForce, one.name));
  // A prediction has put this spare in, and no edit.
  if (node !== undefined && isAmong(spares ?? [], node.name)) return undefined;
  const member = voters(seen).find((voter) => !isAmong(desired, voter.node));
  if (member === undefined) return node && { case: "add", node };
  const oldNode = hostNode(repaired, member.node);
  return node === undefined
    ? { case: "remove", member, ...oldNode && { node: oldNode } }
    : { case: "replace", member, node, dead: false, ...oldNode && { oldNode } };
}

const holdOn = (situation: Situation, change: Change): Refusal | undefined =>
  policyObjections(situation, change).find((one) =>
    holdsPlannedWork(one) || one.reason?.kind === "notAllowed"
  );

/** The playbook is asked only about a chosen change, so its answer is unknown here. */
const mayBeVetoed = (situation: Situation, change: Change): boolean =>
  situation.judge.hooks?.includes("beforeChange") === true && !situation.target.policy.previewsPlan &&
  isPlannedWork(situation, change);

/**
 * Whether a change of the waiting edit may fill the place of a member that cannot be repaired. The edit must take that
 * member out, and must not be older than its failure.
 */
export function answersFailure({ target, seen, memory }: Input, change: Change): boolean {
  const isAnswered = (node: string): boolean =>
    !isAmong(target.waitingEdit?.desired ?? [], node) && !memory.leaving?.includes(node);
  if (change.case === "remove" || change.case === "replace") return isAnswered(nameOf(change.member));
  if (change.case !== "add" && provisionedBy(change) === undefined) return true;
  return target.desired.every(({ name }) => memberOn(seen, name)?.health === "healthy" || isAnswered(name));
}

const nameOf = ({ node, id }: Member): string => node ?? id;

/** Records the voters that were still healthy when the config no longer listed them. Returns the same object if nothing changed. */
export function withLeavingVoters(memory: Memory, seen: Observation, target: Target): Memory {
  if (seen.state !== "held") return memory;
  const { leaving: before = [], ...rest } = memory;
  const staying = substituted(target.desired, substitutionsIn(target, seen));
  const isStillInForce = (node: string): boolean =>
    voters(seen).map(nameOf).includes(node) || isRejoining({ seen, memory }, node);
  const healthy = voters(seen).filter(({ health }) => health === "healthy").map(nameOf);
  const leaving = [...new Set([...healthy, ...before.filter(isStillInForce)])]
    .filter((node) => !isAmong(staying, node)).toSorted();
  if (leaving.join() === before.join()) return memory;
  return leaving.length === 0 ? rest : { ...rest, leaving };
}
