/**
 * The state directories of clusters that share a service name. The first cluster uses the state directory itself, and each other
 * one has a complete state directory below `clusters/` (docs/design/copies.md).
 *
 * @module
 */
import { createHash } from "node:crypto";
import { basename, dirname, join } from "node:path";
import { fileNameOf, isClusterDir, isClusterFolder, snapshotsDir, statePaths } from "./paths.ts";

/** The state directory for another cluster with this service name. `key` distinguishes it from the others. */
export function newClusterDir(root: string, service: string, key: string): string {
  const suffix = createHash("sha256").update(key).digest("hex").slice(0, 8);
  return join(statePaths(root).clusters, `${fileNameOf(service)}@${suffix}`);
}

/** The state directory with exactly this key. Undefined if the key does not have the form of one. */
export function namedClusterDir(root: string, service: string, key: string): string | undefined {
  const dir = join(statePaths(root).clusters, `${fileNameOf(service)}@${key}`);
  return isClusterDir(dir, service) ? dir : undefined;
}

/** The directories of all clusters of this service, `root` first. */
export const clusterDirs = (root: string, service: string): readonly string[] => [
  root,
  ...clusterFoldersIn(statePaths(root).clusters, service),
];

/** The folders `SERVICE@KEY` in `parent`. */
function clusterFoldersIn(parent: string, service: string): readonly string[] {
  try {
    const names = [...Deno.readDirSync(parent)].map(({ name }) => name).sort();
    return names.filter((name) => isClusterFolder(name, service)).map((name) => join(parent, name));
  } catch {
    // Ignore an unreadable directory here. The run reports it when it reads its memory, or stores a snapshot.
    return [];
  }
}

/** Every folder that may have snapshots of this service, beginning with the folder of the state directory `dir`. */
export function snapshotFolders(dir: string, service: string, backupDir?: string): readonly string[] {
  const root = isClusterDir(dir, service) ? dirname(dirname(dir)) : dir;
  const folders = [dir, ...clusterDirs(root, service)].flatMap((one) => [
    snapshotsDir(one, service, backupDir),
    snapshotsDir(one, service),
  ]);
  // Also search `backup.dir`, which may still have the folders of clusters whose state directory is gone.
  return [...new Set([...folders, ...backupDir === undefined ? [] : clusterFoldersIn(backupDir, service)])];
}

/** The directory of the same cluster as `dir`, but below another manager's state directory `root`. */
export const sameClusterDir = (dir: string, service: string, root: string): string =>
  isClusterDir(dir, service) && !isClusterDir(root, service)
    ? join(statePaths(root).clusters, basename(dir))
    : root;
