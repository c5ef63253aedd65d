/**
 * Finds impostors: the service was started without data, by a supervisor on a member's node or for a join, and it runs as a cluster
 * of its own. Its clients would see no data, so it is fenced before anything else is done (S3).
 *
 * @module
 */
import { caseKey } from "../../model/runs/change_key.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { retryBackoff } from "../../rules/steps/retry_backoff.ts";
import { setsOwnClusterAside } from "../../rules/identity/s03_joiner.ts";
import { dueUnless, type Finding, type Input } from "../input.ts";
import { nodeObjection } from "../objections.ts";

/**
 * Finds the impostors to fence. Without a quorum, that includes only those that started empty, because other data may
 * be an operator's restore, and the last copy.
 */
export const findImpostors = ({ target, seen, memory, wallMs }: Input): readonly Finding[] =>
  target.nodes.flatMap((node) => {
    const facts = seen.nodes[node.name];
    if (facts === undefined || !isDue(facts, seen)) return [];
    const refusal = nodeObjection(node, facts) ??
      retryBackoff(memory, caseKey("retire", node.name), target.policy.repairTries, wallMs);
    return [dueUnless(refusal, { case: "retire", node, impostor: true })];
  });

function isDue(facts: NodeFacts, seen: Observation): boolean {
  const mayRun = facts.process !== "no" || facts.unit.enabled !== "disabled";
  switch (facts.impostor) {
    case "empty":
      return mayRun;
    case "unproven":
      return mayRun && seen.state === "held";
    case "joiner":
      return facts.fenced !== "yes" || setsOwnClusterAside(facts, seen);
    default:
      return false;
  }
}
