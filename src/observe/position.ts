/**
 * Compares the cluster's committed position with the recorded one, and returns what to record next (S32). Pure.
 *
 * @module
 */
import { acceptanceOnNodes } from "../model/history/latch_history.ts";
import type { NodeFacts } from "../model/facts/node.ts";
import { formerClusters, type Observation, voters } from "../model/facts/observation.ts";
import { isCounter, type Position, type PositionRecord, type Rollback } from "../model/history/position.ts";

/** What one check says about the history of a serving cluster. */
export interface PositionReading {
  /** The nodes that have reported a position. */
  readonly nodes: readonly string[];
  /**
   * The lowest value of each counter is recorded, and the highest is compared with the record. So one member with wrong
   * data raises no alarm.
   */
  readonly lowest: Position;
  readonly highest: Position;
}

/**
 * Reads the cluster's committed position. Undefined if it is unknown. `isFresh` tells whether a node's check began
 * after the last position was recorded. `isContested`: the serving members may not be this service's cluster.
 */
export function readPosition(
  seen: Observation,
  isFresh: (node: string) => boolean,
  isContested = seen.conflicts.length > 0,
): PositionReading | undefined {
  const sources = voterNodes(seen).filter((facts) =>
    isFresh(facts.node) && speaksForCluster(facts, seen, isContested)
  );
  const ascending = sources.flatMap(({ view }) => Object.entries(view?.committed ?? {}))
    .filter(([, value]) => isCounter(value));
  if (ascending.length === 0) return undefined;
  // Reports name the plugin's first counter, so the order of the names is kept.
  const inPluginOrder = Object.fromEntries(ascending);
  ascending.sort(([, one], [, other]) => Number(BigInt(one) - BigInt(other)));
  return {
    nodes: sources.map(({ node }) => node),
    lowest: { ...inPluginOrder, ...Object.fromEntries(ascending.toReversed()) },
    highest: { ...inPluginOrder, ...Object.fromEntries(ascending) },
  };
}

const voterNodes = (seen: Observation): readonly NodeFacts[] =>
  voters(seen).filter(({ diverged }) => !diverged).flatMap(({ node = "" }) => seen.nodes[node] ?? []);

function speaksForCluster({ view }: NodeFacts, seen: Observation, isContested: boolean): boolean {
  if (view?.linearizable !== "yes" || view.identity?.clusterId !== seen.clusterId) return false;
  // A member that has started alone on an empty disk may have the cluster's id. The other members still have the data (S3).
  const mayBeStray = view.members?.length === 1 && isContested;
  return !mayBeStray;
}

/**
 * The highest serial number of an accepted rollback. The manager's record counts too, because a rollback of whole disks
 * also reverts the marks.
 */
export const newestAcceptance = (seen: Observation, record: PositionRecord | undefined): number =>
  Math.max(record?.acceptance ?? 0, acceptanceOnNodes(seen));

/** Whether an operator has discarded the recorded history, on this or any other manager. */
export function isSuperseded(record: PositionRecord, seen: Observation): boolean {
  if (newestAcceptance(seen, record) > record.acceptance) return true;
  if (isEarlierCluster(record, seen)) return false;
  // `recover`, `restore` and `bootstrap` give the cluster a new id, and write a mark before it serves.
  const isMarked = ({ latch, intent }: NodeFacts): boolean =>
    typeof intent === "object" || (typeof latch === "object" && latch.clusterId === seen.clusterId);
  return seen.clusterId !== record.clusterId && Object.values(seen.nodes).some(isMarked);
}

/**
 * Whether a cluster from before a recovery is serving again. Restoring an image of whole disks brings such a cluster
 * back together with its latches.
 */
const isEarlierCluster = (record: PositionRecord, { clusterId = "", nodes }: Observation): boolean =>
  record.earlierIds?.includes(clusterId) === true && !formerClusters(nodes).has(record.clusterId);

export function rollbackOfCluster(
  record: PositionRecord,
  seen: Observation,
  wallMs: number,
): Rollback | undefined {
  const [first] = Object.entries(record.position);
  if (first === undefined || seen.clusterId === undefined || !isEarlierCluster(record, seen)) {
    return undefined;
  }
  const [counter, committed] = first;
  return { counter, committed, committedMs: record.atMs, earlierCluster: seen.clusterId, foundMs: wallMs };
}

/** The record under the cluster's present id: the same object if that has not changed. */
export function withClusterId(record: PositionRecord, clusterId: string): PositionRecord {
  if (record.clusterId === clusterId) return record;
  const earlierIds = [...record.earlierIds ?? [], record.clusterId].filter((id) => id !== clusterId);
  return { ...record, clusterId, earlierIds };
}

/** The rollback that a counter shows, if one is lower than its recorded value. */
export function rollbackOfCounters(
  record: Pick<PositionRecord, "position" | "atMs">,
  current: Position,
  wallMs: number,
): Rollback | undefined {
  for (const [counter, committed] of Object.entries(record.position)) {
    const found = current[counter];
    if (found !== undefined && BigInt(found) < BigInt(committed)) {
      return { counter, committed, committedMs: record.atMs, found, foundMs: wallMs };
    }
  }
  return undefined;
}

/** The higher value of each counter. */
export function laterPosition(recorded: Position, current: Position): Position {
  const risen = Object.entries(current).filter(([name, value]) =>
    BigInt(value) > BigInt(recorded[name] ?? -1)
  );
  return risen.length === 0 ? recorded : { ...recorded, ...Object.fromEntries(risen) };
}
