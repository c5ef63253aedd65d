/**
 * Only `quorate check --on` may cause faults and delete data.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";

/**
 * The name of the service that `quorate check --on` creates. The same name is hard-coded in the paths of its shell
 * functions.
 */
export const TEST_SERVICE = "quorate-check";

/**
 * Refuses to cause faults in any service but the test service. No quorum rule applies to a test cluster, because its
 * faults are meant to lose the quorum. Each such command also verifies on its node that `check --on` has found the host
 * empty, and has reserved it.
 */
export function testsOnlyTestService({ service }: Observation, node: string): Refusal | undefined {
  if (service === TEST_SERVICE) return undefined;
  return {
    rule: "playbook",
    evidence: `a step on ${node} has the effect \`tests\`, which only \`quorate check --on\` may use`,
    unblock: advise({ set: "the effect that the step really has" }),
    reason: { kind: "wrongStep", step: "unknown" },
  };
}
