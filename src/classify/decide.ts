/**
 * The one function that decides. `apply`, every report, and every prediction call it, so they cannot disagree. Pure.
 *
 * @module
 */
import { refusalsOf, type Verdict } from "../model/runs/change.ts";
import type { Notice } from "../model/facts/node.ts";
import { asProposed } from "../model/facts/observation.ts";
import { distinct, type Refusal } from "../model/problems/refusal.ts";
import { holdsPlannedWork, verdictOf } from "../model/policy/deferral.ts";
import { answersFailure, withMembersInForce } from "./in_force.ts";
import { classify } from "./classify.ts";
import type { Input } from "./input.ts";
import { withSpares } from "./spares/desired.ts";

export interface DecisionResult {
  /** The input that gave the verdict. Its target has spares in place of the members that they replace. */
  readonly input: Input;
  readonly verdict: Verdict;
  readonly notices: readonly Notice[];
}

/**
 * Turns the state that the config asks for into the state that a run aims at first: the members in force, and their spares.
 * A prediction begins with the input of a decision, so an input may come through here again.
 */
export function resolve(situation: Input): ReturnType<typeof withSpares> {
  const proposed = withProposedMembers(situation);
  return withSpares(withMembersInForce(proposed) ?? proposed);
}

/** Restores what is in force first. An edit that waits is only reported, unless the policy has an exception for it. */
export function decide(situation: Input): DecisionResult {
  const first = decisionOn(resolve(situation));
  const { verdict, input: { target } } = first;
  if (target.waitingEdit === undefined || (verdict.kind !== "refused" && verdict.kind !== "steady")) {
    return first;
  }

  const proposal = decisionOn(withSpares(withProposedMembers(situation)));
  const { verdict: ofEdit } = proposal;
  if (ofEdit.kind === "change" ? answersFailure(first.input, ofEdit.change) : verdict.kind === "steady") {
    return proposal;
  }
  const refusals = distinct([...refusalsOf(verdict), ...holdsIn(ofEdit) ?? [target.waitingEdit.hold]]);
  return { ...first, verdict: verdictOf(refusals) };
}

/** The safety rules would only object to the edit because a member is down, which is reported anyway. */
function holdsIn(verdict: Verdict): readonly Refusal[] | undefined {
  if (verdict.kind === "change") return undefined;
  const refusals = verdict.kind === "steady" ? verdict.deferred ?? [] : refusalsOf(verdict);
  return refusals.filter((refusal) => refusal.rule === "S23" || holdsPlannedWork(refusal));
}

const withProposedMembers = (input: Input): Input => ({ ...input, target: asProposed(input.target) });

const decisionOn = ({ input, notices, explained }: ReturnType<typeof withSpares>): DecisionResult => ({
  input,
  verdict: explained(classify(input)),
  notices,
});
