/** A removal cannot be undone, so a path that fails during the steps before it must be found in time. */
import assert from "node:assert/strict";
import { applyService } from "../../src/engine/apply.ts";
import type { Happening } from "../../src/model/runs/event.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import { World } from "../../src/sim/world.ts";
import { applyIn, finished, newRun } from "./runs.ts";
import { subjects } from "./subject.ts";

/** Removes the leader of three voters. The snapshot takes 20 s, and `isCut` separates the two others meanwhile. */
async function removeLeader(isCut: boolean) {
  const { service, model, target: all } = subjects.zookeeper();
  const random = new Random(1);
  const manager = new SimulatedManager("manager");
  const world = new World(random.fork(), all.nodes, model, model.versions[0] ?? "", service.dataDir);
  world.cluster.form(all.desired);
  await world.settle(3_000);
  await finished(world, applyIn(newRun(world, manager, random.fork(), all), { service, target: all }));
  const leads = (name: string): boolean => world.leaders().some((peer) => peer === world.host(name).peer);
  const target = {
    ...all,
    desired: all.desired.filter(({ name }) => !leads(name)),
    policy: { ...all.policy, minMembers: 2 },
  };
  const [first = "", second = ""] = target.desired.map(({ name }) => name);

  const run = newRun(world, manager, random.fork(), target);
  const usual = run.outside();
  const fetch: typeof usual.fleet.fetch = async (...request) => {
    if (isCut) {
      world.fault(first, "is cut off from a member", "a second fault");
      world.cut(first, second, true);
      world.cut(second, first, true);
    }
    await world.time.sleep(20_000);
    return await usual.fleet.fetch(...request);
  };
  const result = { isRemoved: false, rules: [] as string[] };
  const emit = (happening: Happening): void => {
    run.follow(happening);
    if (happening.event === "refused") result.rules.push(...happening.refusals.map(({ rule }) => rule));
    if (happening.event === "stepStarted" && happening.step.id.startsWith("remove")) result.isRemoved = true;
  };
  const outside = { ...usual, fleet: { ...usual.fleet, fetch } };
  await finished(world, applyService({ service, target, outside }, emit, new AbortController().signal));
  assert.equal(world.violation, undefined);
  return result;
}

Deno.test("a removal is refused if the voters that stay lose their path during the snapshot", async () => {
  assert.deepEqual(await removeLeader(true), { isRemoved: false, rules: ["S28"] });
});

Deno.test("a removal follows a long snapshot if the paths still work", async () => {
  assert.deepEqual(await removeLeader(false), { isRemoved: true, rules: [] });
});
