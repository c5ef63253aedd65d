/**
 * Decides how urgently an assessed service needs an operator. Exit codes and the summary of `status` read only this result.
 *
 * @module
 */
import type { Assessment, Severity } from "../../model/problems/assessment.ts";
import { certaintyOf } from "../../model/problems/certainty.ts";
import { isAboutClients } from "../../model/network/clients.ts";
import { isUrgent } from "../../model/problems/problem.ts";
import { needsOperator, type Refusal } from "../../model/problems/refusal.ts";

export function severityOf(
  { verdict, outage, lastFailure, standing }: Omit<Assessment, "severity">,
  decisions: readonly Refusal[] = [],
): Severity {
  if (outage !== undefined) return "outage";
  // A change that waits for its time has no next try that could show a cure, so its failure would stay urgent for days.
  const isFailing = lastFailure !== undefined && verdict.kind !== "steady";
  if (isFailing || decisions.length > 0 || standing.some(harmsClients)) {
    return "needsOperator";
  }
  // These problems are a unit that does not belong to the service, or data that is not where its latch records it.
  if (standing.some(({ reason }) => reason?.kind === "unsupported")) return "needsOperator";
  switch (verdict.kind) {
    case "refused": {
      const { refusals } = verdict;
      const endsAutomatically = refusals.length > 0 && !refusals.some(needsOperator) && standing.length === 0;
      return endsAutomatically ? "waiting" : "needsOperator";
    }
    case "wait":
      return "waiting";
    case "change":
      // This task is the first half of a repair.
      if (verdict.change.case === "task" && verdict.change.requested?.do === "install") return "pending";
      return verdict.change.case === "task" || verdict.change.case === "prune" ? "none" : "pending";
    default:
      return "none";
  }
}

/**
 * Whether the problem is proven to affect clients. A problem that is based only on a client's assumed address list is
 * not.
 */
const harmsClients = (problem: Refusal): boolean =>
  isUrgent(problem) || (isAboutClients(problem) && certaintyOf(problem) === "proven");
