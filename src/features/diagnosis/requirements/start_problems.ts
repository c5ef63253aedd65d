/**
 * Turns the obstacles to the members' starts into causes, each with its advice.
 *
 * @module
 */
import type { Diagnosis } from "../../../model/diagnosis.ts";
import { shapeOf } from "../../../model/log_text.ts";
import type { FailedTest } from "../../../model/problem.ts";

/** Members whose obstacles differ only in their own names and in numbers share one cause. */
export function startProblems(diagnoses: readonly Diagnosis[]): readonly FailedTest[] {
  const obstacles = diagnoses.flatMap(({ node, obstacle }) => obstacle ? { node, ...obstacle } : []);
  return [...Map.groupBy(obstacles, ({ node, fix }) => shapeOf(fix, [node])).values()].flatMap((same) => {
    const [first, ...others] = same;
    if (first === undefined) return [];
    const nodes = same.map(({ node }) => node);
    const located = (key: "evidence" | "fix"): string =>
      others.every((other) => other[key] === first[key])
        ? `on ${nodes.join(", ")}, ${first[key]}`
        : `on ${first.node}, ${first[key]}; likewise on ${nodes.slice(1).join(", ")}`;
    return {
      nodes,
      certainty: first.certainty,
      evidence: `${first.certainty === "probable" ? "probably: " : ""}${located("evidence")}`,
      unblock: located("fix"),
      remedies: [{ do: "again", args: [] }],
      preconditions: nodes.map((node) => ({ kind: "serviceWorks", node } as const)),
    };
  });
}
