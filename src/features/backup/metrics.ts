/**
 * Writes the times of backups and copies into the file of metrics.
 *
 * @module
 */
import { metricsText, samplesIn, withBackups } from "../../alerts/metrics.ts";
import type { BackupStatus } from "../../model/policy/backup_policy.ts";
import { writeAside } from "../../state/atomic_write.ts";
import { statePaths } from "../../state/paths.ts";

/**
 * Updates the backup metrics in the metrics file, under the same lock as its other writer. A service whose status is
 * undefined has no scheduled backups.
 */
export async function updateMetrics(
  textfile: string,
  services: ReadonlyMap<string, BackupStatus | undefined>,
  { dir, version }: { readonly dir: string; readonly version: string },
): Promise<void> {
  const changed = async (): Promise<string | undefined> => {
    const before = samplesIn(await Deno.readTextFile(textfile).catch(() => ""));
    const after = withBackups(before, services);
    const isSame = after.size === before.size &&
      [...after].every(([key, value]) => before.get(key) === value);
    return isSame ? undefined : metricsText(after, version, textfile);
  };
  if (await changed() === undefined) return;
  using lock = await Deno.open(statePaths(dir).metricsLock, { write: true, create: true, mode: 0o600 });
  // Give up if another process holds the lock for long. The next run then writes the times.
  for (let tries = 0; !await lock.tryLock(true); tries++) {
    if (tries === 50) return;
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  const text = await changed();
  if (text !== undefined) await writeAside(textfile, text, 0o644);
}
