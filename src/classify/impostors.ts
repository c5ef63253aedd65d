/**
 * Finds impostors: a supervisor has started the service on a member's node without that member's data, and it runs as a cluster
 * of its own. Its clients would see no data, so it is fenced before anything else is done (S3).
 *
 * @module
 */
import { caseKey } from "../model/change_key.ts";
import { retryBackoff } from "../rules/retry_backoff.ts";
import { dueUnless, type Finding, type Input } from "./input.ts";
import { nodeObjection } from "./objections.ts";

/**
 * Finds the impostors to fence. Without a quorum, that includes only those that started empty, because other data may
 * be an operator's restore, and the last copy.
 */
export const findImpostors = ({ target, seen, memory, wallMs }: Input): readonly Finding[] =>
  target.nodes.flatMap((node) => {
    const facts = seen.nodes[node.name];
    if (facts?.impostor === undefined || (facts.impostor !== "empty" && seen.state !== "held")) return [];
    if (facts.process === "no" && facts.unit.enabled === "disabled") return [];
    const refusal = nodeObjection(node, facts) ??
      retryBackoff(memory, caseKey("retire", node.name), target.policy.repairTries, wallMs);
    return [dueUnless(refusal, { case: "retire", node, impostor: true })];
  });
