/**
 * Gathers what the first screen of `audit` and `init` needs beyond the node check: the diagnosis of each unhealthy member, and in an
 * outage the copies of the data.
 *
 * @module
 */
import { assessVerdict, type Background } from "../../classify/assess.ts";
import { copiesOf } from "../../classify/data_copies.ts";
import { measurePaths } from "../../engine/facts/path_matrix.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import { inputOf } from "../../engine/read_only_check.ts";
import { survey } from "../../engine/recovery_proposal.ts";
import type { Assessment } from "../../model/assessment.ts";
import type { DataCopy } from "../../model/audit.ts";
import type { Diagnosis } from "../../model/diagnosis.ts";
import type { Observation } from "../../model/observation.ts";
import type { CheckResult } from "../../model/plan.ts";
import { ratesOnSymptom, withRates, withSlowMembers } from "../diagnosis/slow.ts";
import { diagnosesOf, withPaths } from "../diagnosis/unhealthy.ts";

export interface Examined {
  readonly seen: Observation;
  readonly assessment: Assessment;
  readonly diagnoses: readonly Diagnosis[];
  /** Left out: the service accepts writes, or has never existed. */
  readonly copies?: readonly DataCopy[];
}

/** Assesses a check again, with facts that were gathered after it. */
export const reassess = (
  run: ServiceRun,
  { seen, memory, verdict, target = run.target }: Omit<CheckResult, "assessment">,
  background?: Background,
): Assessment => assessVerdict(inputOf({ ...run, target }, seen, memory, false), verdict, background);

/** `dir` is the state directory, if there is one. */
export async function examine(
  run: ServiceRun,
  checked: CheckResult,
  { dir, ...background }: { readonly dir?: string } & Background,
): Promise<Examined> {
  const { seen, assessment = reassess(run, checked) } = checked;
  if (assessment.availability === "notCreated") return { seen, assessment, diagnoses: [] };
  const isDown = assessment.availability !== "serving" ||
    assessment.standing.some(({ reason }) => reason?.kind === "diverged");
  const [found, rates, surveyed] = await Promise.all([
    diagnoseUnhealthy(run, seen, dir),
    ratesOnSymptom(run, seen),
    isDown ? survey(run, seen) : undefined,
  ]);
  const diagnoses = withRates(found, rates, seen);
  const measured = { ...checked, seen: withSlowMembers(seen, rates) };
  if (surveyed === undefined) {
    return { seen, assessment: measured.seen.slow ? reassess(run, measured) : assessment, diagnoses };
  }
  return {
    seen,
    assessment: reassess(run, measured, { ...background, surveyed }),
    diagnoses,
    copies: copiesOf(run, seen, surveyed, background.snapshot),
  };
}

/** While a quorum holds, `names` replaces the unhealthy members: a node with a broken set-up may match no member. */
export async function diagnoseUnhealthy(
  run: ServiceRun,
  seen: Observation,
  dir?: string,
  names?: readonly string[],
): Promise<readonly Diagnosis[]> {
  if (seen.state === "held" && seen.members.every(({ health }) => health === "healthy")) return [];
  const reached = run.target.desired.filter(({ name }) => seen.nodes[name]?.reached);
  const named = names && reached.filter(({ name }) => names.includes(name));
  const running = reached.filter(({ name }) => seen.nodes[name]?.process === "yes");
  const [diagnoses, paths] = await Promise.all([
    diagnosesOf(run, seen, dir, seen.state === "held" ? named : reached),
    running.length > 1 ? measurePaths(run, seen) : undefined,
  ]);
  return withPaths(diagnoses, paths, seen);
}
