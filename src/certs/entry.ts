/**
 * What `apply`, `watch` and `plan` call. For a service without a signer, nothing else of this folder is loaded.
 *
 * @module
 */
import { applyService } from "../engine/apply.ts";
import type { Applied } from "../engine/run_lock.ts";
import type { Happening } from "../model/event.ts";
import type { Looked } from "../model/plan.ts";
import type { ShownPlan } from "../report/impact.ts";
import type { CertificateRun } from "./situation.ts";

/** Like `applyService`, and it first installs the certificates that are due. */
export async function keepService(
  run: CertificateRun,
  emit: (h: Happening) => void,
  stop: AbortSignal,
): Promise<Applied> {
  const { certificates } = run.service;
  if (certificates?.issue === undefined) return await applyService(run, emit, stop);
  const { applyWithCertificates } = await import("./upkeep.ts");
  return await applyWithCertificates(run, { ...certificates, issue: certificates.issue }, emit, stop);
}

/** Plans a service with `planOf`, including the files that `apply` would write before its changes, and the restarts that they need. */
export async function withCertificates(
  run: CertificateRun,
  looked: Looked,
  planOf: (looked: Looked) => ShownPlan,
): Promise<ShownPlan> {
  const { certificates } = run.service;
  if (certificates?.issue === undefined) return planOf(looked);
  const { due, refusals } = (await import("./listing.ts")).listingOf(run, looked.seen);
  const { afterInstallation, laterRestarts, plannedSteps } = await import("./plan.ts");
  const managed = { ...certificates, issue: certificates.issue };
  const plan = planOf(afterInstallation(run, managed, looked));
  const isRefused = plan.case === "steady" && refusals.length > 0;
  return {
    ...plan,
    ...isRefused && { case: "refused" },
    refusals: [...refusals, ...plan.refusals],
    ...due.length > 0 &&
      {
        certificates: [...due, ...laterRestarts(plan)],
        certificateSteps: await plannedSteps(run, managed, looked.seen),
      },
    // New files may bring the quorum back.
    ...due.length > 0 && plan.seen.state === "lost" && { isPartial: true },
  };
}
