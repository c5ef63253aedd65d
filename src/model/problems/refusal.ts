/**
 * A refusal is data: the rule, the reason, and whether an operator is needed. `evidence` and `unblock` are text for the
 * operator. Reports and advice may shorten or extend that text, but no verdict depends on it.
 *
 * @module
 */
import type { AdviceText, IsStrict } from "../advice/advice_text.ts";
import {
  type ContestedData,
  impliedBy,
  type PhysicalReason,
  type Precondition,
} from "../advice/precondition.ts";
import type { Problem } from "./problem.ts";
import type { ReasonKind } from "./reason.ts";
import type { Remedy } from "../advice/remedy.ts";
import type { Risk } from "./risk.ts";
import type { RuleName } from "./rule_name.ts";

export { type RuleName, ruleNames } from "./rule_name.ts";

/** A problem that keeps Quorate from making a change. */
export type Refusal = Problem & {
  readonly rule: RuleName;
  readonly unblock: AdviceText;

  /** Set if the objection protects only availability, so that an operator may override it with `--accept`. */
  readonly risk?: Risk;
  /** The problem often clears without an operator, so its alert waits for `policy.alertAfter`. */
  readonly mayPass?: true;
} & (IsStrict extends true ? Advice : unknown);

export const isRefusal = (problem: Problem): problem is Refusal => "rule" in problem;

/** An array with at least one element. */
type Some<T> = readonly [T, ...T[]];

/**
 * Every refusal must have one of these: a remedy, a precondition, a reason that implies a precondition, or `actionable:
 * false` if it clears without an operator. If data may have to go, only the operator knows, so it must be a decision.
 */
type Advice =
  | { readonly remedies: Some<Remedy> }
  | { readonly preconditions: Some<Precondition> }
  | { readonly reason: Exclude<PhysicalReason, ContestedData> }
  | ({ readonly reason: ContestedData } & Decision)
  | { readonly actionable: false };

declare const MADE_BY_DECIDE: unique symbol;

/** The advice of a problem that has several answers. Only `decide` makes one; the last field exists only for the compiler. */
export interface Decision {
  readonly unblock: AdviceText;
  readonly loses: string;
  readonly [MADE_BY_DECIDE]: true;
}

/** The identity of a refusal: its reason, or its text if a custom plugin gave no reason. */
export const keyOf = ({ rule, reason, evidence }: Refusal): string =>
  JSON.stringify([rule, reason ?? evidence]);

/** Flattens objections that `allObjections` has combined, and removes the duplicates. */
export function distinct(all: readonly (Objection | undefined)[]): readonly Objection[] {
  const found = all.flatMap(eachOf);
  return found.filter((refusal, at) => found.findIndex((one) => keyOf(one) === keyOf(refusal)) === at);
}

/** Appends the refusals in `more` that are not in `refusals` yet. */
export const withMore = (refusals: readonly Refusal[], more: readonly Refusal[]): readonly Refusal[] => [
  ...refusals,
  ...more.filter((one) => refusals.every((known) => keyOf(known) !== keyOf(one))),
];

/** Whether an operator has to do something about this node. */
export const concerns = (refusal: Refusal, node: string): boolean =>
  needsOperator(refusal) && refusal.reason !== undefined && "node" in refusal.reason &&
  refusal.reason.node === node;

/** The preconditions that an operator has to meet: those that the refusal states, or else those that its reason implies. */
export const preconditionsOf = (refusal: Refusal): readonly Precondition[] =>
  needsOperator(refusal) ? refusal.preconditions ?? impliedBy(refusal.reason) : [];

/** Prepares a refusal for JSON output: adds the preconditions that its reason implies. */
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

/** Whether an operator has to do something about this problem. */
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
  /** The objection usually clears within seconds, so Quorate checks again before reporting it. @default false */
  readonly passes?: boolean;
  /** An operator can make the new node ready only after the dead member has been removed. @default false */
  readonly needsRemovalFirst?: boolean;
  /**
   * The objection is a limitation of the service, not a fault of a node. On a healthy cluster it is reported without an
   * alert. @default false
   */
  readonly isLimit?: boolean;
  /**
   * The objection concerns something that only an operator can know. `quorate rebuild --yes` for the change's node
   * clears it. @default false
   */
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

/** Converts an objection to a refusal, as `plain` does, but keeps the combined objections in `also`. */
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
