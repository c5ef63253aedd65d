/**
 * Lists the data from which a lost cluster can return, and orders it by its history. The advice, each line `Loses`, and
 * the prompts of `recover` and `restore` use it. The argument is in docs/design/rollbacks.md. Pure.
 *
 * @module
 */
import { Descent } from "../../model/history/descent.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { isCounter } from "../../model/history/position.ts";
import type { StoredBackup } from "../../model/history/stored_backups.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import { type SetAsideData, setAsideData } from "./set_aside_data.ts";

interface SourceEvidence {
  readonly seen: Observation;
  readonly memory: Descent["memory"];
}

/**
 * How data on a node compares with the newest backup. `newer` and `older` are proven, and `newer` includes equal data.
 * `mayBeOlder`: something suggests that the backup has more. `unknown`: nothing does.
 */
type DataOrder = "newer" | "older" | "mayBeOlder" | "unknown";

export const isBehind = (order: DataOrder | undefined): boolean =>
  order === "older" || order === "mayBeOlder";

const hasRevision = ({ revision }: StoredBackup): boolean => revision !== undefined;

interface Ranked {
  readonly order: DataOrder;
  /** Whether this data is advised before the newest backup. */
  readonly comesFirst: boolean;
}

interface RankedDisk extends Ranked {
  readonly node: string;
  /** The order of its database alone, which `restore` uses without the log. */
  readonly ofDatabase: DataOrder;
}

export interface DataSources {
  /** The data directories that have data of some cluster. `survivorsOf` orders them among each other. */
  readonly disks: readonly RankedDisk[];
  /** The data that Quorate has set aside, the best first. Empty while a data directory has data. */
  readonly setAside: readonly (SetAsideData & Ranked)[];
  /** The snapshots and backup copies, the newest first. */
  readonly backups: readonly StoredBackup[];
  /** A backup of the original that may have writes which this cluster copy lacks, in all of its sources. */
  readonly ofOriginal: StoredBackup | undefined;
}

/** Without `surveyed`, no disk is proven to be older or newer than a backup of its own cluster. */
export function dataSources(
  evidence: SourceEvidence,
  surveyed?: Readonly<Record<string, Surveyed>>,
): DataSources {
  const { seen, memory } = evidence;
  const descent = new Descent(memory, seen.nodes);
  const { found = [], ofOriginal, isComplete = false } = seen.storedBackups ?? {};
  const backups = descent.newestFirst(found);
  const [newest] = backups;
  const readable = backups.find(hasRevision);
  // If the backups are unknown, only the present cluster's data comes first.
  const mayBeLater = (clusterId: string, takenMs: number): boolean =>
    newest === undefined
      ? isComplete || !descent.isReplaced(clusterId)
      : descent.isNewer({ clusterId, takenMs }, newest);

  const disks = Object.values(seen.nodes).flatMap((facts): readonly RankedDisk[] => {
    const { node, data: { state } } = facts;
    const disk = surveyed?.[node];
    const clusterId = clusterOn(facts);
    const hasData = state === "present" || typeof disk?.log === "object" || disk?.database !== undefined;
    if (clusterId === undefined || !hasData) return [];
    const orderOf = (part: DiskPart): DataOrder => {
      const order = newest === undefined ? "unknown" : orderOfDisk(evidence, facts, disk, newest, part);
      if (order !== "unknown" || readable === undefined) return order;
      // The newest snapshot may be unread. A disk that is behind an earlier one is probably behind it too.
      return isBehind(orderOfDisk(evidence, facts, disk, readable, part)) ? "mayBeOlder" : order;
    };
    const order = orderOf("whole");
    const isSuperseded = descent.isReplaced(clusterId) && !mayBeLater(clusterId, Infinity);
    return [{ node, order, ofDatabase: orderOf("database"), comesFirst: order !== "older" && !isSuperseded }];
  });

  // Set-aside data is not read, and a member also touches its files while it lags. So their time can only show that a
  // backup is later. Once the data is copied back, it is compared as a disk.
  const setAside = bestFirst(setAsideData(evidence), descent, newest).map((data) => {
    const { clusterId } = data.aside;
    const isNewer = newest === undefined || descent.hasReplaced(clusterId, newest.clusterId);
    const order: DataOrder = isNewer ? "unknown" : "mayBeOlder";
    return { ...data, order, comesFirst: mayBeLater(clusterId, data.changedMs) };
  });
  return { disks, setAside, backups, ofOriginal: ofOriginal?.mayBeLater ? ofOriginal : undefined };
}

