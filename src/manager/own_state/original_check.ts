/**
 * Checks the hosts and the backups of a copy's original. It only reads.
 *
 * @module
 */
import { basename } from "node:path";
import { type CopyListing, listCopies } from "../../features/backup/copies.ts";
import { takenMs } from "../../features/backup/manifest.ts";
import { type Backups, localBackups } from "../../features/backup/records.ts";
import { isFuture } from "../../features/backup/retention.ts";
import { formerClusters, type Observation, originalClusters } from "../../model/facts/observation.ts";
import type { OldHost } from "../../model/history/old_cluster.ts";
import { snapshotsDir } from "../../state/paths.ts";
import { allSnapshots } from "../../state/snapshots.ts";
import type { Composition, RunIngredients } from "../compose.ts";
import { checkRecordedHost } from "../former_hosts/admission.ts";
import { unlistedHosts } from "../former_hosts/mod.ts";
import { namesOf, stateOf } from "../former_hosts/unlisted_cluster.ts";
import type { OwnedState } from "./owner.ts";

/** The original's recorded hosts. Empty if there is no record, or the config forbids all contact with them. */
export function checkOriginal(
  run: Composition,
  origin: RunIngredients,
  state: OwnedState | undefined,
): Promise<readonly OldHost[]> {
  const recorded = state === undefined ? [] : unlistedHosts({ ...run, origin: { ...origin, state } });
  const members = recorded.filter(({ clusterId, removed }) =>
    clusterId === state?.owner?.clusterId && removed === undefined
  );
  return Promise.all(members.map(async (known) => {
    const facts = await checkRecordedHost(run, origin, known);
    return { ...namesOf(known), state: stateOf(facts), isVoter: true, isRecorded: true };
  }));
}

export interface NewestBackup {
  readonly newest: { readonly name: string; readonly takenMs: number } | undefined;
  /** The copy targets that cannot be listed. */
  readonly unlisted: readonly string[];
}

/** The original's newest backup. Without a record of the original, any cluster counts that is not known to be a copy. */
export async function newestBackupOfOriginal(
  backups: Backups | undefined,
  origin: RunIngredients,
  state: OwnedState | undefined,
  seen: Observation,
  listing?: CopyListing,
): Promise<NewestBackup> {
  if (backups === undefined) return { newest: undefined, unlisted: [] };
  const { service, policy } = backups;
  const { copies, unlisted } = listing ?? await listCopies(backups);
  const originals = originalClusters(seen.nodes);
  const ownIds = [seen.clusterId, ...formerClusters(seen.nodes)].filter((id = "") => !originals.includes(id));
  const manifests = [
    ...copies.filter(({ damage }) => damage === undefined).map(({ manifest }) => manifest),
    ...localBackups({ ...backups, folder: snapshotsDir(origin.root, service, policy.dir) }),
  ].filter(({ clusterId, copyName }) =>
    state === undefined
      ? !ownIds.includes(clusterId) && copyName === undefined
      : clusterId === state.owner?.clusterId && (copyName === undefined || copyName === state.owner.copyName)
  );
  const local = state === undefined ? [] : (await allSnapshots(state.dir, service, policy.dir)).own;
  const [newest] = [
    ...manifests.map(({ name }) => ({ name, takenMs: takenMs(name) })),
    ...local.filter(({ unfinished }) => !unfinished).map(({ path, takenMs }) => ({
      name: basename(path, ".snapshot"),
      takenMs,
    })),
  ].filter((one) => !isFuture(one.takenMs, Date.now()))
    .toSorted((one, other) => other.takenMs - one.takenMs);
  return { newest, unlisted };
}
