/**
 * Deletes backups on the management node: those that have expired, and those whose space the next one needs.
 *
 * Beyond the ordinary retention, a backup is deleted only when the next one waits on its node, so that its size is
 * known, and only if the deletion makes it fit. Its cluster id is known too, so the backups from before a recovery or a
 * restore stay. A rebuild or an unnoticed rollback keeps the id, and shows only after the download.
 *
 * @module
 */
import { join } from "node:path";
import type { Deleting } from "../../model/runs/event.ts";
import { bytesFreedBy, roomIn, SHORT_RETENTION } from "./disk_room.ts";
import { lastTakenFirst, type Manifest, nameIn } from "./manifest.ts";
import { type Backups, localBackups, manifestPath, snapshotPath, writeManifest } from "./records.ts";
import { type BackupExpiry, expiryAt } from "./retention.ts";
import type { NextBackup } from "./take.ts";

type Emit = (deleting: Deleting) => void;

/** Deletes the backups that have expired now that `current` is stored. */
export async function deleteExpired(
  backups: Backups,
  current: Manifest,
  nowMs: number,
  emit: Emit,
): Promise<void> {
  if (backups.keepsAll?.()) return;
  const expiry = expiryAt({ stored: localBackups(backups) }, current, nowMs, backups.policy.retain);
  await deleteBackups(backups, expiry, "expired", emit);
}

/** The fewest old default backups whose deletion lets the next one fit. Undefined if no deletion is enough. */
export function deletionsForRoom(
  backups: Backups,
  { bytes, clusterId }: NextBackup,
  nowMs: number,
): BackupExpiry | undefined {
  const none = { marked: [], expired: [] };
  if (roomIn(backups) >= bytes) return none;
  const stored = localBackups(backups);
  const [last] = lastTakenFirst(stored);
  if (last?.clusterId !== clusterId || backups.keepsAll?.()) return undefined;
  const { retain = SHORT_RETENTION } = backups.policy;
  const { marked, expired } = expiryAt({ stored }, { ...last, isDefault: true }, nowMs, retain);
  let freedBytes = 0;
  for (const [index, { name }] of expired.entries()) {
    freedBytes += bytesFreedBy(snapshotPath(backups, name));
    if (roomIn(backups, freedBytes) >= bytes) return { marked, expired: expired.slice(0, index + 1) };
  }
  return undefined;
}

/** Makes room for the next default backup, or deletes nothing. */
export async function makeRoom(backups: Backups, next: NextBackup, nowMs: number, emit: Emit): Promise<void> {
  const deletions = deletionsForRoom(backups, next, nowMs);
  if (deletions !== undefined) await deleteBackups(backups, deletions, "diskSpace", emit);
}

async function deleteBackups(
  backups: Backups,
  { marked, expired }: BackupExpiry,
  reason: Deleting["reason"],
  emit: Emit,
): Promise<void> {
  for (const manifest of marked) await writeManifest(backups, manifest);
  for (const { name } of expired) {
    const path = snapshotPath(backups, name);
    emit({ event: "deleting", path, reason });
    await Deno.remove(path);
    await Deno.remove(manifestPath(backups, name));
  }
}

/** Deletes unfinished files. The caller holds the lock, so they were left by a run that failed or was killed. */
export async function removeUnfinished({ folder }: Backups, emit: Emit): Promise<void> {
  for await (const { name } of Deno.readDir(folder)) {
    if (name !== `${nameIn(name)}.snapshot.part`) continue;
    const path = join(folder, name);
    emit({ event: "deleting", path, reason: "incomplete" });
    await Deno.remove(path);
  }
}
