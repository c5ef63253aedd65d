/**
 * Adds the causes that the diagnosis has tested to an assessment. Their advice becomes the next action. Pure.
 *
 * @module
 */
import { commandText } from "../model/command_line.ts";
import type { Assessment } from "../model/assessment.ts";
import { oneAtATime } from "../model/manual_work.ts";
import { reportsDamage, reportsLeader } from "../model/member_process.ts";
import { nodesOf, type Problem } from "../model/problem.ts";
import { startsNewCluster, type Way } from "../model/way.ts";
import { unlessOthersServe } from "./first_way.ts";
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
  const causes = unmet.filter(explainsProblem).map((cause) => withCaution(input, cause));
  if (causes.length === 0) return assessment;
  // Prefer the causes that the plugin knows, because they are more specific. For example, a loopback address in a Ceph
  // monitor's map also shows up as a closed port.
  if (known.some(({ unblock }) => unblock !== undefined)) {
    return { ...assessment, causes: [...known, ...causes] };
  }

  const ofStarts = causes.filter(({ preconditions }) => preconditions?.[0]?.kind === "serviceWorks");
  const ofRunning = causes.filter((cause) => !ofStarts.includes(cause));
  const isCurable = hindersMajority(input, causes);
  const [first, ...others] = ways.map((way): Way =>
    isCurable && startsNewCluster(way) ? { ...way, isLastResort: true } : way
  );
  const amended = first && withStartAdvice(input, first, ofStarts);
  // Other advice, such as to bring a host back, stays first unless these fixes are enough for a quorum.
  const starts = amended ? [amended] : corrections(input, isCurable ? ofStarts : []);
  const areMembersGuessed = ways.some(({ widensSearch }) => widensSearch);
  return {
    ...assessment,
    causes: [...causes, ...known],
    ways: [
      ...corrections(input, ofRunning),
      ...areMembersGuessed ? starts.map(unlessOthersServe) : starts,
      ...first === undefined || amended ? [] : [first],
      ...others,
    ],
  };
}

/** The usual caution for an unknown quorum requires healthy peers, which a fault of all members rules out. */
function withCaution(input: Input, cause: Problem): Problem {
  const { seen, target } = input;
  const isShared = target.desired.every(({ name }) => nodesOf(cause).includes(name));
  const isUnseen = seen.state === "unknown" && seen.conflicts.length === 0 &&
    !Object.values(seen.nodes).some(reportsLeader);
  if (!isShared || !isUnseen || cause.effect === undefined) return judgeAdvice(input, cause);
  return {
    ...cause,
    effect: { ...cause.effect, isPermitted: false },
    unblock: `${cause.unblock}. If clients still get service, work on ${oneAtATime()}`,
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

/** Says what to fix before the members start. Undefined if the way needs any other manual work. */
function withStartAdvice({ seen }: Input, way: Way, causes: readonly Problem[]): Way | undefined {
  const nodes = causes.flatMap(nodesOf);
  // While the quorum is unknown, a restart could end it.
  const awaitsElection = seen.state === "lost" &&
    way.preconditions.some(({ kind }) => kind === "membersConnected");
  if (nodes.length > 0 && awaitsElection && way.command === undefined) {
    const text = `${adviceOf(causes)}. Then restart the service there`;
    return { ...way, text, instruction: text };
  }
  const isCovered = nodes.length > 0 && (way.preconditions.length > 0 || way.instruction === undefined) &&
    way.preconditions.every((one) =>
      (one.kind === "serviceWorks" || one.kind === "hasAddress") && nodes.includes(one.node ?? "")
    );
  if (way.command?.[0] !== "apply" || !isCovered) return undefined;
  return {
    ...way,
    instruction: adviceOf(causes),
    text: `${adviceOf(causes)}. Then run ${commandText(way.command)}`,
  };
}

/** Whether the causes keep out a majority that has its data. A new cluster would have the same fault. */
function hindersMajority({ seen, target }: Input, causes: readonly Problem[]): boolean {
  const hindered = [...new Set(causes.flatMap(nodesOf))].map((node) => seen.nodes[node])
    .filter((facts) => facts?.data.state === "present" && !reportsDamage(facts));
  return hindered.length > Math.max(seen.quorum.voters, target.desired.length) / 2;
}
