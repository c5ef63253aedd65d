/**
 * Decides whether Quorate may start a member that has run before.
 *
 * @module
 */
import type { HostNode, NodeFacts } from "../model/node.ts";
import { allObjections, type Refusal } from "../model/refusal.ts";
import { heldByPerson } from "../rules/node_fit.ts";
import { nodeObjection } from "./objections.ts";

/** In addition to the rules for any start: a unit that is stopped and disabled is an operator's decision. */
export const cannotStartAgain = (node: HostNode, facts: NodeFacts): Refusal | undefined =>
  allObjections([
    nodeObjection(node, facts),
    heldByPerson(node, facts, "stopped"),
    nodeObjection(node, facts, "start"),
  ]);

/** The same for a repair. A reinstalled host has the disabled unit of its package, which is no operator's decision. */
export function cannotRepair(node: HostNode, facts: NodeFacts): Refusal | undefined {
  const isReinstalled = facts.data.state === "empty" && facts.latch === "none" && facts.started === "none";
  return isReinstalled ? nodeObjection(node, facts, "start") : cannotStartAgain(node, facts);
}
