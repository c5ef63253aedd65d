/**
 * Collects the known causes of a missing quorum from the notices of the nodes.
 *
 * @module
 */
import type { AdviceText } from "../advice/advice_text.ts";
import { adviseAll, adviseOn } from "../advice/advise.ts";
import type { Observation } from "../facts/observation.ts";
import type { Precondition } from "../advice/precondition.ts";
import type { Notice } from "./notice.ts";
import type { Problem } from "./problem.ts";
import { isRefusal, preconditionsOf } from "./refusal.ts";

interface Causes {
  readonly nodes: readonly string[];
  readonly evidence: string;
  readonly cure: AdviceText;
  /** The acknowledged writes that the fixes in `cure` are known to discard. */
  readonly loses?: string;
}

/** Whether the notice is a failed test with its cure. A guess stays a warning, even if it has a cure. */
export const isCause = (notice: Notice): notice is Notice & { readonly cure: AdviceText } =>
  notice.cure !== undefined && notice.certainty !== "probable";

/** Summarizes the node notices that explain a missing quorum. Undefined if there are none. */
export function causesIn({ nodes }: Pick<Observation, "nodes">): Causes | undefined {
  const found = Object.values(nodes).flatMap(({ node, notices }) =>
    notices.filter(isCause).map(({ text, cure, loses }) => ({ node, text, cure, loses }))
  );
  if (found.length === 0) return undefined;
  const namesOf = (causes: typeof found): string => [...new Set(causes.map(({ node }) => node))].join(", ");
  const loses = [...new Set(found.flatMap((cause) => cause.loses ?? []))].join(", and ");
  return {
    nodes: [...new Set(found.map(({ node }) => node))],
    evidence: [...Map.groupBy(found, ({ text }) => text)].map(([text, same]) => `${namesOf(same)}: ${text}`)
      .join("; "),
    cure: adviseAll(
      [...Map.groupBy(found, ({ cure }) => cure)].map(([cure, same]) => adviseOn(namesOf(same), cure, ":")),
    ),
    ...loses !== "" && { loses },
  };
}

const SPECIFIC_FIXES: readonly Precondition["kind"][] = [
  "freeSpace",
  "freeInodes",
  "installed",
  "hostSetting",
  "hasAddress",
  "certificateValid",
];

/** Whether the problem is a failed test, or has a specific fix, so that its evidence is already the cause. */
export function statesCause(problem: Problem): boolean {
  if (!isRefusal(problem)) return false;
  const isFailedTest = problem.rule === "S12" && problem.reason?.kind === "unsupported";
  return isFailedTest || preconditionsOf(problem).some(({ kind }) => SPECIFIC_FIXES.includes(kind));
}
