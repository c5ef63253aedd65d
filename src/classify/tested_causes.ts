/**
 * Adds the causes that the diagnosis has tested to an assessment. Their advice becomes the next action. Pure.
 *
 * @module
 */
import type { Assessment } from "../model/assessment.ts";
import { nodesOf, type Problem } from "../model/problem.ts";
import type { Way } from "../model/way.ts";
import type { Input } from "./input.ts";
import { lossInSameCluster } from "./way_out/loss.ts";
import { judgeAdvice } from "./way_out/manual_advice.ts";

export function withTestedCauses(
  input: Input,
  assessment: Assessment,
  unmet: readonly Problem[],
): Assessment {
  const { problems: [problem], ways, causes: known = [] } = assessment;
  if (problem === undefined) return assessment;
  // While the cluster serves, use a cause only if it concerns the nodes of the first problem.
  const explainsProblem = (cause: Problem): boolean =>
    input.seen.state !== "held" || nodesOf(problem).some((node) => nodesOf(cause).includes(node));
  const causes = unmet.filter(explainsProblem).map((cause) => judgeAdvice(input, cause));
  if (causes.length === 0) return assessment;
  // Prefer the causes that the plugin knows, because they are more specific. For example, a loopback address in a Ceph
  // monitor's map also shows up as a closed port.
  if (known.some(({ unblock }) => unblock !== undefined)) {
    return { ...assessment, causes: [...known, ...causes] };
  }

  const text = causes.map(({ unblock }) => unblock).join("; and ");
  const way: Way = {
    rung: "correct",
    text,
    instruction: text,
    preconditions: causes.flatMap(({ preconditions = [] }) => preconditions),
    remedies: [],
    loses: lossInSameCluster(input),
  };
  return { ...assessment, causes: [...causes, ...known], ways: [way, ...ways] };
}
