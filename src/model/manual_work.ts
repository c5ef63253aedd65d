/**
 * Work by hand. Advice declares its effect, so that the rules can judge it. Before a cluster is observed no rule can, so advice also
 * states the conditions under which it is safe. test/files/manual_work_test.ts enforces that.
 *
 * @module
 */

/** What advice for work by hand does to members. */
export interface ManualEffect {
  readonly does: "restarts" | "stops";
  /** One at a time. Left out: the node of a notice, or else all members. */
  readonly nodes?: readonly string[];
  /** The part of the advice that helps without this effect. It remains if the rules forbid the effect. */
  readonly otherwise?: string;
  /** The plugin may refuse Quorate's own restarts until this work is done, so the advice names no command of Quorate. */
  readonly byHand?: true;
  /** Quorate sets this once the rules have judged the effect. */
  readonly isPermitted?: boolean;
}

/** S6: ends a sentence that stops or restarts working members. `command` shows their health. */
export const oneAtATime = (command?: string): string =>
  `one member at a time, and only while ${
    command === undefined ? "all others are healthy" : `\`${command}\` shows all others as healthy`
  }`;

/** S7, S8: follows advice to change the member list. */
export const CHANGING_MEMBERS =
  "Add or remove one voter at a time, and only while the others hold the quorum. A node that joins must have no earlier data";

/** S3: follows advice to start a member whose data Quorate has not identified. */
export const ONLY_ON_OWN_DATA =
  "Start a member only on the data that it last used in this cluster: with other data it could overwrite the other members' data";

/** S15, S17: advice to take the data of these nodes away. It is renamed, and nothing starts in its place. */
export const movingDataAside = (nodes: string): string =>
  `stop the service on ${nodes}, keep it stopped, and move all its data aside`;

/** For advice that no rule can judge, because the cluster has not been observed. */
export function withCaution<
  Advised extends { readonly unblock: string; readonly effect?: ManualEffect | undefined },
>(
  problem: Advised,
): Advised {
  if (problem.effect === undefined) return problem;
  return { ...problem, unblock: `${problem.unblock}. Work on ${oneAtATime()}` };
}
