/**
 * Recognizes a voter that is out of the member list only because its repair is unfinished. It is still in force, so a
 * waiting edit that removes it does not end that repair.
 *
 * A removal for good deletes the node's latch, and rewrites those of the voters. A repair does neither before the node
 * has joined again. If the repair takes several changes, the manager records it, because those may delete the latch.
 *
 * @module
 */
import { recordedPlan } from "../model/approved_plan.ts";
import type { Change, Changes } from "../model/change.ts";
import {
  memberOn,
  type Memory,
  neverStarted,
  type Observation,
  type Target,
  voters,
} from "../model/observation.ts";
import type { RuleInput } from "./rule.ts";

type Situation = Pick<RuleInput, "seen" | "memory">;

const countVoters = (seen: Observation): number => voters(seen).filter((one) => !neverStarted(one)).length;

export function isRejoining(situation: Situation, node: string): boolean {
  const member = memberOn(situation.seen, node);
  if (member?.role === "voter" && !neverStarted(member)) return false;
  return countVoters(situation.seen) < sizeWith(situation, node);
}

/** The number of voters before the repair of this node began. 0 if nothing shows such a repair. */
function sizeWith({ seen, memory: { rejoining } }: Situation, node: string): number {
  if (rejoining?.node === node) return rejoining.voters;
  if (memberOn(seen, node) === undefined && !hasLostData(seen, node)) return 0;
  const sizes = voters(seen).map((voter) => seen.nodes[voter.node ?? ""]?.latch)
    .map((one) => typeof one === "object" && one.voters.includes(node) ? one.voters.length : 0);
  return Math.max(0, ...sizes);
}

/** A removal that was interrupted leaves the same traces, so they do not count if a plan removes the node. */
function hasLostData(seen: Observation, node: string): boolean {
  const { latch, data } = seen.nodes[node] ?? {};
  return typeof latch === "object" && latch.clusterId === seen.clusterId && data?.state !== "present" &&
    !recordedPlan(seen)?.work.includes(`remove ${node}`);
}

/** The memory to store before this change begins. */
export function withRejoining(input: Situation & Pick<RuleInput, "target">, change: Change): Memory {
  const { seen, target, memory } = input;
  const node = nodeInRepair(target, change);
  if (node === undefined) return memory;
  if (isRejoining(input, node)) return { ...memory, rejoining: { node, voters: sizeWith(input, node) } };
  const member = memberOn(seen, node);
  const takesVoterOut = member?.role === "voter" && !neverStarted(member) && change.case !== "retire";
  return takesVoterOut ? { ...memory, rejoining: { node, voters: countVoters(seen) } } : memory;
}

/** The node that stays in force although the change takes it out, or cleans it up. */
function nodeInRepair(target: Target, change: Change): string | undefined {
  if (change.case === "replace") return isForSpare(target, change) ? change.member.node : undefined;
  if (change.case !== "remove" && change.case !== "repairWiped" && change.case !== "retire") return undefined;
  return target.desired.find(({ name }) => name === change.node?.name)?.name;
}

/** Whether a spare takes the place of a dead member. Among the members in force, no other node can. */
export const isForSpare = (
  { spares = [], waitingEdit }: Target,
  { dead, node }: Changes["replace"],
): boolean => dead && (waitingEdit !== undefined || spares.some(({ name }) => name === node.name));

/** Forgets the repair once the cluster has its size again. Returns the same object if nothing changed. */
export function withoutFinishedRejoin(seen: Observation, memory: Memory): Memory {
  const { rejoining, ...rest } = memory;
  const isOver = rejoining !== undefined && seen.state === "held" &&
    !isRejoining({ seen, memory }, rejoining.node);
  return isOver ? rest : memory;
}
