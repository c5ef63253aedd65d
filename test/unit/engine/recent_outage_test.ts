/** S6 after an outage. Source: http://status.serverdensity.com/incidents/mkndjdppmhpf. */
import assert from "node:assert/strict";
import { checkReadOnly } from "../../../src/engine/decision/read_only_check.ts";
import { memoryOf } from "../../../src/state/memory_format.ts";
import { target } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { ends, World } from "./world.ts";

const THREE = "n1 n2 n3";
const service = {
  ...fakeService,
  drift: ({ settings }) => ({ settings: settings?.DRIFT === "yes" ? { DRIFT: "no" } : {} }),
} satisfies typeof fakeService;
const world = (members = THREE, stabilizeMs = 5_000) =>
  new World(target(members, members, { stabilizeMs }), members, service);

/** One run sees the host off the network, and the next one sees it healthy. */
async function flap(world: World, node: string): Promise<void> {
  world.silent.add(node);
  world.running.delete(node);
  await world.apply();
  world.silent.delete(node);
  world.running.add(node);
  await ends(world, "steady", 0);
}

/** The time from now until the first command, which needs a restart of n2. */
async function delayOfRestart(world: World): Promise<number> {
  const began = world.now;
  let first = Infinity;
  world.onRun = (command) => {
    first = Math.min(first, world.now);
    if (command === "restart n2") world.drifted.clear();
  };
  world.drifted.add("n2");
  await ends(world, "converged", 1);
  return first - began;
}

Deno.test("S6: after one outage, a restart of another voter waits for a minute", async () => {
  const w = world();
  await flap(w, "n3");
  const ms = await delayOfRestart(w);
  assert.ok(ms > 55_000 && ms < 65_000, `${ms}`);
  assert.equal(w.told("warned").length, 1);
});

Deno.test("S6: a voter that fails again during that wait prevents the restart", async () => {
  const w = world();
  await flap(w, "n3");
  const failsAt = w.now + 30_000;
  w.onLook = () => void (w.now > failsAt && w.silent.add("n3") && w.running.delete("n3"));
  w.drifted.add("n2");
  await ends(w, "refused", 0);
  assert.deepEqual([w.log, w.memory.outages?.n3?.count], [[], 2]);
});

Deno.test("S6: after two outages, the restart is refused for five minutes, and `status` names the voter", async () => {
  const w = world();
  await flap(w, "n3");
  await flap(w, "n3");
  assert.deepEqual(memoryOf(JSON.stringify(w.memory)), w.memory);
  assert.match((await checkReadOnly(w.run)).seen.notices?.[0]?.text ?? "", /^n3 has failed 2 times/);
  w.drifted.add("n2");
  await ends(w, "refused", 0);
  assert.deepEqual([w.refusedBy(), w.log], [["S6"], []]);
  w.now += 300_000;
  assert.ok(await delayOfRestart(w) < 1_000);
  assert.equal(w.memory.outages, undefined);
});

Deno.test("S6: nothing waits if the quorum does not need that voter, or if `stabilize` is 0", async () => {
  for (
    const [w, node] of [[world("n1 n2 n3 n4 n5"), "n3"], [world(), "n2"], [world(THREE, 0), "n3"]] as const
  ) {
    await flap(w, node);
    await flap(w, node);
    assert.ok(await delayOfRestart(w) < 1_000);
  }
});

Deno.test("S6: a repair does not wait, and a stopped process is no outage", async () => {
  const w = world();
  await flap(w, "n3");
  await flap(w, "n3");
  w.kill("n2");
  await ends(w, "converged", 1);
  assert.deepEqual(Object.keys(w.memory.outages ?? {}), ["n3"]);
});
