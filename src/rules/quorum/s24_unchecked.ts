/**
 * S24: a finding that nobody has looked for is unknown. An observation without a rollback, a divergence or an instability
 * shows that there is none only after `gather` (src/engine/decision/decider.ts). S27, S30 and S32 would take any other
 * observation as proof that the service is in order, and could let a change discard the last copy of a write.
 *
 * @module
 */
import { type Change, subjectOf } from "../../model/runs/change.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { SEE_STATUS } from "../../model/advice/usual_advice.ts";
import type { RuleInput } from "../rule.ts";

export function restsOnUncheckedState({ seen }: RuleInput, change: Change): Refusal | undefined {
  return seen.unchecked && {
    rule: "S24",
    evidence:
      `${change.case} of ${subjectOf(change)} has to wait, because Quorate has not checked the cluster ` +
      "for a rollback, diverged data and instability",
    unblock: SEE_STATUS,
    reason: { kind: "stepUnknown", step: change.case },
  };
}
