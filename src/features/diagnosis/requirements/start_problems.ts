/**
 * Turns the obstacles to the members' starts into causes, each with its advice.
 *
 * @module
 */
import { advise, adviseOn } from "../../../model/advice/advise.ts";
import type { Diagnosis } from "../../../model/problems/diagnosis.ts";
import { shapeOf } from "../../../model/text/log_text.ts";
import type { FailedTest } from "../../../model/problems/problem.ts";

/** Members whose obstacles differ only in their own names and in numbers share one cause. */
export function startProblems(diagnoses: readonly Diagnosis[]): readonly FailedTest[] {
  const obstacles = diagnoses.flatMap(({ node, obstacle }) => obstacle ? { node, ...obstacle } : []);
  return [...Map.groupBy(obstacles, ({ node, fix }) => shapeOf(fix, [node])).values()].flatMap((same) => {
    const [first, ...others] = same;
    if (first === undefined) return [];
    const nodes = same.map(({ node }) => node);

    const isShared = (key: "evidence" | "fix"): boolean => others.every((other) => other[key] === first[key]);
    const evidence = isShared("evidence")
      ? `on ${nodes.join(", ")}, ${first.evidence}`
      : `on ${first.node}, ${first.evidence}; likewise on ${nodes.slice(1).join(", ")}`;
    return {
      nodes,
      certainty: "proven",
      evidence,
      unblock: isShared("fix")
        ? adviseOn(nodes.join(", "), first.fix)
        : advise(adviseOn(first.node, first.fix), ";", { likewise: nodes.slice(1).join(", ") }),
      remedies: [{ do: "again", args: [] }],
      preconditions: nodes.map((node) => ({ kind: "serviceWorks", node } as const)),
    };
  });
}
