/**
 * Advice for manual work. Such advice declares its effect on the members, so that the safety rules can judge it. The
 * rules cannot do that before the cluster has been observed, so the advice also states the conditions under which it is
 * safe. test/files/manual_work_test.ts enforces this.
 *
 * @module
 */
import { type AdviceText, asAdvice } from "./advice_text.ts";
import { advise } from "./advise.ts";

/** What happens to members if an operator follows a piece of advice. */
export interface ManualEffect {
  readonly does: "restarts" | "stops";
  /** The affected nodes, which are handled one at a time. Defaults to the node of the notice, or else to all members. */
  readonly nodes?: readonly string[];
  /** The part of the advice that needs no stop or restart. Only this part is shown if the rules forbid the effect. */
  readonly otherwise?: AdviceText;
  /**
   * The advice must not suggest a `quorate` command, because the plugin may refuse Quorate's own restarts until this
   * work is done.
   */
  readonly byHand?: true;
  /** Quorate sets this once the rules have judged the effect. */
  readonly isPermitted?: boolean;
}

/** The caution that ends advice to stop or restart working members (S6). `command` is a command that shows their health. */
export const oneAtATime = (command?: string): `one member at a time${string}` =>
  `one member at a time, and only while ${
    command === undefined ? "all others are healthy" : `\`${command}\` shows all others as healthy`
  }`;

/** The caution that follows advice to change the member list (S7, S8). */
export const CHANGING_MEMBERS: AdviceText = asAdvice(
  "Add or remove one voter at a time, and only while the others hold the quorum. A node that joins must have no earlier data",
);

/** The advice in place of a `recover` or a `restore` that Quorate cannot make, with its caution (S19). */
export const RECOVERING_BY_HAND: AdviceText = asAdvice(
  "the new cluster has to be started by hand, with the service's own procedure, from the newest intact data. " +
    "First stop all members, keep them stopped, and copy their data: no former member may serve beside the new cluster",
);

/** The caution that follows advice to start a member whose data Quorate has not identified (S3). */
export const ONLY_ON_OWN_DATA: AdviceText = asAdvice(
  "Start a member only on the data that it last used in this cluster: with other data it could overwrite the other members' data",
);

/**
 * For custom plugins: the advice to remove the data of these nodes safely (S15, S17). Quorate's own advice uses
 * `followProcedure`.
 */
export const movingDataAside = (nodes: string): string =>
  `stop the service on ${nodes}, keep it stopped, and move all its data aside`;

/** Adds the safety conditions to advice that no rule can judge, because the cluster has not been observed. */
export function withCaution<
  Advised extends { readonly unblock: string; readonly effect?: ManualEffect | undefined },
>(
  problem: Advised,
): Advised {
  if (problem.effect === undefined) return problem;
  return { ...problem, unblock: advise(asAdvice(problem.unblock), { workOn: oneAtATime() }) };
}
