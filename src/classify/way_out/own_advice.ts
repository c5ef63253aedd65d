/**
 * Turns the advice of refusals into ways.
 *
 * @module
 */
import { needsPerson, preconditionsOf, type Refusal } from "../../model/refusal.ts";
import type { Input } from "../input.ts";
import type { Candidate, Obstacle } from "./candidate.ts";
import { lossOfAdvice } from "./loss.ts";

/** The way that the refusal itself asks for. */
export const ownAdvice = (input: Input, refusal: Refusal): Candidate => ({
  rung: needsPerson(refusal) ? "correct" : "wait",
  action: actionOf(refusal),
  isOwnAdvice: true,
  loses: lossOfAdvice(input, refusal),
  preconditions: preconditionsOf(refusal),
  remedies: refusal.remedies ?? [],
  command: commandOf(refusal),
});

function actionOf(
  { reason, unblock, firstStep: advice = unblock, preconditions: [precondition] = [] }: Refusal,
): Candidate["action"] {
  const hasFailed = reason?.kind === "triedInVain" || reason?.kind === "triedJustNow";
  const node = precondition?.kind === "serviceWorks" ? precondition.node : undefined;
  return hasFailed && node !== undefined ? { kind: "retry", advice, node } : { kind: "follow", advice };
}

/** These commands give up data. A refusal names them only under a condition, so they are never offered for pasting. */
const DESTRUCTIVE: ReadonlySet<string | undefined> = new Set(["recover", "restore", "forget", "rebuild"]);

function commandOf({ remedies = [] }: Refusal): Candidate["command"] {
  const [remedy] = remedies;
  return remedy?.do === "quorate" && !DESTRUCTIVE.has(remedy.args[0]) ? remedy.args : undefined;
}

/** Like `ownAdvice`, but hosts that have the same obstacle share one way. */
export function sharedAdvice(input: Input, refusal: Refusal, all: readonly Refusal[]): Candidate {
  const own = ownAdvice(input, refusal);
  const kind = obstacleIn(refusal)?.kind;
  const alike = all.filter((other) => obstacleIn(other)?.kind === kind);
  if (kind === undefined || alike.length < 2) return own;
  return {
    ...own,
    action: { kind: "removeObstacles", obstacles: alike.flatMap((other) => obstacleIn(other) ?? []) },
    preconditions: alike.flatMap(preconditionsOf),
    remedies: alike.flatMap(({ remedies }) => remedies ?? []),
  };
}

function obstacleIn(refusal: Refusal): Obstacle | undefined {
  const { reason, remedies: [remedy] = [] } = refusal;
  if (!needsPerson(refusal)) return undefined;
  if (reason?.kind === "memberSilent" && reason.node !== undefined) {
    return { kind: "hostDown", node: reason.node };
  }
  if (reason?.kind === "heldByPerson" && remedy?.do === "unit") {
    return { kind: "unit", node: reason.node, verb: remedy.verb };
  }
  return undefined;
}
