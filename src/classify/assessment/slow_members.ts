/**
 * Reports members that pass the health check, but were measured as slow. That changes no verdict.
 *
 * @module
 */
import { nodesOf, type Problem } from "../../model/problems/problem.ts";

/** One problem for each slow member that the other problems do not name. */
export const slowProblems = (slow: readonly string[], others: readonly Problem[]): readonly Problem[] =>
  slow.filter((node) => !others.flatMap(nodesOf).includes(node)).map((node) => ({
    nodes: [node],
    certainty: "probable",
    evidence: `${node} passes the health check, but is slower than its peers`,
  }));
