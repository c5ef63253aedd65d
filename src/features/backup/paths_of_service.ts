/**
 * Finds the folders and files for the backups of a service of a config.
 *
 * @module
 */
import { join } from "node:path";
import type { Chosen } from "../../config/config.ts";
import type { Surroundings } from "../../ssh/config/endpoint.ts";
import { fileNameOf, snapshotsDir } from "../../state/store.ts";
import type { Backups } from "./records.ts";

/** Undefined if its plugin has no backups. */
export function backupsOf(
  { config, service }: Chosen,
  stateDir: string,
  surroundings?: Surroundings,
): Backups | undefined {
  const { name, plugin } = service, { backup, readSnapshot } = plugin;
  if (backup === undefined || readSnapshot === undefined) return undefined;
  const policy = service.policy.backup || { keep: 0 };
  return {
    service: name,
    policy,
    folder: snapshotsDir(stateDir, name, policy.dir),
    recordFile: join(stateDir, "backups", `${fileNameOf(name)}.json`),
    lockFile: join(stateDir, "locks", `.backup-${fileNameOf(name)}`),
    ssh: config.ssh,
    surroundings,
    readSnapshot,
  };
}
