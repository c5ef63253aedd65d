/**
 * Reports members that pass the health check, but were measured as slow. That changes no verdict.
 *
 * @module
 */
import { nodesOf, type Problem } from "../model/problem.ts";
import type { Way } from "../model/way.ts";

/** One problem for each slow member that the other problems do not name. */
export const slowProblems = (slow: readonly string[], others: readonly Problem[]): readonly Problem[] =>
  slow.filter((node) => !others.flatMap(nodesOf).includes(node)).map((node) => ({
    nodes: [node],
    certainty: "probable",
    evidence: `${node} passes the health check, but is slower than its peers`,
  }));

/** The advice for a slow member. Quorate cannot make a host faster, so it points to the measurements. */
export const slowWays = (slow: readonly string[]): readonly Way[] =>
  slow.slice(0, 1).map((node) => {
    const text = `fix what slows ${node} down; \`quorate explain ${node}\` compares its host with the others`;
    return { rung: "correct", node, text, instruction: text, preconditions: [], remedies: [], loses: null };
  });
