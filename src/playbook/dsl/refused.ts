/**
 * Turns a `refuse` step into a refusal.
 *
 * @module
 */
import type { Refusal } from "../../model/refusal.ts";
import type { Asking } from "./step.ts";

type Refuses = Extract<Asking, { readonly do: "refuse" }>;

export const refusalOf = ({ do: _do, why, ...rest }: Refuses): Refusal => ({ ...rest, evidence: why });
