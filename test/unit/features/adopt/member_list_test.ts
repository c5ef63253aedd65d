/** Tests when an adoption checks the hosts again. */
import assert from "node:assert/strict";
import { planWithRetries } from "../../../../src/features/adopt/member_list.ts";
import type { ServicePlan } from "../../../../src/model/runs/plan.ts";
import type { Discovery } from "../../../../src/playbook/contract/adopt.ts";
import { cluster, target } from "../../core_samples.ts";

Deno.test("an adoption checks again until the tools of an image are unpacked", async () => {
  let checks = 0;
  await planWithRetries(
    () => {
      const nodes = { n1: ++checks < 5 ? { toolsPending: true as const } : {} };
      return Promise.resolve({ seen: cluster(target("n1 n2 n3"), "n1 n2 n3", { nodes }) } as ServicePlan);
    },
    {} as Discovery,
    "",
  );
  assert.equal(checks, 5);
});
