/**
 * Finds members whose system was reinstalled while their data disk was kept. They start on their own data, after the playbook has
 * restored their settings.
 *
 * @module
 */
import { caseKey } from "../../model/runs/change_key.ts";
import { hasMarks } from "../../model/history/latch_history.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import { type Member, type Observation, takesPart, voters } from "../../model/facts/observation.ts";
import { dataOwner } from "./data_fault.ts";
import { backoff, dueUnless, type Finding, hostNode, type Input, isDesired } from "../input.ts";
import { nodeObjection } from "../objections.ts";
import { hasNewSystem } from "./reinstalled.ts";

export function findKeptDisks(input: Input): readonly Finding[] {
  const { seen } = input;
  return voters(seen).filter((member) => !takesPart(member) && !member.maintenance).flatMap((member) => {
    const node = hostNode(input, member.node);
    const facts = node && seen.nodes[node.name];
    if (!node || !facts || !isDesired(input, node.name) || dataOwner(facts) !== member.id) return [];
    if (facts.possibleCopy !== undefined || input.judge.claims?.(member, node) !== true) return [];
    // The disk was mounted after the package had started its default instance. Nothing was written to that instance.
    const runsDefault = facts.view?.pristine === "yes";
    if (!runsDefault && !hasPackageUnit(seen, member, facts)) return [];
    const refusal = nodeObjection(node, facts, "start") ??
      backoff(input, caseKey("repairCrashed", node.name));
    return dueUnless(refusal, { case: "repairCrashed", member, node, ...runsDefault && { stalled: true } });
  });
}

/** Whether the unit is disabled because the package was reinstalled, and not because an operator disabled it. */
function hasPackageUnit(seen: Observation, member: Member, facts: NodeFacts): boolean {
  if (facts.process !== "no" || facts.unit.enabled !== "disabled") return false;
  const isUnread = [facts.latch, facts.started, facts.intent, facts.fenced].includes("unknown");
  return !isUnread && !hasMarks(facts) && hasNewSystem(seen, member, facts);
}
