/**
 * The list of the unattended jobs. A new job is added here, its protection in protections.ts, and its config in registry.ts.
 *
 * @module
 */
import { playbookRefusal } from "../config/load_error.ts";
import { applyService } from "../engine/apply.ts";
import type { ApplyResult } from "../engine/locks/run_lock.ts";
import { backupJob } from "../features/backup/job.ts";
import { certificateJob } from "../features/certs/job.ts";
import { drillJob } from "../features/drill/job.ts";
import type { ConfiguredRun, Job } from "../features/job.ts";
import { rebootJob } from "../features/maintenance/job.ts";
import { readinessJob } from "../features/readiness/job.ts";
import type { Happening } from "../model/runs/event.ts";
import { checkAfterChangeJob } from "./check_after_change.ts";
import { diagnosisJob } from "./examination/after_run.ts";

/** The jobs, in the order in which they run. The drill comes after the backup, so that it tests the newest one. */
export const jobs: readonly Job[] = [
  certificateJob,
  readinessJob,
  diagnosisJob,
  checkAfterChangeJob,
  backupJob,
  drillJob,
  rebootJob,
];

/** Applies a service, including the work that must precede its changes. Only one job may have such work for a service. */
export function applyWithJobs(
  run: ConfiguredRun,
  emit: (happening: Happening) => void,
  stop: AbortSignal,
): Promise<ApplyResult> {
  const brokenPlaybook = playbookRefusal(run.config, run.service.name);
  if (brokenPlaybook !== undefined) {
    return import("./check_only.ts").then(({ checkOnly }) => checkOnly(run, brokenPlaybook, emit));
  }
  const [apply] = jobs.flatMap((job) => job.beforeChanges?.(run) ?? []);
  return apply === undefined ? applyService(run, emit, stop) : apply(emit, stop);
}
