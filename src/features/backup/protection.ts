/**
 * Whether backups and their copies happen as the config schedules them.
 *
 * @module
 */
import type { BackupStatus } from "../../model/backup_policy.ts";
import {
  broken,
  notConfigured,
  type ProtectionProblem,
  type ProtectionState,
  spanText,
  unknown,
  working,
} from "../../model/protection.ts";
import type { ProtectedRun } from "../protection_sources.ts";

const BACKUP = "backup";

/** The backup problems, each with a subject. For a problem with a copy, the subject is the URL of its target. */
const problemsIn = ({ problems }: BackupStatus): readonly ProtectionProblem[] =>
  problems.map((one) => ({
    ...one,
    subject: (one.reason?.kind === "backupMissing" && one.reason.target) || BACKUP,
    mayPass: true,
  }));

export function backupsState(run: ProtectedRun): ProtectionState {
  const status = run.backupStatus?.();
  if (status === undefined) return notConfigured("policy.backup.every is not set");
  const problems = problemsIn(status).filter(({ subject }) => subject === BACKUP);
  if (problems.length > 0) return broken("a backup has failed or is overdue", problems);
  return status.newestMs === undefined
    ? unknown("there is no backup yet")
    : working(`the newest backup is ${spanText(run.outside.clock.wall() - status.newestMs)} old`);
}

export function copiesState(run: ProtectedRun): ProtectionState {
  const status = run.backupStatus?.();
  if (!status?.copies.length) return notConfigured("no scheduled backup is copied (policy.backup.copyTo)");
  const problems = problemsIn(status).filter(({ subject }) => subject !== BACKUP);
  if (problems.length > 0) return broken("a copy of the backups has failed or is overdue", problems);
  const nowMs = run.outside.clock.wall();
  const evidence = status.copies.map(({ url, takenMs }) =>
    `${url} has ${takenMs === undefined ? "no copy yet" : `a copy that is ${spanText(nowMs - takenMs)} old`}`
  ).join("; ");
  return status.copies.some(({ takenMs }) => takenMs === undefined) ? unknown(evidence) : working(evidence);
}
