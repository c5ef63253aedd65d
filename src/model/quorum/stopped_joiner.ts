/**
 * Describes a joiner that has served a cluster of its own, and where the data of that cluster is
 * (docs/design/membership.md).
 *
 * @module
 */
import type { NodeFacts } from "../facts/node.ts";

export const servedAloneText = (node: string): string =>
  `${node} has started a cluster of its own instead of joining`;

/** Whether the node's mark records the stop, and no member has been started there since. */
export const isStoppedJoiner = (facts: NodeFacts | undefined): boolean =>
  facts?.join?.servedAlone === true && facts.process === "no";

export function stoppedJoinerText({ node, join, data, process }: NodeFacts): string {
  const state = process === "no" ? "so Quorate has stopped it" : "and its process may still run";
  const place = join?.keptIn ?? data.place?.dataPath ?? "the data directory";
  return `${servedAloneText(node)}, ${state}. ` +
    `Clients may have written to that cluster; its data is in ${place} on ${node}`;
}
