/**
 * Ranks the data directories that were set aside on a node.
 *
 * @module
 */
import type { Aside } from "../facts/node.ts";

/** The set-aside directories that may be deleted: all but the newest `keep` of each cluster, the oldest first. */
export function surplus(aside: readonly Aside[], keep: number): readonly Aside[] {
  return aside.filter((directory) => newerThan(directory, aside).length >= Math.max(1, keep));
}

export const newerThan = (directory: Aside, all: readonly Aside[]): readonly Aside[] =>
  all.filter((other) => other.clusterId === directory.clusterId && other.at > directory.at);
