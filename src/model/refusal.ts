/**
 * A refusal is data: which rule, why, and whether a person is needed. `evidence` and `unblock` say it to people: no code
 * reads them.
 *
 * @module
 */
import { impliedBy, type PhysicalReason, type Precondition } from "./precondition.ts";
import type { Problem } from "./problem.ts";
import type { ReasonKind } from "./reason.ts";
import type { Remedy } from "./remedy.ts";
import type { Risk } from "./risk.ts";
import type { RuleName } from "./rule_name.ts";

export { type RuleName, ruleNames } from "./rule_name.ts";

/** A problem that keeps Quorate from making a change. */
export type Refusal = Problem & {
  readonly rule: RuleName;
  readonly unblock: string;
  /** The objection protects only availability, so an operator may pass it with `--accept`. */
  readonly risk?: Risk;
} & (IsStrict extends true ? Advice : unknown);

export const isRefusal = (problem: Problem): problem is Refusal => "rule" in problem;

/** At least one. */
type Some<T> = readonly [T, ...T[]];

/**
 * Every refusal needs one of these: a remedy, a precondition, a reason that implies one, or the statement that it ends
 * without an operator.
 */
type Advice =
  | { readonly remedies: Some<Remedy> }
  | { readonly preconditions: Some<Precondition> }
  | { readonly reason: PhysicalReason }
  | { readonly actionable: false };

/** What is being compiled; see `src/cli/strict_refusals.ts`. */
// deno-lint-ignore no-empty-interface
export interface Compiled {}
export type IsStrict = "tests" extends keyof Compiled ? false
  : "executable" extends keyof Compiled ? true
  : false;

/** The identity of a refusal: its reason, or its text if a custom plugin gave no reason. */
export const keyOf = ({ rule, reason, evidence }: Refusal): string =>
  JSON.stringify([rule, reason ?? evidence]);

/** These objections and those that they combine, each once. */
export function distinct(all: readonly (Objection | undefined)[]): readonly Objection[] {
  const found = all.flatMap(eachOf);
  return found.filter((refusal, at) => found.findIndex((one) => keyOf(one) === keyOf(refusal)) === at);
}

/** What an operator has to make true, whether the refusal says it or its reason implies it. */
export const preconditionsOf = (refusal: Refusal): readonly Precondition[] =>
  needsOperator(refusal) ? refusal.preconditions ?? impliedBy(refusal.reason) : [];

/** The refusal as programs read it, with its preconditions written out. */
export function withPreconditions(refusal: Refusal): Refusal {
  const [first, ...others] = preconditionsOf(refusal);
  return first === undefined ? refusal : { ...refusal, preconditions: [first, ...others] };
}

/** These remedies and preconditions as the advice of a refusal; undefined if there are none. */
export function adviceOf(
  remedies: readonly Remedy[],
  preconditions: readonly Precondition[] = [],
): Advice | undefined {
  if (isSome(remedies)) return { ...isSome(preconditions) && { preconditions }, remedies };
  return isSome(preconditions) ? { preconditions } : undefined;
}

const isSome = <T>(list: readonly T[]): list is Some<T> => list.length > 0;

/** A person has to do something about it. */
export const needsOperator = (problem: Problem): boolean => problem.actionable !== false;

/** A short summary of the service's state, such as "refuses writes". */
export function gistOf(refusals: readonly Refusal[]): string {
  const kinds = refusals.map((refusal) => refusal.reason?.kind);
  const all = (kind: ReasonKind): boolean => kinds.length > 0 && kinds.every((k) => k === kind);
  if (kinds.includes("rolledBack")) return "its data was rolled back";
  if (kinds.includes("refusesWrites")) return "refuses writes";
  if (kinds.includes("diverged")) return "its members hold different data";
  if (all("reachesNobody")) return "no host can be reached";
  if (all("triedJustNow")) return "waits before the next try";
  return RULED_OUT;
}
export const RULED_OUT = "refused by a safety rule";

/** Why a change must not be made now. */
export type Objection = Refusal & {
  /** It usually ends within seconds, so Quorate checks again before it reports it. @default false */
  readonly passes?: boolean;
  /** An operator can make the new node ready only after the dead member has been removed. @default false */
  readonly needsRemovalFirst?: boolean;
  /** It is a limit of the service, not a fault of a node. So a healthy cluster reports it, but sends no alert. @default false */
  readonly isLimit?: boolean;
  /** It states what only an operator can know, and ends with `quorate rebuild --yes` for the node of the change. @default false */
  readonly untilConfirmed?: boolean;
  /** Further objections to the same change; see `allObjections`. */
  readonly also?: readonly Objection[];
};
export const plain = (
  {
    passes: _passes,
    needsRemovalFirst: _first,
    isLimit: _limit,
    untilConfirmed: _until,
    also: _also,
    ...refusal
  }: Objection,
): Refusal => refusal;

/** Like `plain`, but it keeps the further objections. */
export const allPlain = (objection: Objection): Refusal =>
  allObjections(eachOf(objection).map(plain)) ?? objection;

/**
 * Combines the results of several rules, so that no objection hides another. Undefined if none objects.
 *
 * ```ts
 * import { allObjections } from "quorate";
 * console.assert(allObjections([undefined, undefined]) === undefined);
 * ```
 */
export function allObjections(results: readonly (Objection | undefined)[]): Objection | undefined {
  const [first, ...also] = distinct(results);
  return first && also.length > 0 ? { ...first, also } : first;
}

/** The objections that `allObjections` has combined. */
export function eachOf(objection: Objection | undefined): readonly Objection[] {
  if (objection === undefined) return [];
  const { also = [], ...first } = objection;
  return [first, ...also];
}
