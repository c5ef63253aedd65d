/**
 * At the end of a run, examines a service that is not in order, or records the state of healthy members if that is due. The
 * repairs are over and the locks are free by then, and nothing here changes the result of the run.
 *
 * @module
 */
import { viewOf } from "../../engine/view/view.ts";
import { healthyIndex } from "../../features/diagnosis/record.ts";
import { inTime, LIMIT_MS } from "../../features/diagnosis/time_limit.ts";
import { isUnstable, unhealthyNodes } from "../../features/diagnosis/unhealthy.ts";
import type { ConfiguredRun, Job, JobPass, Work } from "../../features/job.ts";
import { statesCause } from "../../model/problems/causes.ts";
import { nodesOf } from "../../model/problems/problem.ts";
import { type Diagnosis, SUMMARY_LINES } from "../../model/problems/diagnosis.ts";
import { ASSESSED, type Assessed, type Failure, type Happening } from "../../model/runs/event.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import type { DecisionResult } from "../../classify/decide.ts";
import { Decider } from "../../engine/decision/decider.ts";

/** The extra time for checking the nodes again before the diagnosis. */
const CHECK_MS = 2_000;

type RunEnded = Extract<Happening, { event: "runEnded" }>;
type Findings = Pick<RunEnded, "diagnoses" | typeof ASSESSED>;

/** Delays the event `runEnded`, so that it can carry the diagnoses. */
const withDiagnoses = (work: Work, { dir, stop, configs }: JobPass): Work => async (run, emit) => {
  let seen: Observation | undefined;
  let isStale = false;
  let failure: Failure | undefined;
  let end: RunEnded | undefined;
  const onObserved = (observation: Observation): void => {
    seen = observation;
    isStale = false;
    run.outside.onObserved?.(observation);
  };
  const code = await work({ ...run, outside: { ...run.outside, onObserved } }, (happening) => {
    if (happening.event === "stepStarted") isStale = true;
    if (happening.event === "stepFailed") failure = happening.failure;
    // An operator's command may consist of several runs, so only a run that has failed waits for a diagnosis.
    const awaitsDiagnosis = happening.event === "runEnded" && happening.outcome !== "yielded" &&
      (configs.length > 0 || happening.outcome === "failed");
    if (end !== undefined) emit(end);
    end = awaitsDiagnosis ? happening : undefined;
    if (!awaitsDiagnosis) emit(happening);
  });
  if (end === undefined) return code;
  const isInSync = end.outcome === "steady" || end.outcome === "converged";
  const assessed = end[ASSESSED];
  const recordOrExamine = async (last: Observation): Promise<Findings> => {
    if (isInSync && unhealthyNodes(run, last).length === 0 && !isUnstable(last)) {
      if (run.outside.ask !== undefined) await recordIfDue(run, last, dir);
      return {};
    }
    const view = viewOf({ ...run, target: assessed?.target ?? run.target });
    const decider = await Decider.readOnly(view);
    const { stability } = last;
    const current = isStale ? await decider.gather(await view.observe()) : assessed?.seen ?? last;
    const decision = decider.decide({ ...current, ...stability && { stability } });
    return await examineEnd(run, decision, { dir, failure, assessed });
  };
  const findings = seen === undefined || stop.aborted
    ? {}
    : await inTime(recordOrExamine(seen).catch(() => ({})), LIMIT_MS + CHECK_MS, stop);
  emit({ ...end, ...findings });
  return code;
};

export const diagnosisJob: Job = { afterRun: withDiagnoses, followsCommands: true };

/** How long the tests on the hosts are reused, because `watch` may check a broken service every few seconds. */
const REUSE_MS = 60_000;

async function examineEnd(
  run: ConfiguredRun,
  { input, verdict }: DecisionResult,
  { dir, failure, assessed }: { dir: string; failure: Failure | undefined; assessed: Assessed | undefined },
): Promise<Findings> {
  const { seen } = input;
  const unhealthy = unhealthyNodes(run, seen);
  // Also diagnose a node whose service exited during its join, although it is not a member. Other failures of a step
  // say nothing about the service.
  const joiner = failure?.cause === "serviceEnded" && memberOn(seen, failure.on) === undefined
    ? failure.on
    : undefined;
  const nodes = run.target.nodes.filter((node) => unhealthy.includes(node) || node.name === joiner);
  const checked = { ...input, input, verdict: assessed?.assessment.verdict ?? verdict };
  const { examineAgain } = await import("./examine.ts");
  const scope = { depth: "causes", dir, checked, nodes, refusedCauses: assessed?.refusedCauses } as const;
  const { assessment, diagnoses, hasNews } = await examineAgain(run, scope, {
    sources: ["diagnoses", "requirements", "rates", "secondQuorum", "disks"],
    limitMs: failure === undefined ? REUSE_MS : 0,
    stamp: nodes.map(({ name }) => [name, seen.nodes[name]?.unit.active, seen.nodes[name]?.activity?.run]),
  });
  // Beside a known cause, the differences of a host would only be guesses.
  const explained = assessment.problems.filter(statesCause).flatMap(nodesOf);
  const shown = diagnoses.map((one) =>
    explained.includes(one.node)
      ? { ...one, findings: one.findings.filter(({ kind }) => kind === "says") }
      : one
  ).filter(({ findings, errors }) => findings.length > 0 || errors).map(summarized);
  return {
    ...shown.length > 0 && { diagnoses: shown },
    // Otherwise the run's own assessment stays, which also knows the preflights that have failed.
    ...assessed && hasNews && { [ASSESSED]: { ...assessed, assessment } },
  };
}

/** Shortens a diagnosis to its most important findings, for the journal and the alerts. */
const summarized = ({ rates, ...diagnosis }: Diagnosis): Diagnosis => ({
  ...diagnosis,
  findings: diagnosis.findings.slice(0, SUMMARY_LINES),
  ...diagnosis.errors && { errors: diagnosis.errors.slice(0, SUMMARY_LINES) },
  ...rates !== undefined && rates.bottlenecks.length > 0 && { rates: { ...rates, values: [] } },
});

const DAY_MS = 86_400_000;
/** A process younger than this has not proven that it is healthy, so its state does not replace a recorded one. */
const PROVEN_MS = 300_000;

async function recordIfDue(run: ConfiguredRun, seen: Observation, dir: string): Promise<void> {
  const index = healthyIndex(dir, run.service.name);
  const known = index.read().value ?? {};
  const atMs = run.outside.clock.wall();
  const due = run.target.nodes.flatMap((node) => {
    const activity = seen.nodes[node.name]?.activity;
    const last = known[node.name];
    if (activity === undefined || memberOn(seen, node.name)?.health !== "healthy") return [];
    const isProven = (activity.ageMs ?? 0) >= PROVEN_MS;
    const isOutdated = last?.run !== activity.run || Math.abs(atMs - last.atMs) >= DAY_MS;
    const isDue = last === undefined || (isProven && isOutdated);
    return isDue ? [{ node, run: activity.run }] : [];
  });
  if (due.length === 0) return;
  // Write the index first, so that a failing host or disk is not retried by every run.
  await index.write({
    ...known,
    ...Object.fromEntries(due.map(({ node, run }) => [node.name, { run, atMs }])),
  });
  const { recordHealthy } = await import("../../features/diagnosis/diagnose.ts");
  await Promise.all(due.map(({ node }) => recordHealthy(run, seen, node, dir)));
}
