/**
 * Finds the folders and files for the backups of a service of a config.
 *
 * @module
 */
import type { Chosen } from "../../config/config.ts";
import { wantsDefaultBackups } from "../../model/policy/backup_policy.ts";
import type { LocalEnvironment } from "../../ssh/config/endpoint.ts";
import { servicePaths, snapshotsDir } from "../../state/paths.ts";
import type { Backups } from "./records.ts";
import { DAY_MS } from "./retention.ts";

/**
 * The locations of a service's backups. Undefined if its plugin does not support backups. `isHeld`: the cluster is an
 * unconfirmed copy (S33).
 */
export function backupsOf(
  { config, service }: Chosen,
  stateDir: string,
  surroundings?: LocalEnvironment,
  isHeld = false,
): Backups | undefined {
  const { name, plugin } = service;
  const { backup, readSnapshot } = plugin;
  if (backup === undefined || readSnapshot === undefined) return undefined;
  const policy = service.policy.backup || { keep: 0 };
  return {
    service: name,
    policy,
    ...wantsDefaultBackups(service.policy) && { policy: { ...policy, everyMs: DAY_MS }, isDefault: true },
    folder: snapshotsDir(stateDir, name, isHeld ? undefined : policy.dir),
    ...isHeld && { isHeld },
    recordFile: servicePaths(stateDir, name).backups,
    lockFile: servicePaths(stateDir, name).backupLock,
    ssh: config.ssh,
    surroundings,
    readSnapshot,
  };
}
