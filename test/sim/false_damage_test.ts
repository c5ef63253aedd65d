/** A resource limit of the host makes a simulated Ceph monitor log the same error as for damaged data. */
import assert from "node:assert/strict";
import { damage } from "../../src/sim/faults/lasting_faults.ts";
import { endLimit, logDamage } from "../../src/sim/faults/latent_faults.ts";
import { Scene } from "./ceph_scene.ts";

const three = ["n1", "n2", "n3"];

async function formed(): Promise<Scene> {
  const scene = await Scene.begin();
  assert.equal((await scene.apply(...three)).at(-1), "converged");
  await scene.rest(20_000);
  scene.world.write();
  return scene;
}

for (const startsEmpty of [true, false]) {
  Deno.test(`intact data stays if the unit ${startsEmpty ? "starts" : "fails"} on empty data, and serves again`, async () => {
    const scene = await formed();
    const n3 = scene.world.host("n3");
    const { disk } = n3.own;
    logDamage(scene.world, n3, startsEmpty);
    await scene.rest(60_000);
    assert.notEqual((await scene.apply(...three)).at(-1), "converged");
    assert.ok(!n3.fence);
    endLimit(scene.world, n3);
    await scene.rest(60_000);
    assert.deepEqual((await scene.apply(...three)).slice(-2), ["repairCrashed n3", "converged"]);
    assert.equal(n3.own.disk, disk);
    assert.deepEqual(n3.own.aside, []);
  });
}

Deno.test("damaged data is set aside only when the unit starts on empty data", async () => {
  const scene = await formed();
  const n3 = scene.world.host("n3");
  damage(scene.world, n3, { proof: "start", nameless: false });
  logDamage(scene.world, n3, false);
  await scene.rest(60_000);
  await scene.apply(...three);
  assert.deepEqual([n3.fence, n3.own.aside.length], [false, 0]);
  endLimit(scene.world, n3);
  await scene.rest(60_000);
  assert.deepEqual(await scene.apply(...three), ["rebuild n3", "repairWiped n3", "converged"]);
  // https://github.com/canonical/microceph/issues/435
  assert.match(scene.warnings.join("\n"), /the data on n3 seems to be damaged: \w/);
});

Deno.test("a majority that has logged damage is started when the limit has been removed", async () => {
  const scene = await formed();
  const hosts = ["n2", "n3"].map((name) => scene.world.host(name));
  for (const h of hosts) logDamage(scene.world, h, false);
  await scene.rest(60_000);
  assert.equal((await scene.apply(...three)).at(-1), "quorumLost");
  for (const h of hosts) endLimit(scene.world, h);
  assert.deepEqual(await scene.apply(...three), ["restart n2,n3", "converged"]);
});
