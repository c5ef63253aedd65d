/**
 * Finds impostors: a supervisor has started the service on a member's node without that member's data, and it runs as a cluster
 * of its own. Its clients would see no data, so it is fenced before anything else is done (S3).
 *
 * @module
 */
import { caseKey } from "../model/change_key.ts";
import { unfit } from "../rules/node_fit.ts";
import { triedEnough } from "../rules/retry_backoff.ts";
import { change, type Finding, type Input, refusal } from "./input.ts";

/** Without a quorum, only one that began empty: other data may be an operator's restore, and all that is left. */
export const findImpostors = ({ target, seen, memory, wallMs }: Input): readonly Finding[] =>
  target.nodes.flatMap((node) => {
    const f = seen.nodes[node.name];
    if (f?.impostor === undefined || (f.impostor !== "empty" && seen.state !== "held")) return [];
    if (f.process === "no" && f.unit.enabled === "disabled") return [];
    const not = unfit(node, f) ??
      triedEnough(memory, caseKey("retire", node.name), target.policy.repairTries, wallMs);
    return [not === undefined ? change({ case: "retire", node, impostor: true }) : refusal(not)];
  });
