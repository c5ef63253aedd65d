/**
 * The entry points of this folder. For a service without a signer, no other file of the folder is loaded.
 *
 * @module
 */
import type { CheckResult } from "../../model/runs/plan.ts";
import type { ShownPlan } from "../../report/impact.ts";
import type { Job } from "../job.ts";
import type { CertificateRun, ManagedRun } from "./situation.ts";

export const hasSigner = (run: CertificateRun): run is ManagedRun =>
  run.service.certificates?.issue !== undefined;

export const certificateJob: Job = {
  beforeChanges: (run) =>
    hasSigner(run)
      ? async (emit, stop) => (await import("./upkeep.ts")).applyWithCertificates(run, emit, stop)
      : undefined,
};

/** Plans a service with `planOf`, including the files that `apply` would write before its changes, and the restarts that they need. */
export const withCertificates = async (
  run: CertificateRun,
  checked: CheckResult,
  planOf: (checked: CheckResult) => ShownPlan,
): Promise<ShownPlan> =>
  hasSigner(run) ? (await import("./plan.ts")).planWithCertificates(run, checked, planOf) : planOf(checked);
