/**
 * Tests diverged data at exact moments, with simulated Ceph monitors, whose differences only a hash shows.
 */
import assert from "node:assert/strict";
import { damage, diverge, setFirewall } from "../../src/sim/faults/lasting_faults.ts";
import { cutBoth, wipe } from "../../src/sim/faults/random_faults.ts";
import { Scene } from "./ceph_scene.ts";

const three = ["n1", "n2", "n3"];

/** Three monitors, of which n1 leads; `node` lacks writes. */
async function diverged(node = "n3"): Promise<Scene> {
  const scene = await Scene.begin();
  assert.equal((await scene.apply(...three)).at(-1), "converged");
  await scene.rest(20_000);
  scene.world.write();
  assert.ok(diverge(scene.world, scene.world.host(node), false));
  await scene.rest(20_000);
  return scene;
}

Deno.test("rebuild waits until the others serve without the member, and the member then has all writes", async () => {
  const scene = await diverged();
  assert.deepEqual(await scene.rebuild("n3", ...three), ["rebuild n3", "repairWiped n3", "converged"]);
  assert.equal(scene.world.host("n3").own.disk?.gaps, undefined);
});

Deno.test("a damaged member gets no new copy while the other two differ", async () => {
  const scene = await diverged();
  damage(scene.world, scene.world.host("n2"), { proof: "check", nameless: false });
  await scene.rest(60_000);
  assert.deepEqual(await scene.apply(...three), ["refused"]);
  assert.notEqual(scene.world.host("n2").own.disk, undefined);
});

Deno.test("a wiped member gets no new copy while the other two differ", async () => {
  const scene = await diverged();
  assert.ok(wipe(scene.world, scene.world.host("n2")));
  await scene.rest(60_000);
  assert.deepEqual(await scene.apply(...three), ["refused"]);
  assert.equal(scene.world.host("n2").own.disk, undefined);
});

Deno.test("a difference is still reported after the member that differs was down for a run", async () => {
  const scene = await diverged();
  assert.deepEqual(await scene.apply(...three, "n4"), ["refused"]);
  scene.world.end(scene.world.host("n3"), "exit-code");
  await scene.rest(60_000);
  assert.deepEqual(await scene.apply(...three), ["repairCrashed n3", "unfinished"]);
  assert.deepEqual(await scene.apply(...three), ["refused"]);
});

Deno.test("a node that accepts no connections joins once its firewall is open", async () => {
  const scene = await Scene.begin();
  setFirewall(scene.world, scene.world.host("n2"), true);
  assert.deepEqual(await scene.apply("n1", "n2"), ["refused"]);
  setFirewall(scene.world, scene.world.host("n2"), false);
  assert.deepEqual(await scene.apply("n1", "n2"), ["add n2", "converged"]);
});

Deno.test("no node joins while the leader that differed cannot be reached, and the advice leads to the join", async () => {
  const scene = await diverged("n1");
  assert.deepEqual(await scene.apply(...three, "n4"), ["refused"]);
  cutBoth(scene.world, "manager", "n1", true);
  assert.deepEqual(await scene.apply(...three, "n4"), ["refused"]);
  assert.match(scene.refusals.join("\n"), /n1 cannot be compared now\. So n4 could copy wrong data/);

  cutBoth(scene.world, "manager", "n1", false);
  assert.deepEqual(await scene.apply(...three, "n4"), ["refused"]);
  assert.match(scene.refusals.join("\n"), /quorate rebuild kv n1/);
  assert.equal((await scene.rebuild("n1", ...three, "n4")).at(-1), "converged");
  assert.deepEqual(scene.world.record()?.length, 4);
  for (const node of [...three, "n4"]) assert.equal(scene.world.host(node).own.disk?.gaps, undefined);
});
