/**
 * Issues the certificates that hosts lack when `recover` or `restore` starts a new cluster on them, as after a reinstallation.
 *
 * @module
 */
import type { RecoveryMethod } from "../engine/recover_and_restore.ts";
import { certificatePass } from "./install_pass.ts";
import { listingOf } from "./listing.ts";
import type { CertificateRun, Managed } from "./situation.ts";

export const issuedFirst = (run: CertificateRun, managed: Managed): RecoveryMethod["certificates"] => ({
  due: (seen) => listingOf(run, seen),
  async install(nodes, held, emit, stop) {
    // A rollback needs `policy.paused`, which only holds back unattended work.
    const unpaused = { ...run, target: { ...run.target, policy: { ...run.target.policy, paused: false } } };
    const { end, failure } = await certificatePass(unpaused, managed, nodes, held, emit, stop);
    return end ?? (failure === undefined ? undefined : { outcome: "failed", why: failure });
  },
});
