/**
 * S1, S2, S3 and S19 together: is the cluster that the nodes show really this service?
 *
 * @module
 */
import type { Memory, Observation, Target } from "../model/observation.ts";
import { allObjections, type Objection, type Refusal } from "../model/refusal.ts";
import { givenUp } from "./recovery/s19_replaced_cluster.ts";
import type { RuleInput } from "./rule.ts";
import { serviceOfAnother } from "./s01_bootstrap.ts";
import { namesake } from "./s03_namesake.ts";

/** The refusals of the first rule that doubts it. Nothing may be changed on any node while there is one. */
export function unclearCluster(target: Target, seen: Observation, memory: Memory): readonly Refusal[] {
  if (seen.conflicts.length > 0) return seen.conflicts;
  const replaced = givenUp(seen, memory);
  if (replaced !== undefined) return [replaced];
  const foreign = serviceOfAnother(target, seen);
  return foreign.length > 0 ? foreign : namesake(target, seen);
}

export const unclearClusterRule = ({ target, seen, memory }: RuleInput): Objection | undefined =>
  allObjections(unclearCluster(target, seen, memory));
