/**
 * Chooses the spare for a node that is down, and says when it will replace that node.
 *
 * @module
 */
import { allows } from "../../model/policy/allowed_work.ts";
import type { Change } from "../../model/runs/change.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { memberOn } from "../../model/facts/observation.ts";
import { allObjections, concerns, keyOf, needsOperator, type Refusal } from "../../model/problems/refusal.ts";
import { keepsNobody } from "../../rules/membership/s10_move_all.ts";
import type { Input } from "../input.ts";
import { cannotJoin } from "../membership/join_objection.ts";
import { lastingLeavingObjections, objectionsTo } from "../objections.ts";
import { provisionReason } from "../membership/provision.ts";
import { recentReplacements } from "./downtime.ts";
import { recordedNodes, substituted } from "./substitution.ts";
import { classify } from "../classify.ts";
import { imagine } from "../imagine.ts";

/** Whether and when a spare replaces a node that is down. */
export interface SpareDecision {
  readonly node: HostNode;
  readonly text: string;
  /** The spare that replaces the node, now or later. */
  readonly spare?: HostNode;
  readonly isDue?: boolean;
  /** `policy.allow` or another rule holds the replacement back until an operator acts. */
  readonly needsOperator?: boolean;
}

export function decideSpare(input: Input, node: HostNode, free: readonly HostNode[]): SpareDecision {
  const { seen, memory, wallMs, target } = input;
  const { replaceLimit = Infinity } = target.policy;
  // `policy.replaceLimit` blocks only removals. A place that is already vacant is always filled.
  const isAtLimit = recentReplacements(memory, wallMs).length >= replaceLimit;
  if (isAtLimit && memberOn(seen, node.name) !== undefined) {
    return {
      node,
      text: `no spare replaces this node, because policy.replaceLimit (${replaceLimit} a day) is reached`,
    };
  }
  if (free.length === 0) return { node, text: "no spare is left" };

  // Prefer a spare that has already begun to join, and then a spare in the same zone.
  const rank = (spare: HostNode): number => {
    if (recordedNodes(seen).has(spare.name)) return 0;
    return spare.labels["zone"] === node.labels["zone"] ? 1 : 2;
  };
  const obstacles: string[] = [];
  for (const spare of free.toSorted((one, other) => rank(one) - rank(other))) {
    const future = {
      ...input,
      target: { ...target, desired: substituted(target.desired, [{ member: node, spare }]) },
    };
    // S10 would refuse every change if the spare replaced the last member that the config keeps.
    const obstacle = spareObstacle(input, node, spare) ?? keepsNobody(future.target, seen);
    if (obstacle === undefined) return schedule(input, node, spare, replacementObjection(input, future));
    obstacles.push(`${spare.name}: ${obstacle.evidence}`);
  }
  return { node, text: `no spare can replace it (${obstacles.join("; ")})` };
}

/**
 * Decides when the spare replaces the node. `objection` is the refusal that `apply` would give once the replacement is
 * due.
 */
function schedule(
  input: Input,
  node: HostNode,
  spare: HostNode,
  objection: Refusal | undefined,
): SpareDecision {
  const { policy } = input.target;
  const { forMs = 0, pausesMs = 0 } = input.memory.down?.[node.name] ?? {};
  const leftMs = (policy.replaceAfterMs ?? 0) - forMs;
  const decision = { node, spare, isDue: leftMs <= 0 };
  const needsProvision = provisionReason(input, spare) !== undefined;
  const mayReplace = allows(policy, "spare") || (allows(policy, "add") && allows(policy, "remove"));
  if (!mayReplace || (needsProvision && !allows(policy, "provision"))) {
    const text = `the spare ${spare.name} can replace it ${
      whenText(leftMs)
    }, with an operator's approval (policy.allow)`;
    return { ...decision, needsOperator: true, text };
  }
  if (objection !== undefined) {
    return {
      ...decision,
      needsOperator: true,
      text: `the spare ${spare.name} cannot replace it, because ${objection.evidence}`,
    };
  }
  if (decision.isDue) return { ...decision, text: `the spare ${spare.name} replaces it now` };
  const when = pausesMs > 0 ? `${whenText(leftMs)} (later if Quorate runs rarely)` : whenText(leftMs);
  if (needsProvision) {
    return {
      ...decision,
      text: `the spare ${spare.name} is provisioned during the wait, and replaces it ${when}`,
    };
  }
  return { ...decision, text: `the spare ${spare.name} replaces it ${when}` };
}

function whenText(leftMs: number): string {
  if (leftMs <= 0) return "now";
  return leftMs < 120_000 ? `in ${Math.ceil(leftMs / 1000)} s` : `in ${Math.ceil(leftMs / 60_000)} min`;
}

/** Why the spare `node` cannot replace `oldNode`. */
export function spareObstacle(input: Input, oldNode: HostNode, node: HostNode): Refusal | undefined {
  const { seen, target } = input;
  if (recordedNodes(seen).has(node.name)) return undefined;
  const member = memberOn(seen, oldNode.name);
  const substituted = {
    ...input,
    target: { ...target, desired: target.desired.filter(({ name }) => name !== oldNode.name) },
  };
  const toNodes = cannotJoin(input, node) ??
    (member && allObjections(lastingLeavingObjections(substituted, member, node)));
  if (toNodes !== undefined) return toNodes;

  const change: Change = member === undefined
    ? { case: "add", node }
    : { case: "replace", member, oldNode, node, dead: true };
  const objections = objectionsTo(input, change);
  if (provisionReason(input, node) === undefined) return allObjections(objections);
  // The provision command may supply what the spare lacks.
  return allObjections(objections.filter((objection) => !concerns(objection, node.name)));
}

/**
 * The refusal that would block the replacement of a dead member. `future` is the state with the spare in that member's
 * place. Refusals that exist anyway do not count.
 */
function replacementObjection(present: Input, future: Input): Refusal | undefined {
  const refusalsIn = (input: Input): readonly Refusal[] => {
    // This is a part of `decide`, so it cannot call that.
    const verdict = classify(imagine({ ...input, request: undefined, mayWait: false }));
    return verdict.kind === "refused" ? verdict.refusals : [];
  };
  const later = refusalsIn(future).filter((refusal) =>
    needsOperator(refusal) || refusal.reason?.kind === "paused"
  );
  if (later.length === 0) return undefined;
  const known = refusalsIn(present).map(keyOf);
  return later.find((refusal) => refusal.reason?.kind === "paused" || !known.includes(keyOf(refusal)));
}
