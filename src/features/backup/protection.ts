/**
 * Whether backups, their copies, drills and reboots happen as the config schedules them.
 *
 * @module
 */
import { drillProblems, readDrillRecord } from "../drill/record.ts";
import { delayedReboots } from "../maintenance/reboot_progress.ts";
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
import type { ProtectedRun, Sources } from "../protection_sources.ts";

const BACKUP = "backup";

/** The subject of a copy's problem is the URL of its target. */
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

export function drillState({ target, outside }: ProtectedRun, { dir }: Sources): ProtectionState {
  const { service, policy: { drill } } = target, nowMs = outside.clock.wall();
  if (drill?.everyMs === undefined) return notConfigured("policy.drill.every is not set");
  const { last } = readDrillRecord(dir, service);
  const hasFailed = last?.checks.some(({ result }) => result === "failed") === true;
  const problems = drillProblems(dir, service, drill, nowMs).map((one): ProtectionProblem => ({
    ...one,
    rule: "state",
    subject: "drill",
    // A run reports its protections before it starts the drill that is due.
    ...!hasFailed && { mayPass: true },
  }));
  if (problems.length > 0) return broken("a drill has failed or is overdue", problems);
  return last === undefined
    ? unknown("there was no drill yet")
    : working(`no check failed ${spanText(nowMs - Date.parse(last.endedAt))} ago`);
}

export function rebootsState(
  { target }: Pick<ProtectedRun, "target">,
  { dir }: Pick<Sources, "dir">,
): ProtectionState {
  if (target.policy.reboot === undefined) return notConfigured("policy.reboot is not set");
  const problems = delayedReboots(dir, target.service).map((
    { node, evidence, unblock },
  ): ProtectionProblem => ({
    subject: node,
    rule: "node",
    evidence: `${node} needs a reboot, but policy.reboot has not rebooted it: ${evidence}`,
    unblock,
    reason: { kind: "stepForbids", step: `reboot:${node}` },
    mayPass: true,
  }));
  return problems.length > 0 ? broken("a reboot is overdue", problems) : working("no reboot is overdue");
}
