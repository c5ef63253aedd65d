/**
 * Recognizes advice that cannot be the next action: the facts already satisfy it, or it needs a service that is down.
 *
 * @module
 */
import { preconditionsOf, type Refusal } from "../../model/problems/refusal.ts";
import type { Remedy } from "../../model/advice/remedy.ts";
import { type Input, isDesired } from "../input.ts";

export function isUseless(input: Input, refusal: Refusal): boolean {
  const { remedies = [] } = refusal;
  if (remedies.length === 0 || preconditionsOf(refusal).length > 0) return false;
  return remedies.every((remedy) => changesNothing(input, remedy));
}

const NEED_QUORUM: ReadonlySet<string | undefined> = new Set([
  "backup",
  "defrag",
  "move-leader",
  "rebuild",
  "restart",
]);

function changesNothing(input: Input, remedy: Remedy): boolean {
  const { nodes, state } = input.seen;
  switch (remedy.do) {
    case "quorate":
      return state === "lost" && NEED_QUORUM.has(remedy.args[0]);
    case "run":
      return state === "lost" && remedy.needsQuorum === true;
    case "removeMember":
      return !isDesired(input, remedy.node);
    case "unit": {
      const { process, unit } = nodes[remedy.node] ?? {};
      if (remedy.verb === "stop") return process === "no" && unit?.active === "inactive";
      return remedy.verb !== "restart" && unit?.load === "loaded" && unit.enabled === "enabled";
    }
    default:
      return false;
  }
}
