/**
 * Turns a `refuse` step, or a `must` step whose condition is false, into a refusal.
 *
 * @module
 */
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Asking } from "./step.ts";

type Refuses = Extract<Asking, { readonly do: "refuse" }>;

/** Converts the action. If it has no structured advice, its precondition is that the playbook allows the change. */
export function refusalOf({ do: _do, why, ...rest }: Refuses): Refusal {
  const refusal = { ...rest, evidence: why };
  return hasAdvice(refusal)
    ? refusal
    : { ...rest, evidence: why, preconditions: [{ kind: "playbookAllows", place: "refuse" }] };
}

/** The refusal of the `must` step with this id. */
export const unmetCondition = (id: string, action: Extract<Asking, { readonly do: "must" }>): Refusal => ({
  rule: "playbook",
  evidence: action.why,
  unblock: action.unblock,
  reason: { kind: "stepForbids", step: id },
  ...(action.actionable === false ? { actionable: false } as const : {}),
});

const hasAdvice = (refusal: Omit<Refusal, never>): refusal is Refusal =>
  refusal.actionable === false || refusal.remedies !== undefined || refusal.preconditions !== undefined ||
  refusal.reason !== undefined;
