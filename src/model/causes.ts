/**
 * Collects the known causes of a missing quorum from the notices of the nodes.
 *
 * @module
 */
import type { Observation } from "./observation.ts";

interface Causes {
  readonly evidence: string;
  readonly cure: string;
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
  const prefixedWithNodes = (key: "text" | "cure"): readonly string[] =>
    [...Map.groupBy(found, (cause) => cause[key])]
      .map(([text, causes]) => `${[...new Set(causes.map(({ node }) => node))].join(", ")}: ${text}`);
  const loses = [...new Set(found.flatMap((cause) => cause.loses ?? []))].join(", and ");
  return {
    evidence: prefixedWithNodes("text").join("; "),
    cure: `on ${prefixedWithNodes("cure").join("; on ")}`,
    ...loses !== "" && { loses },
  };
}
