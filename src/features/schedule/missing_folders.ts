/**
 * Creates the folders that a config writes to. The hardened service cannot create them, and systemd makes a folder writable
 * only if it exists when the service starts.
 *
 * @module
 */
import { dirname } from "node:path";
import { checkShare } from "../backup/unmounted_share.ts";
import type { Config } from "../../config/config.ts";
import { isFolder } from "./machine.ts";
import { copyFolders, metricsFolders, ownFolders } from "./writable_folders.ts";

/** Creates the missing folders, and returns notes for the operator. Throws the file system's error. */
export async function createFolders(
  configs: readonly Config[],
  stateDir: string,
): Promise<readonly string[]> {
  const notes: string[] = [];
  const copies = copyFolders(configs);
  const metrics = metricsFolders(configs);
  for (const folder of metrics.filter((one) => !isFolder(one))) {
    await createReadable(folder);
    notes.push(`created ${folder}: node_exporter reads it with --collector.textfile.directory=${folder}`);
  }
  for (const folder of ownFolders(configs).filter((one) => !isFolder(one))) {
    if (!copies.includes(folder) || await isOnShare(folder, stateDir)) {
      await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
    } else {
      notes.push(
        `no backup is copied to ${folder}, which does not exist: mount or create it, and run \`quorate schedule install\` again`,
      );
    }
  }
  return notes;
}

/** Whether a missing folder would be on a mounted share. Otherwise it may belong to a share that is not mounted. */
export async function isOnShare(folder: string, stateDir: string): Promise<boolean> {
  if (!isFolder(folder)) return folder !== dirname(folder) && await isOnShare(dirname(folder), stateDir);
  return await checkShare(folder, stateDir, undefined).then(({ mount }) => mount !== undefined, () => false);
}

/**
 * Creates a folder and its parents so that everyone can read them, because node_exporter runs as another user, and the
 * umask may be strict.
 */
async function createReadable(folder: string): Promise<void> {
  if (!isFolder(dirname(folder))) await createReadable(dirname(folder));
  await Deno.mkdir(folder);
  await Deno.chmod(folder, 0o755);
}
