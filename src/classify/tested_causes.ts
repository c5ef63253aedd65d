/**
 * Adds the causes that the diagnosis has tested to an assessment. Their advice becomes the next action. Pure.
 *
 * @module
 */
import type { Assessment } from "../model/assessment.ts";
import { logsDamage } from "../model/member_process.ts";
import { nodesOf, type Problem } from "../model/problem.ts";
import { startsNewCluster, type Way } from "../model/way.ts";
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

  const ofStarts = causes.filter(({ preconditions }) => preconditions?.[0]?.kind === "serviceWorks");
  const ofRunning = causes.filter((cause) => !ofStarts.includes(cause));
  const isCurable = hindersMajority(input, causes);
  const amended = ways.map((way, index) => {
    if (index === 0 && !startsNewCluster(way)) return withStartAdvice(way, ofStarts);
    return isCurable && startsNewCluster(way) ? { ...way, isLastResort: true as const } : way;
  });
  return {
    ...assessment,
    causes: [...causes, ...known],
    ways: [...corrections(input, ofRunning), ...amended],
  };
}

const adviceOf = (causes: readonly Problem[]): string => causes.map(({ unblock }) => unblock).join("; and ");

function corrections(input: Input, causes: readonly Problem[]): readonly Way[] {
  if (causes.length === 0) return [];
  return [{
    rung: "correct",
    text: adviceOf(causes),
    instruction: adviceOf(causes),
    preconditions: causes.flatMap(({ preconditions = [] }) => preconditions),
    remedies: [],
    loses: lossInSameCluster(input),
  }];
}

/** Says what to fix before `apply` starts the members. A way that needs any other manual work stays as it is. */
function withStartAdvice(way: Way, causes: readonly Problem[]): Way {
  const nodes = causes.flatMap(nodesOf);
  const isCovered = way.preconditions.length > 0 &&
    way.preconditions.every((one) =>
      (one.kind === "serviceWorks" || one.kind === "hasAddress") && nodes.includes(one.node ?? "")
    );
  if (way.command?.[0] !== "apply" || !isCovered) return way;
  return {
    ...way,
    instruction: adviceOf(causes),
    text: `${adviceOf(causes)}. Then run \`quorate ${way.command.join(" ")}\``,
  };
}

/** Whether the causes keep out a majority that has its data. A new cluster would have the same fault. */
function hindersMajority({ seen, target }: Input, causes: readonly Problem[]): boolean {
  const hindered = [...new Set(causes.flatMap(nodesOf))].map((node) => seen.nodes[node])
    .filter((facts) => facts?.data.state === "present" && !logsDamage(facts));
  return hindered.length > Math.max(seen.quorum.voters, target.desired.length) / 2;
}
