/**
 * Derives from the cluster itself which spares stand in for which configured members. Nothing is stored, so every manager
 * gets the same result, also one with an empty state directory.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import type { Observation, Target } from "../../model/facts/observation.ts";
import { mayHaveLeft } from "../../model/quorum/roster.ts";
import { votersOf } from "../../model/quorum/voters.ts";

export interface Substitution {
  readonly spare: HostNode;
  readonly member: HostNode;
}

/** The nodes in the member list; without a quorum, those that the latches name. */
export const recordedNodes = (seen: Observation): ReadonlySet<string> =>
  new Set(seen.state === "held" ? seen.members.flatMap((member) => member.node ?? []) : votersOf(seen));

/**
 * Each spare in the member list stands in for a configured member that is not in it. If more members are missing, the
 * unreachable ones are taken first, so that the others can join. A spare that replaces no member is removed, as after
 * an edit that swaps a member with a spare.
 */
export function substitutionsIn(
  { desired, spares = [] }: Target,
  seen: Observation,
): readonly Substitution[] {
  const recorded = recordedNodes(seen);
  const isReached = (node: HostNode): number => Number(seen.nodes[node.name]?.reached === true);
  const missing = desired.filter((node) => !recorded.has(node.name) && mayHaveLeft(seen, node.name)).toSorted(
    (
      one,
      other,
    ) => isReached(one) - isReached(other),
  );
  return spares.filter((node) => recorded.has(node.name) && desired.every(({ name }) => name !== node.name))
    .flatMap((spare, at) => {
      const member = missing[at];
      return member === undefined ? [] : [{ spare, member }];
    });
}

/** The configured members, with each replaced member exchanged for its spare. */
export const substituted = (
  members: readonly HostNode[],
  all: readonly Substitution[],
): readonly HostNode[] =>
  members.map((node) => all.find(({ member }) => member.name === node.name)?.spare ?? node);
