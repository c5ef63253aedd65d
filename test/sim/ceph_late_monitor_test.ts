/** One of the initial monitors has never started, and the others have finished the bootstrap without it. */
import assert from "node:assert/strict";
import { Scene } from "./ceph_scene.ts";
import { switchOff } from "../../src/sim/faults/random_faults.ts";
import { switchOn } from "./runs.ts";

Deno.test("a monitor that is late for the bootstrap joins with the others' map and key, and founds no cluster", async () => {
  const scene = new Scene();
  const n3 = scene.world.host("n3");
  const look = (): void => {
    if (n3.marks.has("intent")) switchOff(scene.world, n3);
    else scene.world.time.after(1, look);
  };
  look();
  assert.deepEqual(await scene.apply("n1", "n2", "n3"), ["bootstrap n1,n2,n3", "unfinished"]);
  await scene.rest(60_000);
  switchOn(scene.world, "n3");
  // n4 should replace the late monitor, but cannot start.
  scene.world.host("n4").broken = "open /etc/peer.key: permission denied";
  assert.deepEqual(await scene.apply("n1", "n2", "n4"), ["bootstrap n1,n2", "replace n3→n4", "unfinished"]);
  await scene.rest(30_000);
  assert.deepEqual(await scene.apply("n1", "n2", "n3"), ["bootstrap n3", "converged"]);
  assert.deepEqual(await scene.apply("n1", "n2", "n3"), ["steady"]);
});
