/**
 * `prune`: more data lies aside on a node than policy.backup.keep allows (S14). Asked last, when nothing else differs,
 * except after a failed join.
 *
 * @module
 */
import { caseKey } from "../model/change_key.ts";
import { unfit } from "../rules/node_fit.ts";
import { isCurrent, surplus } from "../rules/s14_prune.ts";
import { triedEnough } from "../rules/retry_backoff.ts";
import { change, type Finding, type Input, refusal } from "./input.ts";

/** Nodes on which too much lies aside; none while the service is paused or a member is not healthy. */
export function findSurplus(i: Input, nodes = i.target.nodes): readonly Finding[] {
  const { backup, paused, repairTries } = i.target.policy;
  if (backup === false || paused || i.seen.members.some((m) => m.health !== "healthy")) return [];
  return nodes.flatMap((node): readonly Finding[] => {
    const f = i.seen.nodes[node.name];
    const paths = surplus(f?.aside ?? [], backup.keep).filter((a) => !isCurrent(i.seen, a, node.name))
      .map((a) => a.path);
    if (paths.length === 0 || unfit(node, f) !== undefined) return [];
    const not = triedEnough(i.memory, caseKey("prune", node.name), repairTries, i.wallMs);
    return [not === undefined ? change({ case: "prune", node, paths }) : refusal(not)];
  });
}

/** Each failed join sets a copy of the data aside. The join is retried for ever, so these copies would fill the disk. */
export const findSurplusOfFailedJoins = (i: Input): readonly Finding[] =>
  findSurplus(i, i.target.nodes.filter((n) => i.memory.attempts[caseKey("add", n.name)] !== undefined));
