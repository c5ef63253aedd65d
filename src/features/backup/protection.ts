/**
 * Whether backups and their copies happen as the config schedules them.
 *
 * @module
 */
import type { BackupStatus } from "../../model/policy/backup_policy.ts";
import {
  broken,
  notConfigured,
  type ProtectionProblem,
  type ProtectionState,
  spanText,
  unknown,
  working,
} from "../../model/problems/protection.ts";
import type { ProtectedRun } from "../protection_sources.ts";
import type { BackupRun } from "./records.ts";
import { undecidedCopies } from "./schedule.ts";

const BACKUP = "backup";

/** The backup problems, each with a subject. For a problem with a copy, the subject is the URL of its target. */
const problemsIn = ({ problems }: Pick<BackupStatus, "problems">): readonly ProtectionProblem[] =>
  problems.map((one) => ({
    ...one,
    subject: (one.reason?.kind === "backupMissing" && one.reason.target) || BACKUP,
    ...!one.preconditions?.some(({ kind }) => kind === "configured") && { mayPass: true },
  }));

export function backupsState(run: ProtectedRun & Pick<BackupRun, "backups">): ProtectionState {
  const status = run.backupStatus?.();
  if (status === undefined) return notConfigured("no backups are scheduled (policy.backup.every)");
  const problems = problemsIn(status).filter(({ subject }) => subject === BACKUP);
  if (problems.length > 0) {
    return {
      ...broken("a backup has failed or is overdue", problems),
      ...run.backups?.isDefault && { isDefault: true },
    };
  }
  if (status.skipped !== undefined) return unknown(`the daily backup was skipped: ${status.skipped}`);
  return status.newestMs === undefined
    ? unknown("there is no backup yet")
    : working(`the newest backup is ${spanText(run.outside.clock.wall() - status.newestMs)} old`);
}

export function copiesState(run: ProtectedRun & Pick<BackupRun, "backups">): ProtectionState {
  const status = run.backupStatus?.();
  const undecided = run.backups === undefined ? [] : undecidedCopies(run.backups);
  const problems = problemsIn(status ?? { problems: undecided }).filter(({ subject }) => subject !== BACKUP);
  if (undecided.length > 0) return broken("backups are not copied until the config has encryptTo", problems);
  if (!status?.copies.length) return notConfigured("no scheduled backup is copied (policy.backup.copyTo)");
  if (problems.length > 0) return broken("a copy of the backups has failed or is overdue", problems);
  const nowMs = run.outside.clock.wall();
  const evidence = status.copies.map(({ url, takenMs }) =>
    `${url} has ${takenMs === undefined ? "no copy yet" : `a copy that is ${spanText(nowMs - takenMs)} old`}`
  ).join("; ");
  return status.copies.some(({ takenMs }) => takenMs === undefined) ? unknown(evidence) : working(evidence);
}
