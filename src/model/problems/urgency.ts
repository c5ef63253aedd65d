/**
 * Decides how urgent the state of a service is. Alerts, the exit code of `status --check`, the metrics and the summary
 * lines all derive from this result, so they cannot disagree.
 *
 * @module
 */
import { isAboutClients } from "../network/clients.ts";
import { refusalsOf } from "../runs/change.ts";
import type { Assessment } from "./assessment.ts";
import type { Problem } from "./problem.ts";
import type { Protection } from "./protection.ts";
import { failuresIn, type Readiness } from "./readiness.ts";
import type { ReasonKind } from "./reason.ts";
import { distinct, isRefusal, keyOf, needsOperator, type Refusal } from "./refusal.ts";

/**
 * The most urgent first.
 *
 * - `clientsAffected`: the quorum is lost, may be lost, or the service refuses writes.
 * - `needsOperator`: scheduled runs alone will not end the problem.
 * - `automatic`: scheduled runs will end it, or an operator's hold is within its time.
 * - `none`: nothing is wrong. Routine work may be due, and planned work may wait for its time.
 */
export const URGENCIES = ["clientsAffected", "needsOperator", "automatic", "none"] as const;
export type Urgency = typeof URGENCIES[number];

/** An assessment, with the safeguards of the service as far as they were checked. */
interface AssessedService {
  readonly assessment: Assessment;
  readonly protections?: readonly Protection[] | undefined;
  readonly readiness?: Readiness | undefined;
}

/** The urgency of a service: that of its worst problem. */
export function urgencyOf({ assessment, protections = [], readiness }: AssessedService): Urgency {
  const { verdict, lastFailure } = assessment;
  if (mayBeDown(assessment)) return "clientsAffected";
  const isFailing = lastFailure !== undefined && verdict.kind !== "steady";
  // Nothing shows why a running member does not serve, so its restart may not help.
  const isAttempt = verdict.kind === "change" && verdict.change.case === "repairCrashed" &&
    verdict.change.stalled;
  const isUnprotected = failuresIn(readiness).length > 0 ||
    protections.some(({ state, isDefault }) => state === "broken" && !isDefault);
  return mostUrgent([
    ...presentProblems(assessment).map(urgencyOfProblem),
    isFailing || isAttempt || isUnprotected ? "needsOperator" : "none",
    hasWork(verdict) ? "automatic" : "none",
  ]);
}

/** Whether the state shows that clients get no service, or may get none, whatever the problems are. */
export const mayBeDown = ({ availability, outage, isMostlySilent = false }: Assessment): boolean =>
  outage !== undefined || availability === "notServing" || isMostlySilent;

/** The problems that count for the urgency. */
export function presentProblems(
  { verdict, problems, standing, lastFailure }: Assessment,
): readonly Refusal[] {
  // The refusals of a wait say only how the run ends if the state does not change.
  const awaited = verdict.kind === "wait" ? verdict.refusals.filter((one) => !givesNoService(one)) : [];
  // A change that waits for its time has no next try that could show a cure, so its failure would stay urgent for days.
  const exempt = distinct([...awaited, lastFailure]).map(keyOf);
  // A failed client counts only if it has failed with the service, and then it is a standing problem.
  const found = [...refusalsOf(verdict), ...problems.filter(isRefusal).filter((one) => !isAboutClients(one))];
  return distinct([...found.filter((one) => !exempt.includes(keyOf(one))), ...standing]);
}

/** Without an answer, Quorate cannot tell an outage from a fault of its own network, so it assumes the worse. */
const NO_SERVICE: readonly (ReasonKind | undefined)[] = [
  "quorumLost",
  "quorumUnknown",
  "reachesNobody",
  "refusesWrites",
];
const givesNoService = ({ reason }: Problem): boolean => NO_SERVICE.includes(reason?.kind);

/** The urgency of one problem. */
export function urgencyOfProblem(problem: Problem): Urgency {
  if (givesNoService(problem)) return "clientsAffected";
  return needsOperator(problem) ? "needsOperator" : "automatic";
}

export const mostUrgent = (urgencies: readonly Urgency[]): Urgency =>
  URGENCIES.find((urgency) => urgencies.includes(urgency)) ?? "none";

/** Whether the runs have more to do than routine work. */
function hasWork(verdict: Assessment["verdict"]): boolean {
  if (verdict.kind !== "change") return verdict.kind !== "steady";
  const { change } = verdict;
  // An installation is the first half of a repair.
  return change.case === "task" ? change.requested?.do === "install" : change.case !== "prune";
}

/** Each urgency in a summary line. */
export const URGENCY_TEXT: Readonly<Record<Urgency, string>> = {
  clientsAffected: "clients are affected",
  needsOperator: "an operator is needed",
  automatic: "no operator is needed",
  none: "nothing to do",
};
