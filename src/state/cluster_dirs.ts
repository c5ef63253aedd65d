/**
 * The state directories of clusters that share a service name. The first cluster uses the state directory itself, and each other
 * one has a complete state directory below `clusters/` (docs/design/copies.md).
 *
 * @module
 */
import { createHash } from "node:crypto";
import { dirname, join } from "node:path";
import { fileNameOf, isClusterDir, snapshotsDir, statePaths } from "./paths.ts";

/** The directory for a further cluster of this service. `key` distinguishes it from the others. */
export function newClusterDir(root: string, service: string, key: string): string {
  const suffix = createHash("sha256").update(key).digest("hex").slice(0, 8);
  return join(statePaths(root).clusters, `${fileNameOf(service)}@${suffix}`);
}

/** The directories of all clusters of this service, `root` first. */
export function clusterDirs(root: string, service: string): readonly string[] {
  const folder = statePaths(root).clusters;
  let names: readonly string[];
  try {
    names = [...Deno.readDirSync(folder)].map(({ name }) => name).sort();
  } catch {
    // The run reports an unreadable state directory when it reads its memory.
    return [root];
  }
  return [root, ...names.map((name) => join(folder, name)).filter((dir) => isClusterDir(dir, service))];
}

/** Every folder that may have snapshots of this service, that of the state directory `dir` first. */
export function snapshotFolders(dir: string, service: string, backupDir?: string): readonly string[] {
  const root = isClusterDir(dir, service) ? dirname(dirname(dir)) : dir;
  const folders = [dir, ...clusterDirs(root, service)].flatMap((one) => [
    snapshotsDir(one, service, backupDir),
    snapshotsDir(one, service),
  ]);
  return [...new Set(folders)];
}
