/**
 * The one function that decides. `apply`, every report, and every prediction call it, so they cannot disagree. Pure.
 *
 * @module
 */
import type { Verdict } from "../model/change.ts";
import type { Notice } from "../model/node.ts";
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
 * Turns the state that the config asks for into the state that a run aims at now. A prediction begins with the input of a
 * decision, so an input may come through here again.
 */
export function resolve(situation: Input): ReturnType<typeof withSpares> {
  return withSpares(situation);
}

export function decide(situation: Input): DecisionResult {
  const { input, notices, explained } = resolve(situation);
  return { input, verdict: explained(classify(input)), notices };
}
