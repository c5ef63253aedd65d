/**
 * Adds tested causes to the assessment with which a run or a plan has ended.
 *
 * @module
 */
import { withTestedCauses } from "../../../classify/tested_causes.ts";
import type { ServiceRun } from "../../../engine/outside.ts";
import { inputOf } from "../../../engine/read_only_check.ts";
import type { Assessment } from "../../../model/assessment.ts";
import type { Observation } from "../../../model/observation.ts";
import type { Problem } from "../../../model/problem.ts";

export async function explained(
  run: ServiceRun,
  seen: Observation,
  assessment: Assessment,
  unmet: readonly Problem[],
): Promise<Assessment> {
  if (unmet.length === 0) return assessment;
  return withTestedCauses(inputOf(run, seen, await run.outside.store.readMemory(), false), assessment, unmet);
}
