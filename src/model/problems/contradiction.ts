/**
 * Two facts about a service that cannot both be right. `src/classify/picture` finds them.
 *
 * @module
 */
import type { Observation } from "../facts/observation.ts";
import { nodesOf, type Problem } from "./problem.ts";
import type { Reason } from "./reason.ts";
import type { Refusal } from "./refusal.ts";

/** It forbids no change. It is a refusal only so that it reaches an operator. */
export type Contradiction = Refusal & { readonly reason: Reason<"contradiction"> };

export const isContradiction = (problem: Problem): problem is Contradiction =>
  problem.reason?.kind === "contradiction";

/** Whether the problem is only about nodes whose facts contradict each other, so that it must not be shown. */
export function restsOnDoubt(problem: Problem, problems: readonly Problem[]): boolean {
  const doubted = problems.filter(isContradiction).flatMap(nodesOf);
  const nodes = nodesOf(problem);
  return !isContradiction(problem) && nodes.length > 0 && nodes.every((node) => doubted.includes(node));
}

/** Whether a config that is generated now would contain the doubtful fact. A quorum's member list has the ids. */
export const spoilsConfig = ({ state }: Observation, { reason: { about } }: Contradiction): boolean =>
  about !== "versions" && (about !== "ids" || state !== "held");
