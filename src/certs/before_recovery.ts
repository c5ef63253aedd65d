/**
 * Issues the certificates that hosts lack when `recover` or `restore` starts a new cluster on them, as after a reinstallation.
 *
 * @module
 */
import type { RecoveryMethod } from "../engine/recover_and_restore.ts";
import { listingOf } from "./listing.ts";
import { CertificatePass } from "./pass.ts";
import { plannedSteps } from "./plan.ts";
import type { CertificateRun, Managed } from "./situation.ts";

export const issuedFirst = (run: CertificateRun, managed: Managed): RecoveryMethod["certificates"] => ({
  due: async (seen) => ({ ...listingOf(run, seen), steps: await plannedSteps(run, managed, seen) }),
  async install(nodes, held, emit, stop) {
    // A rollback needs `policy.paused`, which only holds back unattended work.
    const unpaused = { ...run, target: { ...run.target, policy: { ...run.target.policy, paused: false } } };
    const pass = new CertificatePass(unpaused, managed, held, emit, stop);
    const end = await pass.on(nodes), { failure } = pass;
    return end ?? (failure === undefined ? undefined : { outcome: "failed", why: failure });
  },
});
