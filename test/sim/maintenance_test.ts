import assert from "node:assert/strict";
import { playMaintenance } from "./maintenance_schedule.ts";
import { subjects } from "./subject.ts";
import { allHold, sum, upTo } from "./seeds.ts";

for (const name of ["etcd", "zookeeper", "ceph-mon"] as const) {
  Deno.test(`${name}: one node at a time is in maintenance, and is left alone`, async () => {
    const played = await allHold(playMaintenance, subjects[name](), upTo(15));
    assert.ok(sum(played, "grants") > 10, "requests were granted");
    assert.ok(sum(played, "reboots") > 10, "hosts were rebooted");
  });
}
