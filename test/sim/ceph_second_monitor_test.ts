/**
 * A single monitor has added a second monitor to its map, and the second monitor exits before their first
 * election.
 */
import assert from "node:assert/strict";
import type { RecordedMember } from "../../src/model/facts/node.ts";
import { MonitorStore, storeOf } from "../../src/sim/ceph/store.ts";
import { Scene } from "./ceph_scene.ts";
import { switchOff } from "../../src/sim/faults/random_faults.ts";
import { switchOn } from "./runs.ts";

Deno.test("the next run restarts a second monitor that exited during its join", async () => {
  const scene = await Scene.begin();
  await scene.breakJoin();
  assert.deepEqual(await scene.apply("n1", "n2"), [
    "restart n2",
    "repairConfig n2",
    "repairConfig n1",
    "converged",
  ]);
});

Deno.test("a run reports that a silent host prevents the restart of the second monitor", async () => {
  const scene = await Scene.begin();
  await scene.breakJoin();
  const n3 = scene.world.host("n3");
  switchOff(scene.world, n3);
  const [why = "", end] = await scene.apply("n1", "n2");
  assert.equal(end, "quorumLost");
  assert.match(why, /check that n3 is reachable and has no monitor data/);
  switchOn(scene.world, "n3");
  assert.equal((await scene.apply("n1", "n2")).at(-1), "converged");
});

/** Adds a monitor on n2 as an operator would by hand. */
async function addByHand(): Promise<Scene> {
  const scene = await Scene.begin();
  const { world } = scene;
  const { map } = storeOf(world.host("n1").volume.disk ?? assert.fail());
  const n2 = world.host("n2");
  const urls = [world.model.peerUrl(n2.node)];
  const self: RecordedMember = { id: "n2", name: "n2", role: "voter", peerUrls: urls, clientUrls: urls };
  n2.volume.disk = new MonitorStore("n2", { ...map, members: [...map.members, self] });
  n2.unit.enabled = true;
  world.start(n2);
  return scene;
}

Deno.test("the monitors become steady again if a run stops one that an operator is just adding", async () => {
  const untouched = await addByHand();
  const since = untouched.world.time.now;
  let joinsAfterMs = Infinity;
  untouched.whenRecorded(() => {
    joinsAfterMs = untouched.world.time.now - since;
  });
  await untouched.rest(10_000);
  let met = 0;
  for (let beforeMs = 0; beforeMs <= 300; beforeMs += 5) {
    const scene = await addByHand();
    await scene.rest(joinsAfterMs - beforeMs);
    const [first, end] = await scene.apply("n1");
    if (first !== "retire n2" || end === "converged") continue;
    met++;
    await scene.apply("n1");
    await scene.apply("n1");
    assert.deepEqual(await scene.apply("n1"), ["steady"], scene.world.trace.join("\n"));
  }
  assert.ok(met > 0, "no run has met that moment");
});
