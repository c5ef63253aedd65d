/**
 * Finds the newest snapshot on this machine, so that it can be compared with the members' disks.
 *
 * @module
 */
import type { NewestSnapshot } from "../../playbook/survey/newer_snapshot.ts";
import { snapshotsIn } from "../../state/snapshots.ts";
import { StateError } from "../../state/state_error.ts";
import { revisionOf } from "./rebuilt_cluster.ts";
import { type BackupRun, localBackups } from "./records.ts";
import { restorePoints } from "./restore_points.ts";

/**
 * The newest local snapshot. Undefined if none has a known revision, or if the folder cannot be read, which must not
 * block a recovery.
 */
export async function newestSnapshot(
  { backups }: Pick<BackupRun, "backups">,
): Promise<NewestSnapshot | undefined> {
  if (backups === undefined) return undefined;
  try {
    const kept = await snapshotsIn(backups.folder);
    const [newest] = await restorePoints(kept, localBackups(backups), [], backups.readSnapshot, Date.now());
    const revision = newest && revisionOf(newest);
    return newest && revision !== undefined
      ? { name: newest.name, revision, clusterId: newest.clusterId }
      : undefined;
  } catch (error) {
    if (error instanceof StateError) return undefined;
    throw error;
  }
}
