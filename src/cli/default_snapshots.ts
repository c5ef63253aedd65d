/**
 * Decides whose snapshots `restore` uses by default, if several clusters have the service's name.
 *
 * The backups of the other recorded clusters are left out. Without such a record, there is no default if the backups of
 * two cluster ids overlap in time.
 *
 * @module
 */
import { basename } from "node:path";
import type { Copy } from "../features/backup/copies.ts";
import { takenMs } from "../features/backup/manifest.ts";
import type { SnapshotKept } from "../state/snapshots.ts";

/** Everything that is stored under the service's name. The local lists have the newest snapshot first. */
interface Stored {
  readonly own: readonly SnapshotKept[];
  readonly others: readonly SnapshotKept[];
  readonly copies: readonly Copy[];
}

/** The cluster that the config or `--gone` identifies. */
export interface MeantCluster {
  readonly isUnconfirmedCopy: boolean;
  /** The ids of the other clusters that this manager has recorded. */
  readonly otherIds: readonly string[];
  /** Set if the cluster is a copy. */
  readonly copyName?: string | undefined;
  /** For an unconfirmed copy: its original's newest backup, if that may be later, or the operator may mean the original. */
  readonly ofOriginal?: string | undefined;
  /** Set if a confirmed copy has taken the cluster's place: that copy's name, and that of its folders, `SERVICE@KEY`. */
  readonly standIn?: { readonly name: string; readonly folder: string } | undefined;
}

interface Defaults {
  readonly kept: readonly SnapshotKept[];
  readonly copies: readonly Copy[];
}

/** The snapshots among which the newest is the default, or why the operator has to choose. */
export function defaultSnapshots(
  service: string,
  { own, others, copies }: Stored,
  meant: MeantCluster | undefined,
): Defaults | string {
  const isOwn = ({ manifest }: Copy): boolean =>
    meant !== undefined && !meant.isUnconfirmedCopy && !meant.otherIds.includes(manifest.clusterId ?? "") &&
    [undefined, meant.copyName].includes(manifest.copyName);
  const ownCopies = copies.filter(isOwn);
  if (meant === undefined || own.length + ownCopies.length === 0) {
    const kept = [...own, ...others];
    return whyAmbiguous(service, kept) ?? { kept, copies };
  }
  const doubt = meant.isUnconfirmedCopy
    ? whyCopyIsStale(own, meant)
    : whyStandInIsLater(meant, newestOf(own, ownCopies), { own, others, copies });
  return doubt ?? { kept: own, copies: ownCopies };
}

const finished = (snapshots: readonly SnapshotKept[]): readonly SnapshotKept[] =>
  snapshots.filter(({ unfinished }) => !unfinished);

type Dated = Pick<SnapshotKept, "path" | "takenMs">;

const newestOf = (snapshots: readonly SnapshotKept[], copies: readonly Copy[]): Dated | undefined =>
  [
    ...finished(snapshots),
    ...copies.map(({ url, manifest }) => ({ path: url, takenMs: takenMs(manifest.name) })),
  ].toSorted((one, other) => other.takenMs - one.takenMs)[0];

/** After a failover that was made as a copy, each side may have writes that the other lacks. */
function whyStandInIsLater(
  { standIn }: MeantCluster,
  newest: Dated | undefined,
  { others, copies }: Stored,
): string | undefined {
  if (standIn === undefined || newest === undefined) return undefined;
  const ofStandIn = newestOf(
    others.filter(({ path }) => path.includes(`/${standIn.folder}/`)),
    copies.filter(({ manifest }) => manifest.copyName === standIn.name),
  );
  if (ofStandIn === undefined || ofStandIn.takenMs <= newest.takenMs) return undefined;
  return `the cluster copy ${standIn.name} has taken this cluster's place, and has a later backup. ` +
    `For the copy's data, add --snapshot ${basename(ofStandIn.path)}. ` +
    `For the data from before that failover, add --snapshot ${basename(newest.path)}`;
}

/** Why the default would be a guess between several clusters. */
function whyAmbiguous(service: string, snapshots: readonly SnapshotKept[]): string | undefined {
  const clusterOf = ({ path }: SnapshotKept): string => /@([0-9a-f]{8})\//.exec(path)?.[1] ?? "";
  const byCluster = Map.groupBy(finished(snapshots), clusterOf);
  if (byCluster.size < 2) return undefined;
  const newest = [...byCluster.values()].flatMap(([first]) => first?.path ?? []).join(", ");
  return `several clusters named ${service} have snapshots, so choose one with --snapshot. The newest of each: ${newest}`;
}

/** A copy's snapshots are recent files with old data, so their times say nothing about the original's backups. */
function whyCopyIsStale(own: readonly SnapshotKept[], { ofOriginal }: MeantCluster): string | undefined {
  const [newest] = finished(own);
  if (newest === undefined || ofOriginal === undefined) return undefined;
  return "these hosts have a cluster copy, such as a rehearsal, whose snapshots may lack writes of its original. " +
    `For the original's data, add --snapshot ${ofOriginal}. ` +
    `For the copy's own data, add --snapshot ${basename(newest.path)}`;
}
