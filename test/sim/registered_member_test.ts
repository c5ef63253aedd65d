/** An entry in the member list proves nothing about a host, so a member that an operator has added gets its test start. */
import assert from "node:assert/strict";
import type { Happening } from "../../src/model/runs/event.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import { World } from "../../src/sim/world.ts";
import { applyIn, finished, newRun } from "./runs.ts";
import { etcdOnFive } from "./subject.ts";

Deno.test("a registered member whose host fails the test start is not started", async () => {
  const random = new Random(1);
  const { service, model, target: all } = etcdOnFive();
  const world = new World(random.fork(), all.nodes, model, model.versions.at(-1) ?? "", service.dataDir);
  const n4 = world.host("n4");
  const apply = async (size: number, stopAfter?: string): Promise<readonly Happening[]> => {
    const target = { ...all, desired: all.nodes.slice(0, size) };
    const run = newRun(world, new SimulatedManager("manager"), random.fork(), target);
    const events: Happening[] = [];
    await world.settle(20_000);
    await finished(
      world,
      applyIn(run, { service, target }, (one) => {
        events.push(one);
        if (one.event === "stepDone" && one.step.id === stopAfter) run.kill();
      }),
    );
    return events;
  };
  world.cluster.form(all.nodes.slice(0, 3));
  await apply(3);
  await apply(4, "register-learner:n4");
  assert.equal(world.record()?.length, 4);
  assert.equal(n4.volume.disk, undefined);

  n4.broken = "the unit ignores its settings";
  const refusals = (await apply(4)).flatMap((one) => one.event === "refused" ? one.refusals : []);
  assert.match(refusals[0]?.evidence ?? "", /the unit ignores its settings/);
  assert.equal(refusals[0]?.rule, "S12");
  assert.equal(n4.startedAt, -Infinity);
});
