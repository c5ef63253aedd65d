/**
 * Adds the certificate pass to a run of a service that has a signer. A problem with certificates is reported at the
 * end, and blocks no repair.
 *
 * @module
 */
import { runLoop } from "../../engine/apply.ts";
import type { RecoveryMethod } from "../../engine/recovery/recovery_proposal.ts";
import { type ApplyResult, begin, type End } from "../../engine/locks/run_lock.ts";
import { approving } from "../../model/policy/allowed_work.ts";
import type { Happening } from "../../model/runs/event.ts";
import { guarded } from "./change_guard.ts";
import { dueOn, dueText } from "./due.ts";
import { CertificatePass } from "./pass.ts";
import { plannedSteps } from "./plan.ts";
import { type ManagedRun, observe } from "./situation.ts";

export const applyWithCertificates = (
  run: ManagedRun,
  emit: (happening: Happening) => void,
  stop: AbortSignal,
): Promise<ApplyResult> =>
  begin(run, emit, async (held): Promise<End> => {
    const pass = new CertificatePass(run, held, emit, stop);
    const isRequested = run.request?.do === "certs";
    const early = isRequested ? await pass.carryOut(await observe(run)) : undefined;
    // After an operator's `certs` request, the ordinary loop runs only if the rolling restart is needed.
    const rest: End = early !== undefined || (isRequested && !pass.restartsDue)
      ? { outcome: "steady", ...early, changed: 0 }
      : await runLoop({ ...run, service: guarded(run) }, held, emit, stop, pass);
    const { failure, refusals } = pass;
    const changed = rest.changed + pass.changed;
    const [first] = refusals;
    if (failure !== undefined && rest.outcome !== "quorumLost") {
      return { outcome: "failed", changed, why: failure };
    }
    const isComplete = rest.outcome === "steady" || rest.outcome === "converged";
    if (first !== undefined && (isComplete || rest.outcome === "failed")) {
      emit({ event: "refused", refusals });
    }
    if (!isComplete) {
      return { ...rest, changed };
    }
    if (first === undefined) return { ...rest, changed, ...changed > 0 && { outcome: "converged" } };
    return { outcome: changed > 0 ? "unfinished" : "refused", changed, why: first.evidence };
  });

/** Issues the certificates that hosts lack when `recover` or `restore` starts a new cluster on them, as after a reinstallation. */
export const issuedFirst = (run: ManagedRun): RecoveryMethod["certificates"] => ({
  async due(seen) {
    const due = dueOn(run, seen);
    return {
      certificates: dueText(due),
      certificateSteps: await plannedSteps(run, due, seen),
      refusals: due.refusals,
    };
  },
  async install(seen, held, emit, stop) {
    // Override a pause. The operator needs it for a restore, and it is only meant to block unattended work.
    const target = { ...run.target, policy: { ...approving(run.target.policy), paused: false } };
    const pass = new CertificatePass({ ...run, target, passesPause: true }, held, emit, stop);
    return await pass.carryOut(seen) ??
      (pass.failure === undefined ? undefined : { outcome: "failed", why: pass.failure });
  },
});
