/** S18: a recovery ends with one snapshot of the new cluster, also if a member cannot join. */
import assert from "node:assert/strict";
import { runCommand } from "../../src/sim/command_line.ts";
import { breakStarts, switchOff } from "../../src/sim/faults/random_faults.ts";
import { SimulatedManager } from "../../src/sim/manager.ts";
import { Random } from "../../src/sim/random.ts";
import { World } from "../../src/sim/world.ts";
import { applyIn, finished, newRun } from "./runs.ts";
import { etcdOnFive } from "./subject.ts";

/** n2 and n3 are lost, and n4 and n5 take their places. Returns the completed joins and snapshots, in order. */
async function recovered(isLastBroken: boolean) {
  const random = new Random(1);
  const { service, model, target: all } = etcdOnFive();
  const { nodes } = all;
  const world = new World(random.fork(), nodes, model, model.versions[0] ?? "", service.dataDir);
  const manager = new SimulatedManager("manager");
  const first = { ...all, desired: nodes.slice(0, 3) };
  world.cluster.form(first.desired);
  await world.settle(20_000);
  await finished(world, applyIn(newRun(world, manager, random.fork(), first), { service, target: first }));
  for (const name of ["n2", "n3"]) switchOff(world, world.host(name));
  if (isLastBroken) breakStarts(world, world.host("n5"), 100_000_000);
  await world.settle(60_000);

  const target = { ...all, desired: nodes.filter(({ name }) => name !== "n2" && name !== "n3") };
  const run = newRun(world, manager, random.fork(), target);
  const done: string[] = [];
  run.history.gone = ["n2", "n3"];
  const args = ["recover", service.name, "--gone", "n2", "--gone", "n3"];
  await finished(
    world,
    runCommand({ service, target, outside: run.outside() }, args, (happening) => {
      run.follow(happening);
      if (happening.event === "stepDone" && /^(promote|fetch-snapshot)/.test(happening.step.id)) {
        done.push(happening.step.id);
      }
    }),
  );
  assert.equal(world.violation, undefined, world.trace.slice(-40).join("\n"));
  return done;
}

Deno.test("no join after a recovery waits for a snapshot", async () => {
  assert.deepEqual(await recovered(false), ["promote:n4", "promote:n5", "fetch-snapshot"]);
});

Deno.test("the snapshot is also taken if the last member cannot join", async () => {
  assert.deepEqual(await recovered(true), ["promote:n4", "fetch-snapshot"]);
});