function bestFirst(
  all: readonly SetAsideData[],
  descent: Descent,
  newest: StoredBackup | undefined,
): readonly SetAsideData[] {
  const isSuperseded = (clusterId: string): boolean =>
    all.some(({ aside }) => descent.hasReplaced(aside.clusterId, clusterId));
  // Of unrelated clusters, prefer the present one, and then the one with the newest backup.
  const rank = ({ aside: { clusterId } }: SetAsideData): number =>
    (isSuperseded(clusterId) ? 0 : 4) + (descent.isReplaced(clusterId) ? 0 : 2) +
    Number(clusterId === newest?.clusterId);
  return all.toSorted((one, other) => rank(other) - rank(one) || other.changedMs - one.changedMs);
}

function clusterOn({ data: { identity }, latch }: NodeFacts): string | undefined {
  if (typeof identity === "object") return identity.clusterId;
  return typeof latch === "object" ? latch.clusterId : undefined;
}

type DiskPart = "whole" | "database";

/** Compares the data on a node with one backup. `disk` is the node's survey. */
export function orderOfDisk(
  { seen, memory }: SourceEvidence,
  facts: NodeFacts,
  disk: Surveyed | undefined,
  backup: StoredBackup,
  part: DiskPart = "whole",
): DataOrder {
  const clusterId = clusterOn(facts);
  if (clusterId === undefined) return "unknown";
  const descent = new Descent(memory, seen.nodes);
  // A member gets a new latch when its cluster is rebuilt or restored, or a rollback is accepted. So a backup from
  // after the latch belongs to no history that this disk has left behind.
  const history = typeof facts.latch === "object" ? facts.latch.history : undefined;
  const isAfterLatch = history?.clusterId === clusterId && history.atMs < backup.takenMs;
  if (descent.hasReplaced(backup.clusterId, clusterId)) return "older";
  if (descent.hasReplaced(clusterId, backup.clusterId)) return "newer";
  if ((backup.clusterId ?? clusterId) !== clusterId) return isAfterLatch ? "mayBeOlder" : "unknown";
  if (backup.revision === undefined) return "unknown";

  const revision = BigInt(backup.revision);
  if (disk?.revision === undefined) {
    const isLower = (storedRevision(facts) ?? revision) < revision;
    return isLower && isAfterLatch ? "mayBeOlder" : "unknown";
  }
  if (disk.revision < revision) {
    return isAfterLatch && (part === "database" || lacksEntries(disk, backup)) ? "older" : "mayBeOlder";
  }
  if (seen.storedBackups?.isRebuilt && isAfterLatch) return "mayBeOlder";
  // A snapshot without an id may be of another cluster.
  return backup.clusterId === undefined ? "unknown" : "newer";
}

/** Whether the log on a disk with a lower revision also ends before the backup. A database lags behind its log. */
function lacksEntries(
  { log, revision, database, replayable }: Surveyed,
  { logIndex }: StoredBackup,
): boolean {
  if (typeof log !== "object") return false;
  if (logIndex !== undefined) return log.index < BigInt(logIndex);
  return database === undefined && !replayable && revision !== 0n;
}

/** What the node check has found to be committed on a disk. The log may go further, so this is only a hint. */
function storedRevision({ storedPositions: [position = {}] = [] }: NodeFacts): bigint | undefined {
  const [first] = Object.values(position);
  return isCounter(first) ? BigInt(first) : undefined;
}

/** Whether only a survey can show that some disk has the writes of the newest backup. */
export function mayBackupBeNewest(evidence: SourceEvidence): boolean {
  const { disks, backups } = dataSources(evidence);
  const newest = backups.find(hasRevision);
  if (newest?.revision === undefined || disks.length === 0) return false;
  const revision = BigInt(newest.revision);
  return disks.every(({ node, order }) => {
    const facts = evidence.seen.nodes[node];
    return order !== "newer" && (facts && storedRevision(facts) || 0n) < revision;
  });
}

/** The writes in a backup that this data lacks or may lack, as noun phrases. */
export function writesOnlyInBackups(
  { backups: [newest], ofOriginal }: DataSources,
  order: DataOrder | undefined,
): readonly string[] {
  const writes = `the later writes in snapshot ${newest?.name}`;
  return [
    ...order === "older" ? [writes] : [],
    ...order === "mayBeOlder" ? [`possibly ${writes}`] : [],
    ...ofOriginal ? [`any later write of this copy's original, in its backup ${ofOriginal.name}`] : [],
  ];
}

export const orderOn = ({ disks }: DataSources, node: string): DataOrder | undefined =>
  disks.find((disk) => disk.node === node)?.order;

/** The order of the best disk. Undefined if there is none. */
export const bestOrder = ({ disks }: DataSources): DataOrder | undefined =>
  (["newer", "unknown", "mayBeOlder", "older"] as const).find((order) =>
    disks.some((disk) => disk.order === order)
  );
