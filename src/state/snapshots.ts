/**
 * Lists the snapshots of a service on the management node.
 *
 * @module
 */
import { join } from "node:path";
import { snapshotsDir } from "./paths.ts";
import { reasonOf, StateError } from "./state_error.ts";
import { snapshotFolders } from "./cluster_dirs.ts";

export interface SnapshotKept {
  readonly path: string;
  /** When the snapshot was taken, in milliseconds since 1970, according to its name. */
  readonly takenMs: number;
  readonly size: number;
  /** True if the snapshot's download was interrupted. The next download deletes it. */
  readonly unfinished: boolean;
}

/** The snapshots of a service, the newest first. Empty if their folder does not exist. */
export const listSnapshots = (
  dir: string,
  service: string,
  backupDir?: string,
): Promise<readonly SnapshotKept[]> => snapshotsIn(snapshotsDir(dir, service, backupDir));

/** When a snapshot was taken, according to the name that Quorate gave it or its copy. Undefined for any other name. */
export function timeInName(file: string): number | undefined {
  const named = /-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)(\d{3})Z\.snapshot[^/]*$/.exec(file);
  if (named === null) return undefined;
  const [, year, month, day, hour, minute, second, ms] = named;
  const takenMs = Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}.${ms}Z`);
  return Number.isNaN(takenMs) ? undefined : takenMs;
}

/** The snapshots in a folder, the newest first. */
export async function snapshotsIn(folder: string): Promise<readonly SnapshotKept[]> {
  const found: SnapshotKept[] = [];
  try {
    for await (const { name, isFile } of Deno.readDir(folder)) {
      const takenMs = timeInName(name);
      if (!isFile || takenMs === undefined || !/Z\.snapshot(\.part)?$/.test(name)) continue;
      const path = join(folder, name);
      found.push({ path, takenMs, size: (await Deno.stat(path)).size, unfinished: name.endsWith(".part") });
    }
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return found;
    throw new StateError(`Cannot read the snapshots in ${folder}: ${reasonOf(error, "read")}`);
  }
  return found.sort((a, b) => b.takenMs - a.takenMs);
}

/** The snapshots of the cluster in `dir`, and then those of the other clusters with this service name. Each list has the newest first. */
export async function allSnapshots(
  dir: string,
  service: string,
  backupDir?: string,
  isUnconfirmedCopy = false,
): Promise<{ readonly own: readonly SnapshotKept[]; readonly others: readonly SnapshotKept[] }> {
  // An unconfirmed copy writes nothing to `backupDir`, so the snapshots there are not its own.
  const ownFolders = [
    snapshotsDir(dir, service, isUnconfirmedCopy ? undefined : backupDir),
    snapshotsDir(dir, service),
  ];
  const read = async (isOwn: boolean): Promise<readonly SnapshotKept[]> => {
    const folders = snapshotFolders(dir, service, backupDir).filter((one) =>
      ownFolders.includes(one) === isOwn
    );
    return (await Promise.all(folders.map(snapshotsIn))).flat().sort((a, b) => b.takenMs - a.takenMs);
  };
  return { own: await read(true), others: await read(false) };
}
