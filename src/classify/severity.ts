/**
 * Decides how urgently an assessed service needs an operator. Exit codes and the summary of `status` read only this result.
 *
 * @module
 */
import type { Assessment, Severity } from "../model/assessment.ts";
import { certaintyOf } from "../model/certainty.ts";
import { isAboutClients } from "../model/clients.ts";
import { isUrgent } from "../model/problem.ts";
import { needsOperator, type Refusal } from "../model/refusal.ts";

export function severityOf(
  { verdict, outage, lastFailure, standing }: Omit<Assessment, "severity">,
): Severity {
  if (outage !== undefined) return "outage";
  if (lastFailure !== undefined || standing.some(harmsClients)) return "needsOperator";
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
