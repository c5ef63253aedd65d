/**
 * Chooses the next action and its alternatives. Each source returns candidates, `SOURCES` orders them, and their text is
 * written last. No other file decides which advice comes first. Pure.
 *
 * @module
 */
import type { Verdict } from "../../model/runs/change.ts";
import { type FailedTest, nodesOf, type Problem } from "../../model/problems/problem.ts";
import { needsOperator, type Refusal } from "../../model/problems/refusal.ts";
import type { Way } from "../../model/advice/way.ts";
import { servesOldData } from "../../rules/data/s32_rollback.ts";
import type { Input } from "../input.ts";
import { replacementSinceConfig } from "../assessment/outdated_config.ts";
import { type CandidateWay, withoutRepeats } from "./candidate.ts";
import type { Copies } from "./copies.ts";
import { UNKNOWN_LOSS } from "./loss.ts";
import { waysOfVerdict } from "./of_verdict.ts";
import { ownAdvice } from "./own_advice.ts";
import { failedAmong, toWork } from "./own_errors.ts";
import { withSetAsideData } from "./set_aside.ts";
import { withCures } from "./tested_causes.ts";
import { waysPast } from "./way_out.ts";
import { worded } from "./wording.ts";

/** What a command knows beyond the node checks. */
export interface Background extends Copies {
  /** True if the members are known only from one host's settings, so others may exist. */
  readonly areMembersGuessed?: boolean;
  /** Refusals that may have caused the outage, such as a refused renewal of a certificate. */
  readonly causes?: readonly Refusal[];
  /** The requirements that have failed their tests. They change the advice, and never a verdict. */
  readonly unmet?: readonly FailedTest[];
  /** The open decisions between a copy and its original, which the nodes do not show. */
  readonly decisions?: readonly Refusal[];
}

/** All that the advice depends on. */
interface Situation {
  readonly input: Input;
  readonly verdict: Verdict;
  /** The most urgent first. */
  readonly problems: readonly Problem[];
  /** The failed tests whose cures are advised. */
  readonly failedTests: readonly FailedTest[];
  readonly background: Background;
}

type Source = (situation: Situation) => readonly CandidateWay[];

/** The sources of advice, the most urgent first. Only a decision about the data, and a cure, come before them. */
const SOURCES: readonly Source[] = [
  refusedCauses,
  failedFirstStart,
  currentConfig,
  repairs,
  slowMembers,
];

/** The repair options, the next action first. */
export function waysOf(situation: Situation): readonly Way[] {
  const { input, failedTests } = situation;
  const found = SOURCES.flatMap((source) => source(situation));
  // These two steps depend on which candidate is first, so they are not sources.
  const cured = withCures(input, failedTests, withWiderSearch(situation, found));
  const ways = withoutRepeats([...dataDecisions(situation), ...cured]);
  return (ways.length > 0 ? ways : noAction(situation)).map((candidate) => worded(input, candidate));
}

const MANUAL = { rung: "correct", preconditions: [], remedies: [], loses: null } as const;

/** Each new write makes it harder to go back, so a decision about the data comes before any repair. */
function dataDecisions({ input, background }: Situation): readonly CandidateWay[] {
  const ofCopy = background.decisions?.map((decision) => ownAdvice(input, decision)) ?? [];
  return [...waysPast(input, servesOldData(input.seen), background), ...ofCopy];
}

function refusedCauses({ input, background: { causes = [] } }: Situation): readonly CandidateWay[] {
  return waysPast(input, causes);
}

/** If no member has ever been in a quorum, there is nothing to recover, so the failed starts have to be fixed. */
function failedFirstStart({ input: { seen, memory } }: Situation): readonly CandidateWay[] {
  if (seen.state !== "lost" || memory.clusterId !== undefined) return [];
  const hasNoHistory = Object.values(seen.nodes).every(({ latch, data, view }) =>
    latch === "none" && (data.state === "blank" || view?.neverJoined)
  );
  const failed = failedAmong(seen, Object.keys(seen.nodes));
  if (!hasNoHistory || failed.length === 0) return [];
  return [{
    rung: "start",
    action: { kind: "startByHand", nodes: failed },
    preconditions: toWork(failed),
    remedies: [],
    loses: UNKNOWN_LOSS,
  }];
}

/** If the config is outdated, correcting it comes before the change that it asks for. */
function currentConfig({ input, verdict }: Situation): readonly CandidateWay[] {
  const replacement = verdict.kind === "change" ? replacementSinceConfig(input) : undefined;
  if (replacement === undefined) return [];
  const preconditions = [{ kind: "configured", key: "members" }] as const;
  return [{ ...MANUAL, action: { kind: "updateConfig", replacement }, preconditions }];
}

function repairs({ input, verdict, problems, background }: Situation): readonly CandidateWay[] {
  return withSetAsideData(input, waysOfVerdict(input, verdict, problems, background));
}

/** Quorate cannot make a host faster, so the advice points to the measurements. */
function slowMembers({ input: { seen: { slow = [] } } }: Situation): readonly CandidateWay[] {
  return slow.slice(0, 1).map((node) => ({ ...MANUAL, node, action: { kind: "explain", node } }));
}

function noAction({ input, problems }: Situation): readonly CandidateWay[] {
  const problem = problems.find(needsOperator);
  if (problem === undefined) return [];
  const node = nodesOf(problem)[0] ?? input.target.desired[0]?.name ?? "NODE";
  return [{ ...MANUAL, action: { kind: "explain", node }, loses: UNKNOWN_LOSS }];
}

const WIDER_SEARCH: CandidateWay = {
  ...MANUAL,
  action: { kind: "searchWider" },
  preconditions: [{ kind: "configured", key: "members" }],
  widensSearch: true,
};

/**
 * The rules know only the hosts in the config, so they may permit a new cluster while other hosts serve. If the members
 * are guessed, a search for further hosts comes first. Advice to fix a member's error stays ahead of it, but gets a
 * caution, because a start on empty data could create a second cluster.
 */
function withWiderSearch(
  { input, background }: Situation,
  ways: readonly CandidateWay[],
): readonly CandidateWay[] {
  const [first, ...others] = ways;
  if (!background.areMembersGuessed || first === undefined || first.loses === null) return ways;
  const toFix = first.preconditions.flatMap((one) => one.kind === "serviceWorks" ? one.node ?? [] : []);
  const fixesError = (first.rung === "start" || first.rung === "correct") &&
    failedAmong(input.seen, toFix).length > 0;
  if (!fixesError) return [WIDER_SEARCH, ...ways];
  return [{ ...first, unlessOthersServe: true }, WIDER_SEARCH, ...others];
}
