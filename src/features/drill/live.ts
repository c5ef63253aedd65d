/**
 * `drill --live`: transfers leadership and rebuilds one follower. Both are ordinary requests, so all safety rules
 * apply. This file only adds the condition that all voters are healthy, and checks the result.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import { withoutBackupTask } from "../backup/shown_in_plan.ts";
import { checkReadOnly } from "../../engine/decision/read_only_check.ts";
import type { BackupRun } from "../backup/records.ts";
import { changeTitle } from "../../model/runs/change.ts";
import { type DrillCheck, verdictOf } from "../../model/policy/drill.ts";
import type { Happening } from "../../model/runs/event.ts";
import {
  memberOn,
  memberText,
  type Observation,
  stepContext,
  voters,
} from "../../model/facts/observation.ts";
import type { CheckResult } from "../../model/runs/plan.ts";
import { quorumText } from "../../model/quorum/quorum.ts";
import type { Request } from "../../model/runs/request.ts";
import { DRILL_AGAIN, failed, passed, type TestResult, timed, unproven } from "./test_run.ts";

interface LiveRun {
  readonly stop: AbortSignal;
  /** The service, with no cached facts. */
  fresh(): BackupRun;
  /** Carries a request out, and returns its events. */
  perform(request: Request): Promise<readonly Happening[]>;
}

/** Runs the live tests. `earlierChecks` has the results of the first part of the drill. */
export async function testLive(
  live: LiveRun,
  earlierChecks: readonly DrillCheck[],
): Promise<readonly DrillCheck[]> {
  const checks: DrillCheck[] = [];
  for (const [part, test] of [["leadership", transfer], ["rebuild", rebuild]] as const) {
    const run = live.fresh();
    const checked = await check(run);
    const obstacle = obstacleOf(live, checked, [...earlierChecks, ...checks]);
    checks.push(
      obstacle === undefined
        ? await timed({ run }, part, "", () => test(live, run, checked))
        : { part, subject: "", ...obstacle },
    );
  }
  return checks;
}

const check = (run: BackupRun): Promise<CheckResult> =>
  checkReadOnly({ ...run, service: withoutBackupTask(run.service) });
const refused = (evidence: string, unblock: AdviceText): TestResult => ({
  result: "refused",
  evidence,
  unblock,
});

const hasFullMargin = ({ state, conflicts, quorum, members }: Observation): boolean =>
  state === "held" && conflicts.length === 0 && quorum.margin >= 1 && quorum.healthy === quorum.voters &&
  members.every((m) => m.role !== "learner");

function obstacleOf(
  { stop }: LiveRun,
  { seen, verdict }: CheckResult,
  earlier: readonly DrillCheck[],
): TestResult | undefined {
  if (stop.aborted) return unproven("the drill was interrupted", DRILL_AGAIN);
  if (!hasFullMargin(seen)) {
    return refused(
      `--live needs at least 3 voters, and all of them healthy. The cluster has ${quorumText(seen.quorum)}`,
      advise({ see: `quorate status ${seen.service}` }),
    );
  }
  // Require a steady cluster, because the rebuild would also make any pending changes.
  if (verdict.kind !== "steady") {
    return refused(
      "--live needs a cluster that matches its config",
      advise({ see: `quorate plan ${seen.service}` }),
    );
  }
  const verdictSoFar = verdictOf(earlier);
  return verdictSoFar === "failed" || verdictSoFar === "refused"
    ? refused(
      "--live does not continue after a test that has failed or was refused",
      advise({ correct: "that first" }),
    )
    : undefined;
}

async function transfer(
  live: LiveRun,
  { service, target, outside }: BackupRun,
  { seen }: CheckResult,
): Promise<TestResult> {
  const member = seen.members.find((m) => m.leader);
  const node = target.nodes.find(({ name }) => name === member?.node);
  if (member === undefined || node === undefined) {
    return unproven("no leader was seen", DRILL_AGAIN);
  }
  // Plan a task without a name, to get only the steps that precede any interruption of the member.
  const steps = service.steps(
    { case: "task", task: "", member, node, why: "", disturbs: true },
    stepContext(target, seen),
  );
  if (steps[0]?.action.do !== "refuse" && !steps.some(({ effect }) => effect.does === "movesLeaderFrom")) {
    return { result: "unsupported", evidence: `${service.plugin} has no command that transfers leadership` };
  }
  const events = await live.perform({ do: "moveLeader", sinceMs: outside.clock.wall() });
  const trouble = troubleIn(events);
  if (trouble !== undefined) return trouble;
  const next = (await check(live.fresh())).seen.members.find((m) => m.leader);
  return next === undefined || next.id === member.id
    ? failed(
      `no other member leads after the transfer from ${node.name}`,
      advise({ see: `quorate status ${service.name}` }),
    )
    : passed(`leadership moved from ${node.name} to ${memberText(next)} (${timesIn(events)})`);
}

async function rebuild(live: LiveRun, { service }: BackupRun, { seen }: CheckResult): Promise<TestResult> {
  const node = voters(seen).find((m) => !m.leader && m.node !== undefined)?.node;
  if (node === undefined) {
    return unproven("no follower is on a node of the config", advise({ listHost: "its host" }));
  }
  const events = await live.perform({ do: "rebuild", node });
  const trouble = troubleIn(events);
  if (trouble !== undefined) return trouble;
  const after = (await check(live.fresh())).seen;
  const isRebuilt = events.some((happening) =>
    happening.event === "changeDone" && happening.case === "rebuild"
  );
  return isRebuilt && hasFullMargin(after) && memberOn(after, node)?.role === "voter"
    ? passed(`${node} gave up its data, and is a healthy voter again (${timesIn(events)})`)
    : failed(
      `${node} is not a rebuilt, healthy voter: ${quorumText(after.quorum)}`,
      advise({ run: `quorate apply ${service.name}` }),
    );
}

const timesIn = (events: readonly Happening[]): string =>
  events.flatMap((happening) =>
    happening.event === "changeDone" ? `${changeTitle(happening)}: ${(happening.ms / 1000).toFixed(1)} s` : []
  )
    .join("; ");

/**
 * The test result for a request that did not complete, or undefined if it did. It counts as refused only if it has
 * changed nothing.
 */
function troubleIn(events: readonly Happening[]): TestResult | undefined {
  const end = events.findLast((happening) => happening.event === "runEnded");
  if (end?.outcome === "converged") return undefined;
  const refusal = events.findLast((happening) => happening.event === "refused")?.refusals[0];
  const failure = events.findLast((happening) => happening.event === "stepFailed")?.failure;
  const why = refusal?.evidence ?? failure?.output?.split("\n").at(-1) ?? end?.why ??
    "another run is working on the service";
  if (end?.outcome === "refused" || end?.outcome === "yielded") {
    return refused(why, refusal?.unblock ?? DRILL_AGAIN);
  }
  const hasBegun = events.some((happening) => happening.event === "changeStarted");
  if (end?.outcome === "unfinished" && !hasBegun) return unproven(why, DRILL_AGAIN);
  return failed(
    why,
    refusal?.unblock ??
      advise({ note: "`quorate apply` continues the change; `quorate journal` shows its steps" }),
  );
}
