/**
 * The assessment in the JSON of `status`, `plan` and `audit`. Its shape is a public interface, so each field is listed.
 *
 * @module
 */
import { type Assessment, type Availability, outOfSync } from "../model/problems/assessment.ts";
import { certaintyOf } from "../model/problems/certainty.ts";
import { type Certainty, nodesOf, type Problem } from "../model/problems/problem.ts";
import { isRefusal } from "../model/problems/refusal.ts";
import type { Way } from "../model/advice/way.ts";
import { type Invocation, withSearch } from "./next_action.ts";

interface ProblemJson extends Pick<Problem, "evidence" | "reason" | "unblock"> {
  readonly nodes: readonly string[];
  readonly certainty: Certainty;
  readonly rule?: string;
}

export interface AssessmentJson {
  readonly availability: Availability;
  readonly problems: readonly ProblemJson[];
  /** The causes of the problems. Omitted if no cause is known. */
  readonly causes?: readonly ProblemJson[];
  readonly warnings: readonly ProblemJson[];
  /** Keys of the config that Quorate will not apply, or cannot verify. Omitted if there are none. */
  readonly outOfSync?: string | undefined;
  /** The planned work that waits for its time, if nothing else is due. `reason.until` says until when. */
  readonly waiting?: readonly ProblemJson[];
  readonly ways: readonly Pick<
    Way,
    "rung" | "text" | "preconditions" | "remedies" | "command" | "loses" | "isLastResort"
  >[];
}

const problemJson = (problem: Problem, invocation: Invocation): ProblemJson => ({
  nodes: nodesOf(problem),
  evidence: problem.evidence,
  certainty: certaintyOf(problem),
  ...isRefusal(problem) && { rule: problem.rule },
  ...problem.reason && { reason: problem.reason },
  ...problem.unblock !== undefined && { unblock: withSearch(problem.unblock, invocation) },
});

export const assessmentJson = (
  { availability, verdict, problems, causes, warnings, ways }: Assessment,
  invocation: Invocation = {},
): AssessmentJson => ({
  availability,
  problems: problems.map((problem) => problemJson(problem, invocation)),
  ...causes && { causes: causes.map((cause) => problemJson(cause, invocation)) },
  warnings: warnings.filter(({ actionable }) => actionable !== false).map((warning) =>
    problemJson(warning, invocation)
  ),
  ...outOfSync({ warnings }) !== undefined && { outOfSync: outOfSync({ warnings }) },
  ...verdict.kind === "steady" && verdict.deferred &&
    { waiting: verdict.deferred.map((refusal) => problemJson(refusal, invocation)) },
  ways: ways.map(({ rung, text, preconditions, remedies, command, loses, isLastResort }) => ({
    rung,
    text: withSearch(text, invocation),
    preconditions,
    remedies,
    ...command && { command },
    loses,
    ...isLastResort && { isLastResort },
  })),
});
