/**
 * Assesses a service: whether clients get service, what is wrong, and what to do next. Every command shows this result, and
 * differs only in the state that it passes. Pure.
 *
 * @module
 */
import type { Assessment, Availability, Warning } from "../../model/problems/assessment.ts";
import { causesIn } from "../../model/problems/causes.ts";
import type { Change, Verdict } from "../../model/runs/change.ts";
import { hasFailed, mayRunElsewhere } from "../../model/facts/member_process.ts";
import { type Cause, nodesOf, type Problem } from "../../model/problems/problem.ts";
import {
  distinct,
  isRefusal,
  keyOf,
  needsOperator,
  type Objection,
  plain,
  type Refusal,
} from "../../model/problems/refusal.ts";
import { failedWriteProbes } from "../../model/facts/write_probe.ts";
import { unconfirmedConfig } from "../../rules/policy/cut_off_config.ts";
import { lacksRootEverywhere } from "../../rules/hosts/node_fit.ts";
import { alarms, lastingProblems, refusesWrites } from "../../rules/reports/refused_writes_and_alarms.ts";
import { stoppedJoiners } from "../../rules/identity/s03_stopped_joiner.ts";
import { joinBlocked } from "../../rules/quorum/s28_network.ts";
import { servesOldData } from "../../rules/data/s32_rollback.ts";
import { findRepairs } from "../repairs/crashed_or_wiped.ts";
import { afterFailedRestart, afterLatches } from "./future.ts";
import type { Input } from "../input.ts";
import { neverHadQuorum } from "../no_quorum/never_formed.ts";
import { objectionsTo } from "../objections.ts";
import { isMostlySilent, outageOf } from "../no_quorum/outage.ts";
import { outdatedConfig } from "./outdated_config.ts";
import { isRoutine, problemBehind } from "./pending.ts";
import { slowProblems } from "./slow_members.ts";
import { merged, warningsOf } from "./warnings.ts";
import { judgeAdvice } from "../advice/manual_advice.ts";
import { failedAmong } from "../advice/own_errors.ts";
import { type Background, waysOf } from "../advice/next.ts";
import { curesAlarm, lastFailureOf } from "../advice/of_verdict.ts";
import { testedCauses } from "../advice/tested_causes.ts";
import { clientProblems, clientWarnings, shownClientProblems } from "../../rules/clients/reports.ts";
import { settingWarnings } from "../../rules/reports/member_settings.ts";
import { spanText } from "../../model/problems/protection.ts";
import { startsNewCluster } from "../../model/advice/way.ts";
import { type FailedRuns, historyOf, type lastRefusalsIn } from "./failed_runs.ts";
import { withContradictions } from "../picture/contradictions.ts";
import { decide } from "../decide.ts";

export { judgeAdvice as assessAdvice };

/** All that an examination knows beyond the node checks. */
interface Examined extends Background {
  /** They refuse a pending change, as they would in a run, and count as problems in any case. */
  readonly obstacles?: readonly Refusal[];
  readonly failedRuns?: FailedRuns | undefined;
  readonly lastRefusals?: ReturnType<typeof lastRefusalsIn>;
}

/**
 * Assesses a real or a hypothetical state. `configured` has the desired members of the config, and this function
 * substitutes the spares.
 */
export function assess(configured: Input, background: Examined = {}): Assessment {
  const { input, verdict } = decide(configured);
  return assessVerdict(input, verdict, background);
}

/** Every objection to a change in a real or a hypothetical state, the most important one first. */
export const assessChange = (input: Input, change: Change): readonly Objection[] =>
  objectionsTo(input, change).map((objection) => judgeAdvice(input, objection));

/**
 * Assesses a state whose verdict is already known. It is passed in, because a run can end with refusals that came from
 * a step or a lock.
 */
