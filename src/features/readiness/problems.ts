/**
 * Puts the results of the readiness checks into words, with one entry for a problem that several nodes have.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import {
  emergencies,
  type Emergency,
  problemsIn,
  type Readiness,
  type ReadinessProblem,
} from "../../model/problems/readiness.ts";
import type { Problem } from "../../model/problems/problem.ts";

interface GroupedProblem extends Problem, Pick<ReadinessProblem, "result"> {
  /** Identifies the problem. It stays the same while the problem lasts, even if a number in its text changes. */
  readonly key: string;
  readonly unblock: AdviceText;
}

const NAMES: Readonly<Record<Emergency, string>> = {
  backup: "backup",
  verify: "backup verification",
  repair: "repair",
  replace: "replacement by a spare",
  recover: "recover",
  restore: "restore",
};

/** Lists the kinds of emergency work that are affected, such as "backup, repair and recover". */
export const emergencyNames = (results: readonly Pick<ReadinessProblem, "neededFor">[]): string =>
  emergencies.filter((one) => results.some(({ neededFor }) => neededFor.includes(one)))
    .map((one) => NAMES[one]).join(", ").replace(/, ([^,]*)$/, " and $1");

/**
 * The key by which problems are merged. The refusals for one spare differ only in the member that it would replace, so
 * they are merged too.
 */
function groupOf({ check, node, result, replaces, evidence, unblock }: ReadinessProblem): string {
  if (result === "unsupported") return JSON.stringify([check]);
  return JSON.stringify(replaces === undefined ? [evidence, unblock] : [check, node]);
}

/** Formats a problem with its fix. A limitation of the plugin may have no fix. */
export const problemLine = ({ result, evidence, unblock }: GroupedProblem): string =>
  `${evidence}. ${result === "unsupported" ? "What helps" : "To fix it"}: ${unblock}`;

export const readinessProblems = (readiness: Readiness | undefined): readonly GroupedProblem[] =>
  [...Map.groupBy(problemsIn(readiness), groupOf).values()].flatMap((same) =>
    same.slice(0, 1).map(({ check, result, evidence, unblock }) => {
      const situation = situationOf(result, same);
      return {
        key: `${check} ${situation}`,
        result,
        evidence: `${situation}: ${evidence}`,
        unblock,
        certainty: result === "unknown" ? "unknown" : "proven",
      };
    })
  );

function situationOf(result: ReadinessProblem["result"], group: readonly ReadinessProblem[]): string {
  const nodes = [...new Set(group.map(({ node }) => node))].join(", ");
  const replaced = group.flatMap(({ replaces }) => replaces ?? []).join(", ");
  if (replaced !== "") {
    return `the spare ${nodes} could not replace ${replaced.replace(/, ([^,]*)$/, " or $1")}`;
  }
  const names = emergencyNames(group);
  if (result === "unknown") return `${names} could not be checked on ${nodes}`;
  return `${names} would ${result === "fails" ? "fail" : "be refused"} on ${nodes}`;
}
