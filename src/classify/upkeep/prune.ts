/**
 * Finds nodes that keep more set-aside data than `policy.backup.keep` allows (S14).
 *
 * @module
 */
import { caseKey } from "../../model/runs/change_key.ts";
import { surplus } from "../../model/history/old_data.ts";
import { isCurrent } from "../../rules/data/s14_prune.ts";
import { backoff, dueUnless, type Finding, type Input } from "../input.ts";
import { nodeObjection } from "../objections.ts";

/**
 * Finds set-aside data to delete. Nothing is deleted while the service is paused, or while a member is unhealthy and
 * the old data may still be needed.
 */
export function findSurplus(input: Input, nodes = input.target.nodes): readonly Finding[] {
  const { backup, paused } = input.target.policy;
  if (backup === false || paused || input.seen.members.some((member) => member.health !== "healthy")) {
    return [];
  }
  return nodes.flatMap((node): readonly Finding[] => {
    const facts = input.seen.nodes[node.name];
    const paths = surplus(facts?.aside ?? [], backup.keep).filter((aside) =>
      !isCurrent(input.seen, aside, node.name)
    )
      .map(({ path }) => path);
    if (paths.length === 0 || nodeObjection(node, facts) !== undefined) return [];
    const refusal = backoff(input, caseKey("prune", node.name));
    return [dueUnless(refusal, { case: "prune", node, paths })];
  });
}

/**
 * Finds the set-aside data of failed joins. Each failed join sets a copy aside and is retried forever, so these copies
 * would fill the disk.
 */
export const findSurplusOfFailedJoins = (input: Input): readonly Finding[] =>
  findSurplus(
    input,
    input.target.nodes.filter((node) => input.memory.attempts[caseKey("add", node.name)] !== undefined),
  );
