/**
 * Members that exit with an error of their own. Another start would fail in the same way, so the advice begins with that error.
 *
 * @module
 */
import type { Change } from "../../model/runs/change.ts";
import { ownErrorOf } from "../../model/facts/member_process.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Precondition } from "../../model/advice/precondition.ts";

export { ownErrorOf };

/** The nodes on which a change starts an existing member, or tests why it exits. */
export function startedBy(change: Change): readonly string[] {
  if (change.case === "restart") return change.nodes.map(({ name }) => name);
  const testsExit = change.case === "rebuild" && !change.requested && change.why !== undefined;
  return change.case === "repairCrashed" || testsExit ? [change.node.name] : [];
}

/** The given nodes whose members have exited with an error of their own. */
export const failedAmong = (seen: Observation, nodes: readonly string[]): readonly string[] =>
  nodes.filter((node) => ownErrorOf(seen.nodes[node]) !== undefined);

/** The preconditions that an operator has fixed the service on these nodes. */
export const toWork = (nodes: readonly string[]): readonly Precondition[] =>
  nodes.map((node) => ({ kind: "serviceWorks", node }));
