/**
 * Finds the disks that a new cluster can start from, and whether a later cluster has replaced the cluster on them.
 *
 * @module
 */
import { hasFailed, logsDamage, reportsDamage } from "../../model/facts/member_process.ts";
import type { HostNode, LogEnd, NodeFacts } from "../../model/facts/node.ts";
import { formerClusters, type Memory, type Observation, type Target } from "../../model/facts/observation.ts";
import type { Surveyed } from "../contract/capabilities/recovery.ts";

/** A disk with data of the cluster. */
export interface Survivor {
  readonly node: HostNode;
  readonly clusterId: string;
  readonly memberId: string;
  readonly log: LogEnd;
  /** What is lost because the log is damaged after its readable end. */
  readonly gap?: string;
  /** What an operator has to know before a recovery from this disk. */
  readonly caveat?: string;
  /** The member cannot start on this disk, but a recovery can replay its log. */
  readonly replayable?: true;
  /** The disk may lack writes that its member has acknowledged: it is damaged, rolled back, or may be a copy. */
  readonly isDoubted?: true;
}

/**
 * A later cluster has replaced the cluster on a disk, or may have done so on the host `on`. `other`: the new
 * cluster stands for another one than that on the disk.
 */
export type Later =
  | { readonly is: "certain" }
  | { readonly is: "possible"; readonly on: string }
  | { readonly is: "other"; readonly clusterId: string };

/** What this manager remembers of the service. The hosts whose latches have the same facts may be gone. */
export type RememberedCluster = Partial<Pick<Memory, "clusterId" | "former" | "attempts">>;

interface Survivors {
  /** Disks with data of the lost cluster, the most advanced first. */
  readonly current: readonly Survivor[];
  /** Disks with data of replaced clusters, the latest cluster first. Logs of different clusters cannot be compared. */
  readonly replaced: readonly Survivor[];
}

export function survivorsOf(
  target: Target,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  { former = [] }: RememberedCluster = {},
): Survivors {
  const replacedIds = new Set([...formerClusters(seen.nodes), ...former]);
  const bySuspicion = (first: Survivor, second: Survivor): number =>
    Number(isSuspect(seen, first)) - Number(isSuspect(seen, second));
  const all = target.nodes
    .flatMap((node) => survivorOn(node, seen, surveyed[node.name]) ?? [])
    .sort((a, b) => byLog(a, b) || bySuspicion(a, b));
  return {
    current: all.filter((survivor) => !replacedIds.has(survivor.clusterId)),
    replaced: all.filter((survivor) => replacedIds.has(survivor.clusterId)).sort((a, b) =>
      replacements(seen, b.clusterId) - replacements(seen, a.clusterId)
    ),
  };
}

function survivorOn(
  node: HostNode,
  seen: Observation,
  disk: Surveyed | undefined,
): Survivor | undefined {
  const facts = seen.nodes[node.name];
  if (facts === undefined || disk === undefined) return undefined;
  const { log, gap, caveat, replayable } = disk;
  const { state, identity } = facts.data;
  const isUsable = holdsLog(facts, disk) || (replayable && state === "damaged");
  if (!isUsable || typeof identity === "string" || typeof log !== "object") return undefined;
  return {
    node,
    ...identity,
    log,
    ...(gap && { gap }),
    ...(caveat && { caveat }),
    ...replayable && { replayable },
    ...(gap !== undefined || replayable || mayLackWrites(seen, facts)) && { isDoubted: true },
  };
}

/** Whether the node's checks suggest that its data lacks writes which its member has acknowledged. */
export function mayLackWrites({ rollback }: Pick<Observation, "rollback">, facts: NodeFacts): boolean {
  const isRolledBack = rollback !== undefined && !rollback.holders?.includes(facts.node);
  return isRolledBack || reportsDamage(facts) || facts.possibleCopy !== undefined;
}

/** The surviving logs of a lost cluster whose ends the node checks have read, the most advanced first. */
export function checkedSurvivors(
  target: Target,
  seen: Observation,
  known?: RememberedCluster,
): readonly Survivor[] {
  if (seen.state !== "lost") return [];
  const logs = Object.values(seen.nodes).map(({ node, logEnd }): readonly [string, Surveyed] => [
    node,
    { log: logEnd ?? "unknown", answering: [] },
  ]);
  const { current } = survivorsOf(target, seen, Object.fromEntries(logs), known);
  // Logs of different clusters cannot be compared.
  return current.every((survivor) => survivor.clusterId === current[0]?.clusterId) ? current : [];
}

/** How many clusters this one has replaced, according to its latches. */
const replacements = (seen: Observation, clusterId: string): number =>
  Math.max(
    0,
    ...Object.values(seen.nodes).map(({ latch }) =>
      typeof latch === "string" || latch.clusterId !== clusterId ? 0 : latch.former?.length ?? 0
    ),
  );

/** The service has exited with an error on this disk, or logs damage. So its data may be damaged although no error proves that. */
export function isSuspect(seen: Observation, { node }: Survivor): boolean {
  const facts = seen.nodes[node.name];
  return facts !== undefined && (hasFailed(facts) || logsDamage(facts));
}

/** Whether the log `first` is more advanced than `second`. */
export const isAhead = (first: LogEnd, second: LogEnd): boolean =>
  first.term > second.term || (first.term === second.term && first.index > second.index);

/** The most advanced first. */
const byLog = ({ log: first }: Survivor, { log: second }: Survivor): number =>
  Number(isAhead(second, first)) - Number(isAhead(first, second));

/**
 * Whether a new cluster may have replaced this disk's cluster. Its node was fenced so that another node could start one, and
 * no latch on that other node shows whether it did.
 */
export function mayBeReplaced(seen: Observation, { node }: Survivor): Later | undefined {
  const on = seen.nodes[node.name]?.decider;
  if (on === undefined || on === node.name || typeof seen.nodes[on]?.latch === "object") return undefined;
  return { is: "possible", on };
}

/** The node has data that a new cluster can start from, and the end of its log is known. */
export const holdsLog = ({ data }: NodeFacts, surveyed: Surveyed | undefined): boolean =>
  typeof data.identity !== "string" && typeof surveyed?.log === "object" &&
  (data.state === "present" || (data.state === "blank" && surveyed.complete === true));
