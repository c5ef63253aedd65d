/**
 * Searches this machine and every copy target for snapshots of a service, before a bootstrap (S1).
 *
 * @module
 */
import { basename } from "node:path";
import type { ExistingBackups } from "../../model/history/existing_backups.ts";
import { snapshotsIn } from "../../state/snapshots.ts";
import { reasonOf } from "../../state/state_error.ts";
import { openDestination } from "./copy_target.ts";
import { nameIn, takenMs } from "./manifest.ts";
import type { Backups } from "./records.ts";
import { assertMounted } from "./unmounted_share.ts";

/**
 * Lists snapshots by file name only, because a copy with a damaged manifest still has the data. `backups` is undefined
 * if the plugin does not support backups.
 */
export async function existingBackups(
  folders: readonly string[],
  backups: Backups | undefined,
): Promise<ExistingBackups> {
  const unlisted: ExistingBackups["unlisted"][number][] = [];
  const search = async (place: string, list: () => Promise<readonly { name: string; takenMs: number }[]>) => {
    try {
      return (await list()).map((snapshot) => ({ ...snapshot, place }));
    } catch (error) {
      unlisted.push({ place, why: reasonOf(error, "read") });
      return [];
    }
  };
  const found = await Promise.all([
    ...folders.map((folder) =>
      search(folder, async () => {
        await assertMounted(folder);
        return (await snapshotsIn(folder)).filter((snapshot) => !snapshot.unfinished)
          .map(({ path, takenMs }) => ({ name: basename(path, ".snapshot"), takenMs }));
      })
    ),
    ...backups?.policy.copyTo?.map((target) =>
      search(target.url, async () => {
        await using destination = await openDestination(backups, target);
        const names = (await destination.list()).filter((file) => !file.endsWith(".part")).map(nameIn);
        return [...new Set(names)].filter((name) => name !== undefined)
          .map((name) => ({ name, takenMs: takenMs(name) }));
      })
    ) ?? [],
  ]);
  return {
    found: found.flat().toSorted((a, b) => b.takenMs - a.takenMs),
    unlisted: unlisted.toSorted((a, b) => a.place.localeCompare(b.place)),
  };
}
