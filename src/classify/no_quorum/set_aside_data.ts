/**
 * Finds the data of a lost cluster that Quorate has set aside.
 *
 * @module
 */
import type { Aside, DataPlace, NodeFacts } from "../../model/facts/node.ts";
import { formerClusters, type Memory, type Observation } from "../../model/facts/observation.ts";

interface Evidence {
  readonly seen: Observation;
  readonly memory: Pick<Memory, "clusterId" | "former">;
}

/** One directory that was set aside. */
export interface SetAsideData {
  readonly facts: NodeFacts;
  readonly place: DataPlace;
  readonly aside: Aside;
  /** When the directory was last changed, on the manager's wall clock. */
  readonly changedMs: number;
}

/** The data of this service that was set aside. Empty if a node has any other data. */
export function setAsideData(input: Evidence): readonly SetAsideData[] {
  const { state, nodes } = input.seen;
  if (state !== "lost" && state !== "never-formed") return [];
  const reached = Object.values(nodes).filter((facts) => facts.reached);
  if (reached.some(({ data }) => data.state === "present")) return [];

  // Skip nodes whose data state is unknown. Their disk may only be unmounted, and a copy would then be written
  // underneath the mount point.
  const all = reached.filter(({ data }) => data.state !== "unknown").flatMap((facts) => {
    const { place } = facts.data;
    if (place === undefined) return [];
    return facts.aside.map((aside) => ({ facts, place, aside, changedMs: changedMs(aside, facts) }));
  });
  const clusters = ownClusters(input, all.map(({ aside }) => aside));
  return all.filter(({ aside }) => clusters.has(aside.clusterId));
}

/**
 * When the set-aside data was last written. It uses the times of the files, because a dead member's data may have been
 * set aside long after its last write.
 */
function changedMs({ at, writtenMs = Infinity }: Aside, { clockOffsetMs = 0 }: NodeFacts): number {
  const setAsideMs = Date.parse(at.replace(/^(....)(..)(..)T(..)(..)/, "$1-$2-$3T$4:$5:"));
  return Math.min(setAsideMs, writtenMs) - clockOffsetMs;
}

/**
 * The cluster ids that this service has had. They distinguish its data from a package's default data, which most hosts
 * also have, with the same ids everywhere.
 */
function ownClusters(
  { seen, memory }: Evidence,
  asides: readonly Aside[],
): ReadonlySet<string> {
  const latched = Object.values(seen.nodes).flatMap(({ latch }) =>
    typeof latch === "object" ? latch.clusterId : []
  );
  const withSeveralMembers = asides.filter((one) =>
    asides.some((other) => other.clusterId === one.clusterId && other.memberId !== one.memberId)
  );
  const ids = [
    ...latched,
    ...formerClusters(seen.nodes),
    ...memory.clusterId === undefined ? [] : [memory.clusterId],
    ...memory.former ?? [],
    ...withSeveralMembers.map(({ clusterId }) => clusterId),
  ];
  return new Set(ids);
}
