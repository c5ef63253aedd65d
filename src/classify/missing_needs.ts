/**
 * Refuses changes that would add a node which does not meet the plugin's requirements (S12).
 *
 * @module
 */
import type { Change } from "../model/change.ts";
import type { HostNode } from "../model/node.ts";
import { memberOn, type Observation } from "../model/observation.ts";
import { keyOf, needsOperator, type Refusal } from "../model/refusal.ts";
import type { Judge } from "./input.ts";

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

/** Wraps `judge` so that it also refuses the nodes with unmet requirements. */
export const withLacking = (judge: Judge, lacking: Readonly<Record<string, Refusal>> = {}): Judge => ({
  ...judge,
  unable: (node) => judge.unable?.(node) ?? lacking[node.name],
  forbids: (change, seen) =>
    judge.forbids(change, seen) ??
      preparedBy(change, seen).map(({ name }) => lacking[name]).find((one) => one !== undefined),
});

/** Whether an operator has to do something about this node. */
export const concerns = (refusal: Refusal, node: string): boolean =>
  needsOperator(refusal) && refusal.reason !== undefined && "node" in refusal.reason &&
  refusal.reason.node === node;

/** Appends the refusals in `more` that are not in `refusals` yet. */
export const withMore = (refusals: readonly Refusal[], more: readonly Refusal[]): readonly Refusal[] => [
  ...refusals,
  ...more.filter((one) => refusals.every((known) => keyOf(known) !== keyOf(one))),
];
