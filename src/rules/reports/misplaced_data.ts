/**
 * S3: reports members that serve although their data is not where their latch records it. Such a member may have
 * started empty under its former id.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { oneAtATime } from "../../model/advice/manual_work.ts";
import { followProcedure } from "../../model/advice/procedures.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";

/** One problem for the members that use another directory. */
export function servesOtherDirectory(seen: Observation): Refusal | undefined {
  const found = Object.values(seen.nodes).flatMap(({ node, misplaced }) =>
    misplaced?.used === undefined ? [] : [{ node, ...misplaced }]
  );
  if (found.length === 0) return undefined;
  const nodes = found.map(({ node }) => node);
  const byPaths = Map.groupBy(
    found,
    ({ used, latched }) => `${used}, but Quorate has recorded that the data is in ${latched}`,
  );
  // If a majority uses the wrong directory, it may have begun a new history, which a member with the former data must
  // not join.
  const wayBack = nodes.length >= seen.quorum.needed
    ? advise(
      { note: "the cluster may have lost its data" },
      ":",
      { stop: "all members" },
      ",",
      { correct: "the directory in their settings" },
      "and",
      { run: "quorate apply" },
      ".",
      { note: "that discards the writes since the change" },
    )
    : advise(
      followProcedure("move-data-aside", `for both directories on ${nodes.join(", ")}: ${oneAtATime()}`),
      "then",
      { correct: "its settings" },
      "and",
      { note: "`quorate apply` lets it rejoin" },
    );
  return {
    rule: "S3",
    nodes,
    evidence: [...byPaths].map(([paths, same]) =>
      `on ${same.map(({ node }) => node).join(", ")}, the member serves from ${paths}`
    ).join("; "),
    unblock: advise(
      { if: "you have moved the data", set: "its new directory in Quorate's config" },
      "and",
      { run: "quorate apply" },
      "otherwise",
      wayBack,
    ),
    ...nodes.length < seen.quorum.needed && { effect: { does: "stops", nodes, byHand: true } },
    reason: { kind: "unsupported", what: "misplacedData", nodes },
    preconditions: [{ kind: "changedByHand", what: "misplacedData" }],
  };
}

/**
 * Reports members that serve from files which were deleted, or hidden by a mount. They can use those files only until
 * they stop.
 */
export function servesWithoutData({ nodes, service }: Observation): readonly Refusal[] {
  return Object.values(nodes).flatMap(({ node, misplaced }): readonly Refusal[] => {
    if (misplaced === undefined || misplaced.used !== undefined) return [];
    return [{
      rule: "S3",
      evidence: `the member on ${node} serves, but its data is no longer in ${misplaced.latched}`,
      unblock: advise(
        { check: "what is mounted there" },
        {
          if: "the files were deleted, and all other members are healthy",
          run: `quorate rebuild ${service} ${node}`,
        },
      ),
      reason: { kind: "unsupported", what: "misplacedData", node },
      preconditions: [{ kind: "dataMounted", node }],
    }];
  });
}
