/**
 * Decides whether data on a node is advised before the newest backup (docs/design/rollbacks.md).
 *
 * @module
 */
import { Descent } from "../../model/descent.ts";
import type { Input } from "../input.ts";

type Evidence = Pick<Input, "seen" | "memory">;

/** Whether this cluster's data is advised first. If the backups are unknown, only the present cluster's data is. */
export function isBeforeBackups({ seen, memory }: Evidence, clusterId: string, changedMs: number): boolean {
  const descent = new Descent(memory, seen.nodes);
  if (seen.newestBackupMs === undefined) return seen.hasNoBackup ?? !descent.isReplaced(clusterId);
  const backup = { clusterId: seen.newestBackupOf, takenMs: seen.newestBackupMs };
  return descent.isNewer({ clusterId, takenMs: changedMs }, backup);
}

/** The clusters in the nodes' data directories, if a recovery has replaced all of them. Otherwise empty. */
export function onlyReplacedData({ seen, memory }: Evidence): readonly string[] {
  const descent = new Descent(memory, seen.nodes);
  const ids = Object.values(seen.nodes).flatMap(({ data: { state, identity } }) =>
    state === "present" && typeof identity === "object" ? identity.clusterId : []
  );
  return ids.every((id) => descent.isReplaced(id)) ? ids : [];
}

/** Whether the disks have only a replaced cluster's data, while a backup may have its successor's. */
export const areDisksSuperseded = (evidence: Evidence): boolean =>
  onlyReplacedData(evidence).some((clusterId) => !isBeforeBackups(evidence, clusterId, Infinity));
