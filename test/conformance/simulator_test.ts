/** Every plugin passes every scenario in the simulator. `-- --long` plays more seeds. */
import assert from "node:assert/strict";
import { etcdVersion } from "../hosts/mod.ts";
import { caseNames } from "../../src/model/runs/change.ts";
import { versions } from "../../src/sim/etcd/versions.ts";
import { long } from "../lab/scope.ts";
import { etcdAdapter, needsAllVoters } from "./adapters/etcd.ts";
import { simulatedAdapters } from "./adapters/simulated.ts";
import { scenariosOf } from "./scenarios.ts";
import { Suite } from "./scene.ts";
import { Simulator } from "./simulator.ts";

async function play(test: Deno.TestContext, bed: Simulator, keys?: readonly string[]): Promise<Suite> {
  const suite = new Suite(bed.adapter, bed);
  await bed.reset();
  const scenarios = scenariosOf(bed.adapter, "simulator", keys);
  if (keys) assert.equal(Object.keys(scenarios).length, keys.length, "unknown keys");
  await suite.play(test, scenarios);
  return suite;
}

for (const adapter of simulatedAdapters) {
  for (const seed of long ? [1, 2, 3, 4, 5] : [1]) {
    Deno.test(`${adapter.name} conforms in the simulator, seed ${seed}`, async (test) => {
      const suite = await play(test, new Simulator(adapter, adapter.simulator.versions.at(-1), seed));
      const { cases, refused } = suite.seen;
      const missing = caseNames.filter((kind) => !cases.has(kind) && !refused.has(kind));
      assert.deepEqual(missing, ["restore"], "every other case has occurred, or was refused");
      suite.mustHaveSeenEachEffect();
    });
  }
}

const MAIN_CASES =
  "bootstrap add replace replaceStopped retire repairCrashed repairWiped latch restart peerUrl";
for (const version of versions.slice(0, -1)) {
  Deno.test(`etcd ${version} conforms in the simulator`, async (test) => {
    const etcd = etcdVersion(version.slice(0, 3)) ?? assert.fail();
    const adapter = etcdAdapter({ etcd });
    const lacks = { ...adapter.lacks, ...version === "3.5.12" && needsAllVoters };
    await play(test, new Simulator({ ...adapter, lacks }, version), long ? undefined : MAIN_CASES.split(" "));
  });
}
