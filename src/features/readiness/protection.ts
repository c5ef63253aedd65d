/**
 * The readiness checks of the members as a protection. Those of the spares count towards `spares`.
 *
 * @module
 */
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import {
  failuresIn,
  problemsIn,
  type Readiness,
  type ReadinessProblem,
} from "../../model/problems/readiness.ts";
import { emergencyNames, readinessProblems } from "./problems.ts";
import { nodeObjection } from "../../classify/objections.ts";
import {
  broken,
  type ProtectionProblem,
  type ProtectionState,
  unknown,
  working,
} from "../../model/problems/protection.ts";
import type { ProtectedRun, Sources } from "../protection_sources.ts";

export const UNTESTED = "tested only while all members are healthy and can be managed";

/**
 * The readiness results, unless a member has a problem. Such a problem has its own incident, and would fail the checks
 * of other nodes too.
 */
export const resultsIn = ({ seen, readiness }: Sources): Readiness | undefined =>
  isTestable(seen) ? readiness : undefined;

const isTestable = ({ state, members, nodes }: Observation): boolean =>
  state === "held" &&
  members.every(({ role, health, node }) => {
    if (role === "observer") return true;
    if (role !== "voter" || health !== "healthy") return false;
    return node === undefined || nodeObjection({ name: node }, nodes[node]) === undefined;
  });

/** Whether the problem is on a spare. A member's problem counts towards `readiness`, even if it only prevents a replacement. */
export const isOfSpare = (seen: Observation, { node, neededFor }: ReadinessProblem): boolean =>
  neededFor.every((one) => one === "replace") && memberOn(seen, node) === undefined;

/** Converts the failures to problems, and merges a failure that several nodes have into one problem. */
export const problemsOf = (
  subject: string,
  results: readonly ReadinessProblem[],
): readonly ProtectionProblem[] =>
  readinessProblems({ checkedMs: 0, results }).map(({ evidence, unblock }) => ({
    subject,
    rule: "node",
    evidence,
    unblock,
    preconditions: [{ kind: "serviceWorks" }],
    mayPass: true,
  }));

export function readinessState(_run: ProtectedRun, sources: Sources): ProtectionState {
  const readiness = resultsIn(sources);
  if (readiness === undefined) return unknown(UNTESTED);
  const failures = failuresIn(readiness).filter((one) => !isOfSpare(sources.seen, one));
  if (failures.length > 0) {
    const problems = [...Map.groupBy(failures, ({ check }) => check)].flatMap((same) => problemsOf(...same));
    return broken(`${emergencyNames(failures)} would fail`, problems);
  }
  const silent = problemsIn(readiness).filter((one) =>
    one.result === "unknown" && !isOfSpare(sources.seen, one)
  );
  return silent.length > 0
    ? unknown(`${emergencyNames(silent)} could not be checked`)
    : working("no readiness check fails");
}
