/**
 * Turns the failed tests of the diagnosis into advice. Their cures come before any other manual work. Pure.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { oneAtATime } from "../../model/advice/manual_work.ts";
import { reportsDamage, reportsLeader } from "../../model/facts/member_process.ts";
import { type FailedTest, isSplit, nodesOf, type Problem } from "../../model/problems/problem.ts";
import { startsNewCluster } from "../../model/advice/way.ts";
import type { Input } from "../input.ts";
import type { CandidateWay } from "./candidate.ts";
import { lossInSameCluster } from "./loss.ts";
import { judgeAdvice } from "./manual_advice.ts";

/** The failed tests that explain the most urgent problem. While the cluster serves, they must concern its nodes. */
export function testedCauses(
  input: Input,
  problem: Problem | undefined,
  unmet: readonly FailedTest[],
): readonly FailedTest[] {
  // No cure joins two clusters. The operator first has to choose one.
  if (problem === undefined || isSplit(problem)) return [];
  if (input.seen.foreignData?.some(({ node }) => nodesOf(problem).includes(node))) return [];
  const explainsProblem = (cause: Problem): boolean =>
    input.seen.state !== "held" || nodesOf(problem).some((node) => nodesOf(cause).includes(node));
  return unmet.filter(explainsProblem).map((cause) => withCaution(input, cause));
}

/** Puts the cures of the failed tests ahead of the options, or into the first one. */
export function withCures(
  input: Input,
  causes: readonly FailedTest[],
  ways: readonly CandidateWay[],
): readonly CandidateWay[] {
  if (causes.length === 0) return ways;
  const ofStarts = causes.filter(({ preconditions }) => preconditions[0]?.kind === "serviceWorks");
  const ofRunning = causes.filter((cause) => !ofStarts.includes(cause));
  const isCurable = hindersMajority(input, causes);
  const [first, ...others] = ways.map((way): CandidateWay =>
    isCurable && startsNewCluster(way) ? { ...way, isLastResort: true } : way
  );
  const amended = first && needsOnlyCures(input, first, ofStarts) && { ...first, toCure: ofStarts };
  // Other advice, such as to bring a host back, stays first unless these fixes are enough for a quorum.
  const leavesQuorum = isCurable || input.seen.state === "held";
  const starts = amended ? [amended] : cures(input, leavesQuorum ? ofStarts : []);
  const areMembersGuessed = ways.some(({ widensSearch }) => widensSearch);
  return [
    ...cures(input, ofRunning),
    ...starts.map((way) => areMembersGuessed ? { ...way, unlessOthersServe: true } as const : way),
    ...first === undefined || amended ? [] : [first],
    ...others,
  ];
}

/** The usual caution for an unknown quorum requires healthy peers, which a fault of all members rules out. */
function withCaution(input: Input, cause: FailedTest): FailedTest {
  const { seen, target } = input;
  const isShared = target.desired.every(({ name }) => nodesOf(cause).includes(name));
  const isUnseen = seen.state === "unknown" && seen.conflicts.length === 0 &&
    !Object.values(seen.nodes).some(reportsLeader);
  if (!isShared || !isUnseen || cause.effect === undefined) return judgeAdvice(input, cause);
  return {
    ...cause,
    effect: { ...cause.effect, isPermitted: false },
    unblock: advise(cause.unblock, { if: "clients still get service", workOn: oneAtATime() }),
  };
}

function cures(input: Input, tests: readonly FailedTest[]): readonly CandidateWay[] {
  if (tests.length === 0) return [];
  return [{
    rung: "correct",
    action: { kind: "cure", tests },
    preconditions: tests.flatMap(({ preconditions }) => preconditions),
    remedies: [],
    loses: lossInSameCluster(input),
  }];
}

/** Whether the cures of these failed starts are all the manual work that the option needs. */
function needsOnlyCures({ seen }: Input, way: CandidateWay, causes: readonly Problem[]): boolean {
  const nodes = causes.flatMap(nodesOf);
  if (nodes.length === 0) return false;
  const { command, preconditions, action } = way;
  // While the quorum is unknown, a restart could end it.
  const awaitsElection = seen.state === "lost" &&
    preconditions.some(({ kind }) => kind === "membersConnected");
  if (command === undefined) return awaitsElection;
  return command[0] === "apply" && (preconditions.length > 0 || action.kind === "apply") &&
    preconditions.every((one) =>
      (one.kind === "serviceWorks" || one.kind === "hasAddress") && nodes.includes(one.node ?? "")
    );
}

/** Whether the causes keep out a majority that has its data. A new cluster would have the same fault. */
function hindersMajority({ seen, target }: Input, causes: readonly Problem[]): boolean {
  const hindered = [...new Set(causes.flatMap(nodesOf))].map((node) => seen.nodes[node])
    .filter((facts) => facts?.data.state === "present" && !reportsDamage(facts));
  return hindered.length > Math.max(seen.quorum.voters, target.desired.length) / 2;
}