export function assessVerdict(input: Input, checked: Verdict, background: Examined = {}): Assessment {
  const { seen, target } = input;
  const { obstacles = [], decisions = [], failedRuns } = background;
  const verdict = withObstacles(checked, obstacles);
  const remembered = lastFailureOf(input, verdict);
  const failure = remembered === undefined && !isInBackoff(verdict) ? failedRuns?.why : undefined;
  // While the cluster serves, the next run would end as the last one did. So this shows the screen of that run.
  const expected = failure !== undefined && seen.state === "held" ? refusedBy([failure], verdict) : verdict;
  const decisive = decisiveState(input, expected);
  const problems = problemsOf(input, decisive.verdict, distinct([failure, ...obstacles]))
    .map((problem) => judgeAdvice(input, problem));
  // `withSpares` adds its note only to the refusals of a refused verdict.
  const areSparesExplained = checked.kind === "refused";
  const warnings = [
    ...lastRunWarnings(background, problems),
    // No spare replaces a member while an obstacle lasts.
    ...warningsOf(seen, target.policy, problems, areSparesExplained)
      .filter(({ code }) => code !== "spare" || verdict === checked),
    ...clientWarnings(input, problems),
    ...merged(settingWarnings(input)),
  ];
  const history = failedRuns === undefined ? [] : [historyOf(failedRuns, input.wallMs)];
  const ranked = [
    ...decisions,
    ...problems.toSpliced(remembered === undefined ? 1 : 2, 0, ...history),
    ...slowProblems(seen.slow ?? [], problems),
  ];
  const { causes: known = [] } = knownCauses(input, problems);
  const tested = testedCauses(input, ranked[0], background.unmet ?? []);
  // Prefer the cures that the plugin knows, because they are more specific. For example, a loopback address in a Ceph
  // monitor's map also shows up as a closed port.
  const causes = [...known, ...tested];
  return withContradictions(input, {
    availability: availabilityOf(input),
    verdict: checked.kind === "steady" ? checked : verdict,
    problems: ranked,
    ...causes.length > 0 && { causes },
    warnings: warnings.map((warning) => judgeAdvice(input, warning)),
    ways: waysOf({ ...decisive, problems, failedTests: known.length > 0 ? [] : tested, background }),
    outage: outageOf(seen, checked),
    isMostlySilent: isMostlySilent(input),
    standing: [...decisions, ...standingProblems(input), ...obstacles],
    lastFailure: remembered ?? failure,
  });
}

const refusalsOf = (verdict: Verdict): readonly Refusal[] =>
  verdict.kind === "refused" ? verdict.refusals : [];

const refusedBy = (first: readonly Refusal[], verdict: Verdict): Verdict => ({
  kind: "refused",
  refusals: [...first, ...refusalsOf(verdict)],
});

/** The refusal of a back-off has the last error already. */
const isInBackoff = (verdict: Verdict): boolean =>
  refusalsOf(verdict).some(({ reason }) => reason?.kind === "triedJustNow" || reason?.kind === "triedInVain");

/** The obstacles replace a verdict only if its advice is to let Quorate do the work. */
function withObstacles(verdict: Verdict, obstacles: readonly Refusal[]): Verdict {
  const isOperatorNeeded = verdict.kind === "quorumLost" || refusalsOf(verdict).some(needsOperator);
  return obstacles.length === 0 || isOperatorNeeded ? verdict : refusedBy(obstacles, verdict);
}

/** The advice of the last run is left out, because it was judged on the facts of that time. */
const lastRunWarnings = ({ lastRefusals = [] }: Examined, problems: readonly Problem[]): readonly Warning[] =>
  lastRefusals.filter(({ refusal }) => !problems.some((problem) => isSameRefusal(problem, refusal)))
    .map(({ refusal: { evidence }, ageMs }) => ({
      code: "tool",
      nodes: [],
      evidence: `the last run, ${spanText(ageMs)} ago, was blocked: ${evidence}`,
      unblock: "`quorate journal` shows that run",
    }));

/** Whether the cluster has existed, and now gives no reliable service. */
export function isDown(input: Input): boolean {
  const availability = availabilityOf(input);
  if (availability === "notCreated") return input.seen.state !== "never-formed";
  return availability !== "serving" ||
    lastingProblems(input.seen).some(({ reason }) => reason?.kind === "diverged");
}

/**
 * Whether the advice in an outage depends on reading the disks. Reading ranks them for a new cluster, and shows whether
 * a failed member's data is usable.
 */
export function dependsOnDisks(input: Input, verdict: Verdict): boolean {
  if (input.seen.state === "held" || Object.values(input.seen.nodes).some(hasFailed)) return true;
  return assessVerdict(input, verdict).ways.some((way) => startsNewCluster(way) && !way.isLastResort);
}

/** The causes that the plugin knows for the members with the most urgent problem. */
export function knownCauses(
  { seen }: Input,
  [problem]: readonly Problem[],
): { readonly causes?: readonly Cause[] } {
  if (problem === undefined) return {};
  const concerned = Object.entries(seen.nodes).filter(([node]) =>
    seen.state !== "held" || nodesOf(problem).includes(node)
  );
  const known = causesIn({ nodes: Object.fromEntries(concerned) });
  if (known === undefined) return {};
  return {
    causes: [{ nodes: known.nodes, certainty: "proven", evidence: known.evidence, unblock: known.cure }],
  };
}

/** The problems that exist whatever the verdict is. A run reports them after each check, for the alerts. */
export const standingProblems = (input: Input): readonly Refusal[] =>
  [...stoppedJoiners(input), ...lastingProblems(input.seen), ...clientProblems(input)].map((problem) =>
    judgeAdvice(input, problem)
  );

/**
 * The state whose verdict is shown to the operator. That is normally the present state. If the pending change is known
 * to solve nothing (a restart that has already failed, or writing latches), it is the state after that change. Without
 * root, the verdict is only a guess, so the lack of root is shown in its place.
 */
