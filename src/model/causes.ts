/**
 * Collects the known causes of a missing quorum from the notices of the nodes.
 *
 * @module
 */
import type { Observation } from "./observation.ts";

interface Causes {
  readonly evidence: string;
  readonly cure: string;
  /** What the cures are known to discard. */
  readonly loses?: string;
}

/** Undefined if no node has a notice with a cure. */
export function causesIn({ nodes }: Pick<Observation, "nodes">): Causes | undefined {
  const found = Object.values(nodes).flatMap(({ node, notices }) =>
    notices.flatMap(({ text, cure, loses }) => cure === undefined ? [] : [{ node, text, cure, loses }])
  );
  if (found.length === 0) return undefined;
  const withNodes = (key: "text" | "cure"): readonly string[] =>
    [...Map.groupBy(found, (one) => one[key])]
      .map(([words, those]) => `${[...new Set(those.map(({ node }) => node))].join(", ")}: ${words}`);
  const loses = [...new Set(found.flatMap((one) => one.loses ?? []))].join(", and ");
  return {
    evidence: withNodes("text").join("; "),
    cure: `on ${withNodes("cure").join("; on ")}`,
    ...loses !== "" && { loses },
  };
}
