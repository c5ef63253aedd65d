/**
 * Gathers what the first screen of `audit` and `init` needs beyond the node check: the diagnosis of each unhealthy member, and in an
 * outage the copies of the data.
 *
 * @module
 */
import { assessVerdict, type Background } from "../../classify/assess.ts";
import { copiesOf } from "../../classify/data_copies.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import { inputOf } from "../../engine/read_only_check.ts";
import { survey } from "../../engine/recovery_proposal.ts";
import type { Assessment } from "../../model/assessment.ts";
import type { DataCopy } from "../../model/audit.ts";
import type { Diagnosis } from "../../model/diagnosis.ts";
import { hasFailed } from "../../model/member_process.ts";
import type { Observation } from "../../model/observation.ts";
import type { CheckResult } from "../../model/plan.ts";
import type { FailedTest } from "../../model/problem.ts";
import { startsNewCluster } from "../../model/way.ts";
import { testRequirements, withRequirements } from "../diagnosis/requirements/mod.ts";
import { startProblems } from "../diagnosis/requirements/start_problems.ts";
import { ratesOnSymptom, withRates, withSlowMembers } from "../diagnosis/slow.ts";
import { diagnosesOf } from "../diagnosis/unhealthy.ts";

export interface Examined {
  readonly seen: Observation;
  readonly assessment: Assessment;
  readonly diagnoses: readonly Diagnosis[];
  /**
   * The copies of the data on the nodes. Omitted if the service accepts writes or has never existed, or if the disks
   * were not read.
   */
  readonly copies?: readonly DataCopy[];
}

/** Assesses a check again, with facts that were gathered after it. */
export function reassess(
  run: ServiceRun,
  { seen, memory, verdict, target = run.target }: Omit<CheckResult, "assessment">,
  background: Background = {},
): Assessment {
  return assessVerdict(inputOf({ ...run, target }, seen, memory, false), verdict, background);
}

interface ExamineOptions extends Background {
  /** The state directory, if there is one. */
  readonly dir?: string;
  /** The output lists the copies of the data, even if the advice does not depend on them. */
  readonly listsCopies?: boolean;
}

export async function examine(
  run: ServiceRun,
  checked: CheckResult,
  { dir, listsCopies = false, ...background }: ExamineOptions,
): Promise<Examined> {
  const { seen, assessment = reassess(run, checked) } = checked;
  if (assessment.availability === "notCreated" && seen.state === "never-formed") {
    return { seen, assessment, diagnoses: [] };
  }
  const isDown = assessment.availability !== "serving" ||
    assessment.standing.some(({ reason }) => reason?.kind === "diverged");
  const [found, rates, surveyed] = await Promise.all([
    diagnoseUnhealthy(run, seen, dir),
    ratesOnSymptom(run, seen),
    isDown && (listsCopies || dependsOnDisks(assessment, seen)) ? survey(run, seen) : undefined,
  ]);
  const { unmet } = found;
  const diagnoses = withRates(found.diagnoses, rates, seen);
  const measured = { ...checked, seen: withSlowMembers(seen, rates) };
  if (!isDown) {
    const hasNews = measured.seen.slow !== undefined || unmet.length > 0;
    return { seen, assessment: hasNews ? reassess(run, measured, { unmet }) : assessment, diagnoses };
  }
  return {
    seen,
    assessment: reassess(run, measured, { ...background, unmet, ...surveyed && { surveyed } }),
    diagnoses,
    ...surveyed && { copies: copiesOf(run, seen, surveyed, background.snapshot) },
  };
}

/**
 * Whether the advice depends on reading the disks, which may take minutes. Reading ranks them for a new cluster, and
 * shows whether a failed member's data is usable.
 */
function dependsOnDisks({ ways }: Assessment, seen: Observation): boolean {
  if (seen.state === "held" || Object.values(seen.nodes).some(hasFailed)) return true;
  return ways.some((way) => startsNewCluster(way) && !way.isLastResort);
}

/**
 * Diagnoses the unhealthy members. While the quorum is held, `names` overrides that selection, because a node with a
 * broken set-up may match no member.
 */
export async function diagnoseUnhealthy(
  run: ServiceRun,
  seen: Observation,
  dir?: string,
  names?: readonly string[],
): Promise<{ readonly diagnoses: readonly Diagnosis[]; readonly unmet: readonly FailedTest[] }> {
  if (seen.state === "held" && seen.members.every(({ health }) => health === "healthy")) {
    return { diagnoses: [], unmet: [] };
  }
  const reached = run.target.desired.filter(({ name }) => seen.nodes[name]?.reached);
  const named = names && reached.filter(({ name }) => names.includes(name));
  const [diagnoses, requirements] = await Promise.all([
    diagnosesOf(run, seen, dir, seen.state === "held" ? named : reached),
    testRequirements(run, seen),
  ]);
  return {
    diagnoses: withRequirements(diagnoses, requirements, seen),
    unmet: [...requirements.unmet, ...startProblems(diagnoses)],
  };
}
