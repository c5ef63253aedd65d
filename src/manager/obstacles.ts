/**
 * What keeps the next run from changing a service, although the nodes do not show it. `status` and `plan` add it to their check.
 *
 * @module
 */
import { assessVerdict } from "../classify/assess.ts";
import type { ServiceRun } from "../engine/outside.ts";
import { inputOf } from "../engine/read_only_check.ts";
import type { Assessment } from "../model/assessment.ts";
import type { Verdict } from "../model/change.ts";
import type { CheckResult } from "../model/plan.ts";
import type { Refusal } from "../model/refusal.ts";

/**
 * Adds the obstacles to a check's result, as a run would: they refuse a pending change, and count as problems in any
 * case.
 */
export function withObstacles(
  run: ServiceRun,
  checked: CheckResult,
  obstacles: readonly Refusal[],
): CheckResult & { readonly assessment: Assessment } {
  const { seen, memory, verdict, target = run.target } = checked;
  const input = inputOf({ ...run, target }, seen, memory, false);
  const present = checked.assessment ?? assessVerdict(input, verdict);
  if (obstacles.length === 0) return { ...checked, assessment: present };
  const standing = [...present.standing, ...obstacles];
  // Keep the verdict if the operator already has to act. The obstacles replace it only if the advice was to let Quorate
  // do the work.
  if (verdict.kind === "quorumLost" || (verdict.kind === "refused" && present.severity !== "waiting")) {
    return {
      ...checked,
      assessment: { ...present, problems: [...present.problems, ...obstacles], standing },
    };
  }
  const refused: Verdict = {
    kind: "refused",
    refusals: [...obstacles, ...verdict.kind === "refused" ? verdict.refusals : []],
  };
  // Drop the warnings that promise a spare, because no spare replaces a member while the obstacle lasts.
  const warnings = present.warnings.filter(({ code }) => code !== "spare");
  const assessment = { ...assessVerdict(input, refused), standing, warnings };
  const kept = verdict.kind === "steady" ? verdict : refused;
  return { ...checked, verdict: kept, assessment: { ...assessment, verdict: kept } };
}
