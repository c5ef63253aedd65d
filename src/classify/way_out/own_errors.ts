/**
 * Members that exit with an error of their own. Another start would fail in the same way, so the advice begins with that error.
 *
 * @module
 */
import type { Change } from "../../model/change.ts";
import { hasFailed } from "../../model/member_process.ts";
import type { NodeFacts } from "../../model/node.ts";
import type { Observation } from "../../model/observation.ts";
import type { Precondition } from "../../model/precondition.ts";

/** The last error of a process that was stopped or killed. A JVM then exits with 128 plus the signal's number. */
const BY_SIGNAL = /(killed with SIG(HUP|INT|KILL|TERM)[^()]*|exit code (129|130|137|143))\)?$/;

/** The error with which a member has failed, or keeps crashing. A start that has timed out may only have waited for a quorum. */
export function ownErrorOf(facts: NodeFacts | undefined): string | undefined {
  if (facts === undefined || facts.unit.result === "timeout") return undefined;
  const error = facts.activity?.crashLoop?.line ?? (hasFailed(facts) ? facts.lastError : undefined);
  return BY_SIGNAL.test(error ?? "") ? undefined : error;
}

/** The nodes on which a change starts an existing member. */
export function startedBy(change: Change): readonly string[] {
  if (change.case === "restart") return change.nodes.map(({ name }) => name);
  return change.case === "repairCrashed" ? [change.node.name] : [];
}

/** Those of the nodes whose members have an error of their own. */
export const failedAmong = (seen: Observation, nodes: readonly string[]): readonly string[] =>
  nodes.filter((node) => ownErrorOf(seen.nodes[node]) !== undefined);

/** The preconditions that an operator has fixed the service on these nodes. */
export const toWork = (nodes: readonly string[]): readonly Precondition[] =>
  nodes.map((node) => ({ kind: "serviceWorks", node }));