function decisiveState(
  present: Input,
  pending: Verdict,
): { readonly input: Input; readonly verdict: Verdict } {
  const noRoot = lacksRootEverywhere(present.seen);
  if (noRoot !== undefined) return { input: present, verdict: { kind: "refused", refusals: [noRoot] } };
  const afterFailure = afterFailedRestart(present, pending);
  if (afterFailure !== undefined) return decide(afterFailure);
  return { input: present, verdict: afterLatches(present, pending) };
}

function availabilityOf(input: Input): Availability {
  const { seen, target, memory } = input;
  const mayServeUnseen = target.policy.existing && Object.values(seen.nodes).some(mayRunElsewhere);
  if (seen.state !== "held" && mayServeUnseen) return "unknown";
  switch (seen.state) {
    case "held":
      if (refusesWrites(seen).length > 0) return "refusesWrites";
      return failedWriteProbes(seen).length > 0 ? "unknown" : "serving";
    case "lost":
      return neverHadQuorum(input) ? "notCreated" : "notServing";
    case "never-formed":
      return target.policy.existing || memory.clusterId !== undefined ? "notServing" : "notCreated";
    case "unknown":
      return "unknown";
  }
}

/** Ranks what is wrong: first what decides the verdict, then other unhealthy members, then what can wait. */
function problemsOf(input: Input, verdict: Verdict, further: readonly Refusal[]): readonly Problem[] {
  const decisive = decisiveProblems(input, verdict);
  if (lacksRootEverywhere(input.seen) !== undefined) return [...decisive, ...further];
  // Refusals already name an outdated config.
  const outdated = verdict.kind === "change" ? outdatedConfig(input) : undefined;
  const covered = decisive.flatMap(nodesOf);
  const others = unhealthyMembers(input).filter((problem) =>
    !nodesOf(problem).some((node) => covered.includes(node))
  );
  const all = [
    ...servesOldData(input.seen),
    ...outdated === undefined ? [] : [outdated],
    ...decisive,
    ...stoppedJoiners(input),
    ...others,
    ...distinct([unconfirmedConfig(input.target)]),
    ...blockedVoters(input),
    ...lastingProblems(input.seen),
    ...shownClientProblems(input),
    ...further,
  ];
  return all.filter((problem, at) => !all.slice(0, at).some((earlier) => isSameRefusal(earlier, problem)));
}

const isSameRefusal = (one: Problem, other: Problem): boolean =>
  isRefusal(one) && isRefusal(other) && keyOf(one) === keyOf(other);

function decisiveProblems(input: Input, verdict: Verdict): readonly Problem[] {
  switch (verdict.kind) {
    case "steady":
      return [];
    case "quorumLost":
      return [verdict.refusal];
    case "change": {
      const { change } = verdict;
      const failure = distinct([lastFailureOf(input, verdict)]);
      if (isRoutine(change)) return [...failure, ...alarms(input.seen)];
      // The first problem is the one that the next action solves.
      const pending = [problemBehind(input, change), ...failure];
      return curesAlarm(change) ? [...alarms(input.seen), ...pending] : [...pending, ...alarms(input.seen)];
    }
    case "wait":
    case "refused":
      return [
        ...failedBeforeFirstQuorum(input, verdict.refusals),
        ...verdict.refusals.filter(needsOperator),
        ...verdict.refusals.filter((refusal) => !needsOperator(refusal)),
      ];
  }
}

/**
 * Reports all unhealthy members. A verdict may not mention them all, because it names only one change, or what forbids
 * that change.
 */
function unhealthyMembers(input: Input): readonly Problem[] {
  if (input.seen.state !== "held" || input.seen.conflicts.length > 0) return [];
  return findRepairs(input).map((finding) =>
    finding.kind === "change" ? problemBehind(input, finding.change) : plain(finding.refusal)
  );
}

/**
 * Reports blocked paths between voters as a problem if they lower the number of failures that the cluster tolerates.
 * Otherwise they are only a warning.
 */
function blockedVoters({ seen: { state, blocked = [], quorum }, target }: Input): readonly Refusal[] {
  if (state !== "held" || quorum.margin >= quorum.healthy - quorum.needed) return [];
  const nodes = target.desired.map(({ name }) => name);
  const evidence = [...new Set(blocked.map(({ from, to }) => `${from} cannot reach ${to}`))].join("; ");
  return distinct([joinBlocked(blocked, nodes, nodes)]).map((refusal) => ({ ...refusal, evidence }));
}

/**
 * Reports the members that have failed before the cluster ever had a quorum. The refusal of S1 says only why Quorate
 * does not start them.
 */
function failedBeforeFirstQuorum({ target, seen }: Input, refusals: readonly Refusal[]): readonly Problem[] {
  if (!refusals.some(({ rule }) => rule === "S1")) return [];
  const nodes = failedAmong(seen, target.desired.map(({ name }) => name));
  return nodes.length === 0
    ? []
    : [{ nodes, certainty: "proven", evidence: `the service has failed on ${nodes.join(", ")}` }];
}
