/**
 * Refers advice to the procedures that delete, move or overwrite data. Only docs/procedures.md has their steps, where each
 * begins with its condition and a copy. test/files/destructive_advice_test.ts enforces this.
 *
 * @module
 */
import type { Procedure } from "./advice_steps.ts";
import type { AdviceText } from "./advice_text.ts";
import { advise } from "./advise.ts";
import type { NodeFacts } from "../facts/node.ts";

/**
 * The advice to follow a procedure of the manual. `where` has the host and the exact paths.
 *
 * ```ts
 * import { followProcedure } from "quorate";
 * console.assert(followProcedure("move-file-aside", "for /etc/a on n1").endsWith("for /etc/a on n1"));
 * ```
 */
export const followProcedure = (name: Procedure, where: string): AdviceText =>
  advise({ procedure: [name, where] });

/** The advice to give up the data on these nodes. Nodes with the same paths are named together. */
export function dataAside(nodes: readonly Pick<NodeFacts, "node" | "data">[]): AdviceText {
  const byPaths = Map.groupBy(
    nodes,
    ({ data: { place } }) =>
      [place?.dataPath ?? "the data", ...place?.log ? [place.log.dataPath] : []].join(" and "),
  );
  const places = [...byPaths].map(([paths, same]) =>
    `${paths} on ${same.map(({ node }) => node).join(", ")}`
  );
  return followProcedure("move-data-aside", `for ${places.join(", and ")}`);
}

/** The advice to give up these marks of Quorate, or else all of them. */
export function markAside(
  service: string,
  nodes: readonly string[],
  ...marks: readonly string[]
): AdviceText {
  const folder = `/var/lib/quorate/${service}`;
  const paths = marks.map((mark) => `${folder}/${mark}`).join(" and ") || folder;
  return followProcedure("move-file-aside", `for ${paths} on ${nodes.join(", ")}`);
}

/** The advice to give up a node's member: first its data, and once that is gone, its identity record. */
export const memberAside = (service: string, facts: NodeFacts): AdviceText =>
  facts.data.identity === "none" && facts.view === undefined
    ? markAside(service, [facts.node], "latch")
    : dataAside([facts]);
