/**
 * Recognizes a voter that is out of the member list only because its repair is unfinished. It is still in force, so a
 * waiting edit that removes it does not end that repair.
 *
 * A removal for good deletes the node's latch, and rewrites those of the voters. A repair keeps the voters' latches, but
 * deletes the node's before it joins under a new id. From then on only the manager's record shows the repair.
 *
 * @module
 */
import { recordedPlan } from "../../model/policy/approved_plan.ts";
import type { Change, Changes } from "../../model/runs/change.ts";
import {
  memberOn,
  type Memory,
  neverStarted,
  type Observation,
  type Target,
  voters,
} from "../../model/facts/observation.ts";
import type { RuleInput } from "../rule.ts";

type Situation = Pick<RuleInput, "seen" | "memory">;

const countVoters = (seen: Observation): number => voters(seen).filter((one) => !neverStarted(one)).length;

function hasVote(seen: Observation, node: string): boolean {
  const member = memberOn(seen, node);
  return member?.role === "voter" && !neverStarted(member);
}

export const isRejoining = (situation: Situation, node: string): boolean =>
  !hasVote(situation.seen, node) && countVoters(situation.seen) < sizeWith(situation, node);

/** The number of voters before the repair of this node began. 0 if nothing shows such a repair. */
function sizeWith({ seen, memory: { rejoining } }: Situation, node: string): number {
  if (rejoining?.nodes.includes(node) && isCurrent(rejoining, seen)) return rejoining.voters;
  if (memberOn(seen, node) === undefined && !hasLostData(seen, node)) return 0;
  const sizes = voters(seen).map((voter) => seen.nodes[voter.node ?? ""]?.latch)
    .map((one) => typeof one === "object" && one.voters.includes(node) ? one.voters.length : 0);
  return Math.max(0, ...sizes);
}

/** Another manager may have changed the members on purpose since: it has finished a plan, or removed a further voter. */
function isCurrent(
  { nodes, voters, afterPlan }: NonNullable<Memory["rejoining"]>,
  seen: Observation,
): boolean {
  const missing = nodes.filter((node) => !hasVote(seen, node)).length;
  return afterPlan === lastFinishedPlan(seen) && countVoters(seen) + missing >= voters;
}

function lastFinishedPlan(seen: Observation): number {
  const plan = recordedPlan(seen);
  if (plan === undefined) return 0;
  return plan.isFinished && plan.withdrawnBy === undefined ? plan.serial : plan.serial - 1;
}

/**
 * The interrupted removal of a wiped member leaves the same traces, so they do not count if a plan removes the node. Nor
 * does `blank` data, which every removed Ceph monitor has.
 */
function hasLostData(seen: Observation, node: string): boolean {
  const { latch, data } = seen.nodes[node] ?? {};
  return typeof latch === "object" && latch.clusterId === seen.clusterId && data?.state === "empty" &&
    !recordedPlan(seen)?.work.includes(`remove ${node}`);
}

/** The memory to store before this change begins. */
export function withRejoining(input: Situation & Pick<RuleInput, "target">, change: Change): Memory {
  const { seen, target, memory } = input;
  const node = nodeInRepair(target, change);
  if (node === undefined) return memory;
  const takesVoterOut = hasVote(seen, node) && change.case !== "retire";
  if (!takesVoterOut && !isRejoining(input, node)) return memory;
  const { nodes = [], voters = 0 } = memory.rejoining ?? {};
  const size = Math.max(voters, countVoters(seen), sizeWith(input, node));
  const rejoining = {
    nodes: [...new Set([...nodes, node])],
    voters: size,
    afterPlan: lastFinishedPlan(seen),
  };
  return { ...memory, rejoining };
}

/** The node that stays in force although the change takes it out, or cleans it up. */
function nodeInRepair(target: Target, change: Change): string | undefined {
  if (change.case === "replace") return isForSpare(target, change) ? change.member.node : undefined;
  if (change.case !== "remove" && change.case !== "repairWiped" && change.case !== "retire") return undefined;
  return target.desired.find(({ name }) => name === change.node?.name)?.name;
}

/** Whether a spare takes the place of a dead member. Among the members in force, no other node can. */
const isForSpare = (
  { spares = [], waitingEdit }: Target,
  { dead, node }: Changes["replace"],
): boolean => dead && (waitingEdit !== undefined || spares.some(({ name }) => name === node.name));

/** Forgets a repair once its node votes again, or the cluster has its size. Returns the same object if nothing changed. */
export function withoutFinishedRejoin(seen: Observation, memory: Memory): Memory {
  const { rejoining, ...rest } = memory;
  if (rejoining === undefined || seen.state !== "held") return memory;
  const nodes = rejoining.nodes.filter((node) => isRejoining({ seen, memory }, node));
  if (nodes.length === rejoining.nodes.length) return memory;
  return nodes.length === 0 ? rest : { ...rest, rejoining: { ...rejoining, nodes } };
}
