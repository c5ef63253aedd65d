/**
 * Lists what a service can be restored from, and chooses which pre-change snapshots to delete.
 *
 * @module
 */
import { basename } from "node:path";
import type { SnapshotSight } from "../../playbook/contract/snapshot.ts";
import type { SnapshotBytes } from "../../model/io/store.ts";
import { openSnapshot } from "../../state/snapshot_file.ts";
import type { SnapshotKept } from "../../state/snapshots.ts";
import type { Copy } from "./copies.ts";
import { type Contents, contentsOf, historyOf } from "./rebuilt_cluster.ts";
import { type Manifest, takenMs } from "./manifest.ts";
import { isFuture } from "./retention.ts";

/** A snapshot on this machine, or its copies. */
export interface RestorePoint extends Contents {
  /** The value for `restore --snapshot`. */
  readonly name: string;
  readonly takenMs: number;
  /** Set if the manifest says that the cluster was a copy. */
  readonly copyName?: string | undefined;
}

export type SnapshotReader = (file: SnapshotBytes) => Promise<SnapshotSight>;

/** Reads a snapshot that has no manifest. Undefined if it is damaged or cannot be read. */
async function contentsIn(path: string, read: SnapshotReader): Promise<Contents | undefined> {
  try {
    using file = await openSnapshot(path);
    const found = await read({ ...file, skipChecks: true });
    return found.damage === undefined ? contentsOf(found) : undefined;
  } catch {
    return undefined;
  }
}

/**
 * The pre-change snapshots beyond the newest `keep`, except those of a cluster that has since been rebuilt. `paths` is
 * sorted newest first.
 */
export async function surplusSnapshots(
  paths: readonly string[],
  keep: number,
  read: SnapshotReader,
): Promise<readonly string[]> {
  if (paths.length <= keep) return [];
  const [newest = {}, ...older] = await Promise.all(
    paths.map(async (path) => ({ ...await contentsIn(path, read), path })),
  );
  const { continued, isRebuilt } = historyOf(newest, older);
  return continued.slice(keep - 1, isRebuilt ? -1 : undefined).map(({ path }) => path);
}

/** Lists the restore points, newest first, with future dates last. `manifests` describes the local snapshots. */
export async function restorePoints(
  kept: readonly SnapshotKept[],
  manifests: readonly Manifest[],
  copies: readonly Copy[],
  read: SnapshotReader,
  nowMs: number,
): Promise<readonly RestorePoint[]> {
  const allManifests = [...copies.map(({ manifest }) => manifest), ...manifests];
  const points = new Map<string, RestorePoint>(
    allManifests.map((point) => [point.name, { ...point, takenMs: takenMs(point.name) }]),
  );
  for (const { path, takenMs, unfinished } of kept) {
    const name = basename(path, ".snapshot");
    const contents = unfinished || points.has(name) ? undefined : await contentsIn(path, read);
    if (contents !== undefined) points.set(name, { ...contents, name, takenMs });
  }
  const isMisdated = (point: RestorePoint): number => Number(isFuture(point.takenMs, nowMs));
  return [...points.values()].toSorted((a, b) => isMisdated(a) - isMisdated(b) || b.takenMs - a.takenMs);
}
