/**
 * Lists the backups among which `restore` chooses by default, so that advice can compare them with other data.
 *
 * @module
 */
import { basename } from "node:path";
import { listCopies } from "../features/backup/copies.ts";
import { takenMs } from "../features/backup/manifest.ts";
import { type Backups, localBackups } from "../features/backup/records.ts";
import type { DatedBackups } from "../model/descent.ts";
import { allSnapshots } from "../state/snapshots.ts";
import { StateError } from "../state/state_error.ts";
import type { RunIngredients } from "./compose.ts";
import { statesOf } from "./own_state/owner.ts";

/** Omits the backups of the other recorded clusters, such as a rehearsal: they are recent files with old data. */
export async function ownBackups(
  { root, chosen, state }: RunIngredients,
  backups: Backups,
): Promise<DatedBackups> {
  const [local, { copies, errors }] = await Promise.all([
    allSnapshots(state.dir, backups.service, backups.policy.dir, backups.isHeld).catch((error) => {
      if (!(error instanceof StateError)) throw error;
    }),
    listCopies(backups),
  ]);
  const clusterIds = new Map(localBackups(backups).map(({ name, clusterId }) => [name, clusterId]));
  const snapshots = (local?.own ?? []).filter(({ unfinished }) => !unfinished).map(({ path, takenMs }) => ({
    clusterId: clusterIds.get(basename(path, ".snapshot")),
    takenMs,
  }));
  const otherIds = statesOf(root, chosen).map(({ owner }) => owner?.clusterId)
    .filter((clusterId) => clusterId !== state.owner?.clusterId);
  const copied = copies.map(({ manifest }) => manifest)
    .filter(({ copyName }) => copyName === undefined || copyName === state.owner?.copyName)
    .map(({ name, clusterId }) => ({ clusterId, takenMs: takenMs(name) }))
    .filter(({ clusterId }) => !otherIds.includes(clusterId));
  return { found: [...snapshots, ...copied], isComplete: local !== undefined && errors.length === 0 };
}
