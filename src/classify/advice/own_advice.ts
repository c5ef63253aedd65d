/**
 * Converts the advice of refusals to repair options (ways out).
 *
 * @module
 */
import { memberOn } from "../../model/facts/observation.ts";
import { nodesOf } from "../../model/problems/problem.ts";
import type { ReasonKind } from "../../model/problems/reason.ts";
import { needsOperator, preconditionsOf, type Refusal } from "../../model/problems/refusal.ts";
import type { Input } from "../input.ts";
import type { CandidateWay, Obstacle } from "./candidate.ts";
import { lossOfAdvice } from "./loss.ts";

/** The repair option that consists of the refusal's own advice. */
export const ownAdvice = (input: Input, refusal: Refusal): CandidateWay => ({
  rung: needsOperator(refusal) ? "correct" : "wait",
  action: actionOf(input, refusal),
  isOwnAdvice: true,
  loses: lossOfAdvice(input, refusal),
  preconditions: preconditionsOf(refusal),
  remedies: refusal.remedies ?? [],
  command: commandOf(refusal),
});

function actionOf(input: Input, refusal: Refusal): CandidateWay["action"] {
  const [precondition] = preconditionsOf(refusal);
  const node = precondition?.kind === "serviceWorks" ? precondition.node : undefined;
  if (node !== undefined && hasLastingFault(input, refusal, node)) {
    return { kind: "readLog", refusal, nodes: [node] };
  }
  return { kind: "follow", refusal };
}

/** Whether a change has failed on the node, or its member keeps logging an error. Waiting is then unlikely to help. */
function hasLastingFault({ seen }: Input, { rule, reason }: Refusal, node: string): boolean {
  if (reason?.kind === "triedInVain" || reason?.kind === "triedJustNow") return true;
  // Exclude a member with a write fault, because that has more specific advice.
  if (rule !== "S5" || memberOn(seen, node)?.writeFault !== undefined) return false;
  const facts = seen.nodes[node];
  return facts?.unit.active === "active" && facts.activity?.error !== undefined && !facts.activity.stopped;
}

/**
 * The commands that discard data. A refusal mentions them only under a condition, so they are never offered as the
 * command to paste.
 */
const DESTRUCTIVE: ReadonlySet<string | undefined> = new Set([
  "recover",
  "restore",
  "forget",
  "rebuild",
  "accept-rollback",
]);

function commandOf({ remedies = [] }: Refusal): CandidateWay["command"] {
  const [remedy] = remedies;
  return remedy?.do === "quorate" && !DESTRUCTIVE.has(remedy.args[0]) ? remedy.args : undefined;
}

/** Like `ownAdvice`, but hosts that have the same obstacle share one option. */
export function sharedAdvice(input: Input, refusal: Refusal, all: readonly Refusal[]): CandidateWay {
  const own = ownAdvice(input, refusal);
  const kind = obstacleIn(refusal)?.kind;
  const alike = all.filter((other) =>
    obstacleIn(other)?.kind === kind && other.reason?.kind === refusal.reason?.kind
  );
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
  if (!needsOperator(refusal)) return undefined;
  // Only the refusal of S4 is merged. The advice of other rules is kept, because it also says what to do if the host is
  // gone for good.
  if (reason?.kind === "memberSilent" && reason.node !== undefined && refusal.rule === "S4") {
    return { kind: "hostDown", node: reason.node };
  }
  if (reason?.kind === "heldByPerson" && remedy?.do === "unit") {
    return { kind: "unit", node: reason.node, verb: remedy.verb };
  }
  const [node] = nodesOf(refusal);
  const isOfHost = HOST_FAULTS.includes(reason?.kind) && remedy === undefined;
  return isOfHost && node !== undefined ? { kind: "refused", node, refusal } : undefined;
}

/** The faults that an operator can fix on all hosts at once, because that interrupts no member. */
const HOST_FAULTS: readonly (ReasonKind | undefined)[] = ["unreachable", "lacksPrograms", "diskFull"];
