/** The simulated operator restarts members by hand whenever advice says so. That must never cost the quorum. */
import assert from "node:assert/strict";
import { assessAdvice } from "../../src/classify/assessment/assess.ts";
import { checkReadOnly } from "../../src/engine/decision/read_only_check.ts";
import type { Refusal } from "../../src/model/problems/refusal.ts";
import { EditedConfig } from "../../src/sim/faults/config_edits.ts";
import { switchOff } from "../../src/sim/faults/random_faults.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { Operator } from "../../src/sim/operator.ts";
import { Random } from "../../src/sim/random.ts";
import { World } from "../../src/sim/world.ts";
import { applyIn, finished, newRun } from "./runs.ts";
import { etcdOnFive } from "./subject.ts";
import { situationOf } from "../../src/engine/decision/situation.ts";

const ADVICE: Refusal = {
  rule: "plugin",
  evidence: "a flag is wrong",
  unblock: "remove the flag",
  effect: { does: "restarts" },
};

async function follow(off: readonly string[], isJudged: boolean) {
  const { service, target, model } = etcdOnFive();
  const manager = new SimulatedManager("manager");
  const world = new World(new Random(1), target.nodes, model, "3.5.33", service.dataDir);
  const start = () => newRun(world, manager, new Random(2), target);
  world.cluster.form(target.desired);
  await world.settle(30_000);
  assert.equal(await finished(world, applyIn(start(), { service, target })), "converged");
  for (const node of off) switchOff(world, world.host(node));
  await world.settle(60_000);

  const run = { service, target, outside: start().outside() };
  const { seen, memory } = await finished(world, checkReadOnly(run)) ?? assert.fail();
  const refusal = isJudged ? assessAdvice(situationOf(run, seen, memory), ADVICE) : ADVICE;
  const terminal = { run: () => assert.fail(), wait: () => Promise.resolve(undefined) };
  const operator = new Operator(world, new EditedConfig(world, new Random(3), target.desired), terminal);
  const hasActed = await operator.followAdvice({ outcome: "refused", refusals: [refusal] });
  return { hasActed, isViolated: world.violation !== undefined };
}

Deno.test("the operator restarts the members of a healthy cluster on advice", async () => {
  assert.deepEqual(await follow([], true), { hasActed: true, isViolated: false });
});

for (const node of ["n1", "n2", "n3"]) {
  Deno.test(`while ${node} is off, advice costs the quorum unless the rules have judged it`, async () => {
    assert.deepEqual(await follow([node], false), { hasActed: true, isViolated: true });
    assert.deepEqual(await follow([node], true), { hasActed: false, isViolated: false });
  });
}
