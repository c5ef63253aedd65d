/**
 * Assesses the state in which a run or a plan has ended again, once the tests of the diagnosis have failed.
 *
 * @module
 */
import { assessVerdict } from "../../../classify/assess.ts";
import type { ServiceRun } from "../../../engine/outside.ts";
import { inputOf } from "../../../engine/read_only_check.ts";
import type { Assessment } from "../../../model/assessment.ts";
import type { Assessed } from "../../../model/event.ts";
import type { FailedTest } from "../../../model/problem.ts";

export async function explained(
  run: ServiceRun,
  { seen, target, assessment, refusedCauses = [] }: Assessed,
  unmet: readonly FailedTest[],
): Promise<Assessment> {
  if (unmet.length === 0) return assessment;
  const input = inputOf({ ...run, target }, seen, await run.outside.store.readMemory(), false);
  const { causes, ways } = assessVerdict(input, assessment.verdict, { causes: refusedCauses, unmet });
  // The first assessment also has the obstacles of the management node, so its problems stay.
  return causes === undefined ? assessment : { ...assessment, causes, ways };
}
