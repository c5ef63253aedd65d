/**
 * Lists the backups of a cluster, and of its original, so that they can be compared with the data on the nodes.
 *
 * @module
 */
import { basename } from "node:path";
import pTimeout from "p-timeout";
import { listCopies } from "../features/backup/copies.ts";
import { historyOf } from "../features/backup/rebuilt_cluster.ts";
import { type Backups, localBackups } from "../features/backup/records.ts";
import { restorePoints } from "../features/backup/restore_points.ts";
import { isFuture } from "../features/backup/retention.ts";
import type { Observation } from "../model/facts/observation.ts";
import type { StoredBackup, StoredBackups } from "../model/history/stored_backups.ts";
import { latchedCopyName } from "../model/policy/unconfirmed_copy.ts";
import { allSnapshots, type SnapshotKept } from "../state/snapshots.ts";
import { StateError } from "../state/state_error.ts";
import type { RunIngredients } from "./compose.ts";
import { originalOf } from "./own_state/original.ts";
import { newestBackupOfOriginal } from "./own_state/original_check.ts";
import { copyNameOf, hasFileOf, statesOf } from "./own_state/owner.ts";
import type { CopyListing } from "../features/backup/copies.ts";

/**
 * Omits the backups of the other recorded clusters, such as a rehearsal: they are recent files with old data. `seen`
 * shows whether the cluster is a copy. A copy target, or a snapshot that has to be read, gets `limitMs`.
 */
export async function ownBackups(
  origin: RunIngredients,
  backups: Backups,
  seen: Observation | undefined,
  limitMs: number,
  only?: "local",
): Promise<StoredBackups> {
  const { copyTo = [] } = backups.policy;
  const searched = only === "local" ? [] : copyTo;
  const { root, chosen, state } = origin;
  const nowMs = Date.now();
  const [local, listing] = await Promise.all([
    allSnapshots(state.dir, backups.service, backups.policy.dir, backups.isHeld).catch((error) => {
      if (!(error instanceof StateError)) throw error;
    }),
    listCopies({ ...backups, policy: { ...backups.policy, copyTo: searched } }, limitMs),
  ]);
  const otherIds = statesOf(root, chosen).map(({ owner }) => owner?.clusterId)
    .filter((clusterId) => clusterId !== state.owner?.clusterId);
  const copies = listing.copies.filter(({ manifest: { clusterId, copyName }, damage }) =>
    damage === undefined && !otherIds.includes(clusterId) &&
    (copyName === undefined ? !backups.isHeld : copyName === state.owner?.copyName)
  );
  const kept = (local?.own ?? []).filter(({ unfinished }) => !unfinished);
  // Only the newest snapshot is read for its revision, because that may take long.
  const pointsWith = (read: readonly SnapshotKept[]) =>
    restorePoints(read, localBackups(backups), copies, backups.readSnapshot, nowMs);
  const inTime = await pTimeout(pointsWith(kept.slice(0, 1)), { milliseconds: limitMs, message: false });
  const points = inTime ?? await pointsWith([]);
  // A snapshot that was read and has no restore point is damaged.
  const unread = kept.slice(inTime === undefined ? 0 : 1).map(({ path, takenMs }): StoredBackup => ({
    name: basename(path, ".snapshot"),
    takenMs,
  }))
    .filter(({ name }) => points.every((point) => point.name !== name));
  const all = [...points, ...unread];
  // Like `restore`, use a backup with a future date only if there is no other.
  const dated = all.filter(({ takenMs }) => !isFuture(takenMs, nowMs));
  const [newest = {}, ...older] = points;
  return {
    found: dated.length > 0 ? dated : all,
    isComplete: local !== undefined && listing.errors.length === 0 && searched.length === copyTo.length,
    isRebuilt: historyOf(newest, older).isRebuilt,
    ofOriginal: seen && await backupOfOriginal(origin, backups, seen, listing).catch((error) => {
      if (error instanceof StateError) return undefined;
      throw error;
    }),
  };
}

async function backupOfOriginal(
  origin: RunIngredients,
  backups: Backups,
  seen: Observation,
  listing: CopyListing,
): Promise<StoredBackups["ofOriginal"]> {
  const name = latchedCopyName(seen.nodes) ?? copyNameOf(origin.state.owner);
  if (name === undefined || name === origin.chosen.service.policy.confirmedCopy) return undefined;
  const { state, dataMs = -Infinity, isAbandoned } = await originalOf(origin, seen, name);
  const { newest } = await newestBackupOfOriginal(backups, origin, state, seen, listing);
  const mayBeMeant = state !== undefined && hasFileOf(state, origin.chosen) && !isAbandoned;
  return newest && { ...newest, mayBeLater: newest.takenMs > dataMs, mayBeMeant };
}
