/**
 * What the commands call. For a service without a signer, nothing else of this folder is loaded.
 *
 * @module
 */
import { applyService } from "../../engine/apply.ts";
import type { Applied } from "../../engine/run_lock.ts";
import type { Happening } from "../../model/event.ts";
import type { Looked } from "../../model/plan.ts";
import type { ShownPlan } from "../../report/impact.ts";
import type { CertificateRun, ManagedRun } from "./situation.ts";

export const hasSigner = (run: CertificateRun): run is ManagedRun =>
  run.service.certificates?.issue !== undefined;

/** Like `applyService`, and it first installs the certificates that are due. */
export const keepService = async (
  run: CertificateRun,
  emit: (h: Happening) => void,
  stop: AbortSignal,
): Promise<Applied> =>
  hasSigner(run)
    ? (await import("./upkeep.ts")).applyWithCertificates(run, emit, stop)
    : applyService(run, emit, stop);

/** Plans a service with `planOf`, including the files that `apply` would write before its changes, and the restarts that they need. */
export const withCertificates = async (
  run: CertificateRun,
  looked: Looked,
  planOf: (looked: Looked) => ShownPlan,
): Promise<ShownPlan> =>
  hasSigner(run) ? (await import("./plan.ts")).planWithCertificates(run, looked, planOf) : planOf(looked);
