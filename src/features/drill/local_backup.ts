/**
 * Checks the newest backup on the management node, and has it restored. The file is only read.
 *
 * @module
 */
import { join } from "node:path";
import { advise } from "../../model/advice/advise.ts";
import { openSnapshot } from "../../state/snapshot_file.ts";
import { reasonOf } from "../../state/state_error.ts";
import { isManifest, type Manifest, parseManifest } from "../backup/manifest.ts";
import { type Backups, snapshotPath } from "../backup/records.ts";
import { testSnapshot } from "./isolated_restore.ts";
import { backupLabel, newBackupAdvice, newestOfCluster } from "./newest_backup.ts";
import { type DrillRun, failed, type TestResult, unproven } from "./test_run.ts";

export async function testLocalBackup(drill: DrillRun, backups: Backups): Promise<TestResult> {
  const listing = await listManifests(backups).catch((error: Error) => error);
  if (listing instanceof Error) {
    return failed(
      `the backups cannot be listed: ${reasonOf(listing, "read")}`,
      advise({ check: "that folder" }),
    );
  }
  const newest = await newestOfCluster(drill, backups, listing.manifests, listing.damaged);
  if (newest === undefined) return withoutBackup(backups);
  if ("result" in newest) return newest;
  const path = snapshotPath(backups, newest.name);
  const damage = await damageOf(path, newest);
  if (damage !== undefined) return failed(`${backupLabel(newest)}: ${damage}`, newBackupAdvice(backups));
  const finding = await testSnapshot(drill, backups, newest, path);
  const about = `${backupLabel(newest)}, is stored only on this machine and has the SHA-256 ${newest.sha256}`;
  return { ...finding, evidence: `${about}; ${finding.evidence}` };
}

/** A missing backup is no failure of the drill, because an overdue backup has its own alert. */
const withoutBackup = (backups: Backups): TestResult =>
  backups.policy.everyMs === undefined
    ? { result: "unused", evidence: "nothing was restored: there is no backup, and none is scheduled" }
    : unproven("nothing was restored: there is no backup of this cluster yet", newBackupAdvice(backups));

/** Unlike `localBackups`, this includes the damaged backups, so that they cannot hide behind an older one. */
async function listManifests(
  { folder }: Backups,
): Promise<{ readonly manifests: readonly Manifest[]; readonly damaged: readonly string[] }> {
  const entries = await Array.fromAsync(Deno.readDir(folder)).catch((error) => {
    if (error instanceof Deno.errors.NotFound) return [];
    throw error;
  });
  const manifests: Manifest[] = [];
  const damaged: string[] = [];
  for (const file of entries.map(({ name }) => name).filter(isManifest)) {
    const manifest = parseManifest(await Deno.readTextFile(join(folder, file)).catch(() => ""), file);
    if (manifest === undefined) damaged.push(file);
    else manifests.push(manifest);
  }
  return { manifests, damaged };
}

/** How the snapshot differs from its manifest. Undefined if it matches. */
async function damageOf(path: string, { bytes, sha256 }: Manifest): Promise<string | undefined> {
  try {
    using file = await openSnapshot(path);
    if (file.size !== bytes) return `the file has ${file.size} bytes, but its manifest says ${bytes}`;
    return await file.sha256(bytes) === sha256 ? undefined : "the file's SHA-256 differs from its manifest";
  } catch (error) {
    return `the file cannot be read: ${reasonOf(error, "read")}`;
  }
}
