/**
 * Searches for backups, but only when a run is about to form an empty cluster (S1).
 *
 * @module
 */
import type { Change, Verdict } from "../../model/runs/change.ts";
import type { BackupStatus } from "../../model/policy/backup_policy.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { bootstrapDespiteBackups, startsEmptyCluster } from "../../rules/identity/s01_backups.ts";
import type { ServiceRun } from "../outside.ts";

/** The refusal if this change would create an empty cluster although backups exist (S1). */
export async function backupsForbid(
  { target, outside, request }: ServiceRun,
  change: Change,
  seen: Observation,
): Promise<Refusal | undefined> {
  if (outside.existingBackups === undefined || !startsEmptyCluster(change, seen)) return undefined;
  const despite = request?.do === "bootstrap" ? request.despite : undefined;
  return bootstrapDespiteBackups(target.service, await outside.existingBackups(), despite);
}

/**
 * The state of the backups, for `status`. If backups forbid a bootstrap, the times of the copies are read from the copy
 * targets, because a new management node has no record of them.
 */
export async function backupStatusOf(run: ServiceRun, verdict: Verdict): Promise<BackupStatus | undefined> {
  const status = run.backupStatus?.();
  const isForbidden = verdict.kind === "refused" &&
    verdict.refusals.some(({ reason }) => reason?.kind === "backupsExist");
  if (status === undefined || !isForbidden) return status;
  const { found = [] } = await run.outside.existingBackups?.() ?? {};
  const copies = status.copies.map(({ url, takenMs }) => ({
    url,
    takenMs: found.find(({ place }) => place === url)?.takenMs ?? takenMs,
  }));
  return { ...status, copies };
}
