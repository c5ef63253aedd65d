/**
 * At the end of a run, diagnoses the members that it leaves unhealthy, or records the state of healthy ones if that is due. The
 * repairs are over and the locks are free by then, and nothing here changes the result of the run.
 *
 * @module
 */
import { viewOf } from "../../engine/facts/view.ts";
import { type Diagnosis, SUMMARY_LINES } from "../../model/diagnosis.ts";
import { ASSESSED, type Failure, type Happening } from "../../model/event.ts";
import { memberOn, type Observation } from "../../model/observation.ts";
import type { ConfiguredRun, Job, JobPass, Work } from "../job.ts";
import { healthyIndex } from "./record.ts";
import { explained } from "./requirements/explained.ts";
import { findingsWithRates, isUnstable } from "./slow.ts";
import { inTime, LIMIT_MS } from "./time_limit.ts";
import { unhealthyNodes } from "./unhealthy.ts";

/** The extra time for checking the nodes again before the diagnosis. */
const CHECK_MS = 2_000;

type Findings = Awaited<ReturnType<typeof findingsWithRates>>;
const NOTHING: Findings = { diagnoses: [], unmet: [] };

/** Delays the event `runEnded`, so that it can carry the diagnoses. */
const withDiagnoses = (work: Work, { dir, stop, configs }: JobPass): Work => async (run, emit) => {
  let seen: Observation | undefined;
  let isStale = false;
  let failure: Failure | undefined;
  let end: Extract<Happening, { event: "runEnded" }> | undefined;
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
  const recordOrDiagnose = async (last: Observation): Promise<Findings> => {
    if (isInSync && unhealthyNodes(run, last).length === 0 && !isUnstable(last)) {
      if (run.outside.ask !== undefined) await recordIfDue(run, last, dir);
      return NOTHING;
    }
    const { stability } = last;
    const current = isStale ? await viewOf(run).observe() : last;
    return await diagnoseUnhealthy(run, { ...current, ...stability && { stability } }, dir, failure);
  };
  const { diagnoses, unmet } = seen === undefined || stop.aborted
    ? NOTHING
    : await inTime(recordOrDiagnose(seen).catch(() => NOTHING), LIMIT_MS + CHECK_MS, stop) ?? NOTHING;
  const last = end[ASSESSED];
  const assessed = last && { ...last, assessment: await explained(run, last, unmet) };
  emit({ ...end, ...diagnoses.length > 0 && { diagnoses }, ...assessed && { [ASSESSED]: assessed } });
  return code;
};

export const diagnosisJob: Job = { afterRun: withDiagnoses, followsCommands: true };

/** How long a diagnosis is reused, because `watch` may check a broken service every few seconds. */
const REUSE_MS = 60_000;
const recent = new Map<
  string,
  { readonly stamp: string; readonly atMs: number; readonly findings: Findings }
>();

async function diagnoseUnhealthy(
  run: ConfiguredRun,
  seen: Observation,
  dir: string,
  failure: Failure | undefined,
): Promise<Findings> {
  const unhealthy = unhealthyNodes(run, seen);
  // Also diagnose a node whose service exited during its join, although it is not a member. Other failures of a step
  // say nothing about the service.
  const joiner = failure?.cause === "serviceEnded" && memberOn(seen, failure.on) === undefined
    ? failure.on
    : undefined;
  const nodes = run.target.nodes.filter((node) => unhealthy.includes(node) || node.name === joiner);
  const stamp = JSON.stringify(
    nodes.map(({ name }) => [name, seen.nodes[name]?.unit.active, seen.nodes[name]?.activity?.run]),
  );
  const key = `${dir} ${run.service.name}`;
  const last = recent.get(key);
  const atMs = run.outside.clock.now();
  if (failure === undefined && last?.stamp === stamp && atMs - last.atMs < REUSE_MS) return last.findings;
  const { diagnoses, unmet } = await findingsWithRates(run, seen, dir, nodes);
  const findings = { diagnoses: diagnoses.map(summarized), unmet };
  recent.set(key, { stamp, atMs, findings });
  return findings;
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
  const { recordHealthy } = await import("./diagnose.ts");
  await Promise.all(due.map(({ node }) => recordHealthy(run, seen, node, dir)));
}
