/**
 * Turns a `refuse` step into a refusal.
 *
 * @module
 */
import type { Refusal } from "../../model/refusal.ts";
import type { Asking } from "./step.ts";

type Refuses = Extract<Asking, { readonly do: "refuse" }>;

/** Converts the action. If it has no structured advice, its precondition is that the playbook allows the change. */
export function refusalOf({ do: _do, why, ...rest }: Refuses): Refusal {
  const refusal = { ...rest, evidence: why };
  return hasAdvice(refusal)
    ? refusal
    : { ...rest, evidence: why, preconditions: [{ kind: "playbookAllows", place: "refuse" }] };
}

const hasAdvice = (refusal: Omit<Refusal, never>): refusal is Refusal =>
  refusal.actionable === false || refusal.remedies !== undefined || refusal.preconditions !== undefined ||
  refusal.reason !== undefined;
