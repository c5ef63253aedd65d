import assert from "node:assert/strict";
import { playMaintenance } from "./maintenance_schedule.ts";
import { subjects } from "./subject.ts";

for (const name of ["etcd", "zookeeper", "ceph-mon"] as const) {
  Deno.test(`${name}: one node at a time is in maintenance, and is left alone`, async () => {
    let grants = 0, reboots = 0;
    for (let seed = 1; seed <= 15; seed++) {
      const played = await playMaintenance(subjects[name](), seed);
      assert.equal(played.violation, undefined, `seed ${seed}\n${played.trace.slice(-25).join("\n")}`);
      grants += played.grants;
      reboots += played.reboots;
    }
    assert.ok(grants > 10, `${grants} requests were granted`);
    assert.ok(reboots > 10, `${reboots} hosts were rebooted`);
  });
}
