/**
 * Decides whether Quorate may start a member that has run before.
 *
 * @module
 */
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import { allObjections, type Refusal } from "../../model/problems/refusal.ts";
import { heldByPerson } from "../../rules/hosts/node_fit.ts";
import { nodeObjection } from "../objections.ts";

/**
 * Why a member cannot be started again. In addition to the rules for any start, it respects a unit that an operator has
 * stopped and disabled.
 */
export const cannotStartAgain = (node: HostNode, facts: NodeFacts): Refusal | undefined =>
  allObjections([
    nodeObjection(node, facts),
    heldByPerson(node, facts, "stopped"),
    nodeObjection(node, facts, "start"),
  ]);

/**
 * Like `cannotStartAgain`, for a repair. It ignores the disabled unit on a reinstalled host, because the package
 * disabled it, not an operator.
 */
export function cannotRepair(node: HostNode, facts: NodeFacts): Refusal | undefined {
  const isReinstalled = facts.data.state === "empty" && facts.latch === "none" && facts.started === "none";
  return isReinstalled ? nodeObjection(node, facts, "start") : cannotStartAgain(node, facts);
}
