/**
 * S15: an error in a log only suggests damage. Data is set aside unattended only after the tests of `src/plan/damage_tests.ts`.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import { fixAndRetry } from "../../model/advice/usual_advice.ts";
import { RETRY } from "../steps/retry_backoff.ts";

/** The refusal to rebuild a member automatically. `finding` says why the tests have not confirmed the damage. */
export const dataStays = (service: string, node: string, finding: string, error?: string): Refusal => ({
  rule: "S15",
  evidence: `${node} fails with an error that suggests damaged ` +
    `data${error === undefined ? "" : ` (${error})`}, but Quorate leaves the data in ` +
    `place: ${finding}`,
  unblock: advise(
    fixAndRetry(node),
    {
      if: "the data is unusable",
      run: `quorate rebuild ${service} ${node}`,
      which: "renames the data directory and copies the data from the other members",
    },
  ),
  reason: { kind: "damageUnproven", node },
  remedies: [RETRY, quorate("rebuild", service, node)],
});
