/**
 * Tells from the number of voters whether a change of the members continues unfinished work.
 *
 * - The memory has the usual number: the last one that equalled the number of desired members. A join below it is a
 *   repair, and a removal from one above it finishes a replacement.
 * - Without that memory, an even number counts as unfinished work. So a new state directory may begin a change of a
 *   cluster of two or four voters early, but does not leave a repair unfinished.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import { formerClusters, memberOn, voters } from "../../model/facts/observation.ts";
import { isRejoining } from "../membership/rejoining.ts";
import type { RuleInput } from "../rule.ts";

type Situation = Pick<RuleInput, "target" | "seen" | "memory">;

/** Whether the join begins new work: it neither restores a voter that the cluster lacks, nor finishes a change. */
export function isPlannedJoin(situation: Situation, { name }: HostNode): boolean {
  const { seen, target, memory: { usualVoters } } = situation;
  const hasBegun = memberOn(seen, name) !== undefined || isRejoining(situation, name);
  if (hasBegun || target.spares?.some((spare) => spare.name === name)) return false;
  const count = voters(seen).length;
  if (usualVoters !== undefined && count < usualVoters) return false;
  // The node takes the place of a healthy member, unless it is unknown whether the cluster lacks a voter.
  if (count >= target.desired.length) return usualVoters !== undefined || !isBetweenSizes(situation);
  // A cluster that a bootstrap or a recovery has started with one member still grows to its size.
  if (count === 1) return usualVoters !== undefined && formerClusters(seen.nodes).size === 0;
  // Two voters tolerate no failure, even if the config has listed only those for a while.
  return count > 2 && !isBetweenSizes(situation);
}

/** An even number of voters tolerates no more failures than one voter fewer, so it is only kept if the config has asked for it. */
export function isBetweenSizes({ seen, memory }: Situation): boolean {
  const count = voters(seen).length;
  return count % 2 === 0 && count !== memory.usualVoters;
}
