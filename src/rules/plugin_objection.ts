/**
 * The limits of one service: what its plugin forbids, and what has failed a test on its hosts. Only this module asks the
 * plugin's `forbids` for a decision, so that every finder, rule and advice gets the same answer.
 *
 * @module
 */
import type { Change } from "../model/runs/change.ts";
import { exclusionOf } from "../model/runs/exclusions.ts";
import type { HostNode } from "../model/facts/node.ts";
import { memberOn, type Observation } from "../model/facts/observation.ts";
import { allObjections, concerns, eachOf, type Objection } from "../model/problems/refusal.ts";
import { asRestart } from "../model/runs/task_as_restart.ts";
import type { RuleInput } from "./rule.ts";

type Asking = Pick<RuleInput, "seen" | "judge" | "request" | "exclusions" | "assumed">;

/** The row in the list of rules. It judges a task by its own tests, and as a restart. */
export function breaksServiceLimit(input: RuleInput, change: Change): Objection | undefined {
  if (change.case !== "task") return serviceObjection(input, change);
  const restart = asRestart(change);
  return allObjections([exclusionOf(input, change), restart && serviceObjection(input, restart)]);
}

/** The service's objection to a change. `seen` may be a later state than that of the input. */
export function serviceObjection(input: Asking, change: Change, seen = input.seen): Objection | undefined {
  const { lacking = {} } = input.exclusions ?? {};
  return exclusionOf(input, change) ??
    allObjections(eachOf(input.judge.forbids(change, seen)).filter((one) => !isLifted(input, change, one))) ??
    preparedBy(change, seen).flatMap(({ name }) => lacking[name] ?? [])[0];
}

/** Whether an operator has overridden the plugin's objection with `quorate rebuild --yes`, or a prediction assumes its end. */
function isLifted({ request, assumed = {} }: Asking, change: Change, objection: Objection): boolean {
  const { reason, untilConfirmed } = objection;
  const isConfirmed = request?.do === "rebuild" && request.confirmed && "node" in change &&
    change.node?.name === request.node;
  if (untilConfirmed && isConfirmed) return true;
  if (reason?.kind === "unsupported" && assumed.supported?.includes(reason.what)) return true;
  return assumed.provisioned?.some((node) => concerns(objection, node)) === true;
}

/** The nodes that this change prepares for a first start. A join that is resumed has passed that point. */
export function preparedBy(change: Change, seen: Observation): readonly HostNode[] {
  switch (change.case) {
    case "bootstrap":
      return change.nodes.filter(({ name }) => seen.nodes[name]?.started === "none");
    case "add":
    case "replace":
      return memberOn(seen, change.node.name) === undefined ? [change.node] : [];
    case "repairWiped":
    case "rebuild":
      return [change.node];
    default:
      return [];
  }
}
