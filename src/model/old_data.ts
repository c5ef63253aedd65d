/**
 * Ranks the data directories that were set aside on a node.
 *
 * @module
 */
import type { Aside } from "./node.ts";

/** What lies aside on one node beyond the newest `keep` of each cluster id, the oldest first. */
export function surplus(aside: readonly Aside[], keep: number): readonly Aside[] {
  return aside.filter((a) => newerThan(a, aside).length >= Math.max(1, keep));
}

export const newerThan = (a: Aside, all: readonly Aside[]): readonly Aside[] =>
  all.filter((b) => b.clusterId === a.clusterId && b.at > a.at);
