/**
 * Puts the results of the readiness checks into words, with one entry for a problem that several nodes have.
 *
 * @module
 */
import {
  emergencies,
  type Emergency,
  problemsIn,
  type Readiness,
  type ReadinessProblem,
} from "../../model/readiness.ts";
import type { Problem } from "../../model/problem.ts";

interface GroupedProblem extends Problem, Pick<ReadinessProblem, "result"> {
  /** Stays the same while the problem lasts, also if a number in its text changes. */
  readonly key: string;
  readonly unblock: string;
}

const NAMES: Readonly<Record<Emergency, string>> = {
  backup: "backup",
  verify: "backup verification",
  repair: "repair",
  replace: "replacement by a spare",
  recover: "recover",
  restore: "restore",
};

/** "backup, repair and recover". */
export const emergencyNames = (results: readonly Pick<ReadinessProblem, "neededFor">[]): string =>
  emergencies.filter((one) => results.some(({ neededFor }) => neededFor.includes(one)))
    .map((one) => NAMES[one]).join(", ").replace(/, ([^,]*)$/, " and $1");

/** The rules name a node or a member in each refusal, so the first refusal stands for the others of its kind. */
const groupOf = ({ check, node, result, replaces, evidence, unblock }: ReadinessProblem): string =>
  JSON.stringify(
    result === "unsupported" ? [check] : replaces === undefined ? [evidence, unblock] : [check, node],
  );

/** A limit of the plugin may have no fix. */
export const problemLine = ({ result, evidence, unblock }: GroupedProblem): string =>
  `${evidence}. ${result === "unsupported" ? "What helps" : "To fix it"}: ${unblock}`;

export const readinessProblems = (readiness: Readiness | undefined): readonly GroupedProblem[] =>
  [...Map.groupBy(problemsIn(readiness), groupOf).values()].flatMap((same) =>
    same.slice(0, 1).map(({ check, result, evidence, unblock }) => {
      const nodes = [...new Set(same.map(({ node }) => node))].join(", ");
      const replaced = same.flatMap(({ replaces }) => replaces ?? []);
      const names = emergencyNames(same);
      const situation = replaced.length > 0
        ? `the spare ${nodes} could not replace ${replaced.join(", ").replace(/, ([^,]*)$/, " or $1")}`
        : result === "unknown"
        ? `${names} could not be checked on ${nodes}`
        : `${names} would ${result === "fails" ? "fail" : "be refused"} on ${nodes}`;
      return {
        key: `${check} ${situation}`,
        result,
        evidence: `${situation}: ${evidence}`,
        unblock,
        certainty: result === "unknown" ? "unknown" : "proven",
      };
    })
  );
