/**
 * Collects the known causes of a missing quorum from the notices of the nodes.
 *
 * @module
 */
import type { AdviceText } from "./advice_text.ts";
import { adviseAll, adviseOn } from "./advise.ts";
import type { Observation } from "./observation.ts";

interface Causes {
  readonly evidence: string;
  readonly cure: AdviceText;
  /** The acknowledged writes that the fixes in `cure` are known to discard. */
  readonly loses?: string;
}

/**
 * Summarizes the node notices that explain a missing quorum, which are those with a fix in `cure`. Undefined if there
 * are none.
 */
export function causesIn({ nodes }: Pick<Observation, "nodes">): Causes | undefined {
  const found = Object.values(nodes).flatMap(({ node, notices }) =>
    notices.flatMap(({ text, cure, loses }) => cure === undefined ? [] : [{ node, text, cure, loses }])
  );
  if (found.length === 0) return undefined;
  const nodesOf = (causes: typeof found): string => [...new Set(causes.map(({ node }) => node))].join(", ");
  const loses = [...new Set(found.flatMap((cause) => cause.loses ?? []))].join(", and ");
  return {
    evidence: [...Map.groupBy(found, ({ text }) => text)].map(([text, same]) => `${nodesOf(same)}: ${text}`)
      .join("; "),
    cure: adviseAll(
      [...Map.groupBy(found, ({ cure }) => cure)].map(([cure, same]) => adviseOn(nodesOf(same), cure, ":")),
    ),
    ...loses !== "" && { loses },
  };
}
