import assert from "node:assert/strict";
import { defaultInventory } from "../../src/model/network/inventory.ts";
import { playSpares } from "./spares_schedule.ts";
import { subjects } from "./subject.ts";
import { allHold, sum, upTo } from "./seeds.ts";

for (const name of ["etcd", "zookeeper", "ceph-mon"] as const) {
  Deno.test(`${name}: spares replace dead members, and no others`, async () => {
    const played = await allHold(playSpares, subjects[name](), upTo(15));
    assert.ok(sum(played, "replaced") > 5, "replacements");
    assert.ok(sum(played, "reused") > 2, "replacements with an earlier snapshot");
  });
}

Deno.test("bare spares are provisioned before they join", async () => {
  const provision = { command: ["true"], folder: "/", timeoutMs: 60_000, inventory: defaultInventory("kv") };
  for (const name of ["etcd", "zookeeper"] as const) {
    const { service, ...subject } = subjects[name]();
    const played = await allHold(playSpares, { ...subject, service: { ...service, provision } }, upTo(3));
    assert.ok(sum(played, "provisioned") > 0 && sum(played, "replaced") > 0, name);
  }
});

Deno.test("a manager that has missed the return of a member does not replace it at its next failure", async () => {
  await allHold(playSpares, subjects.etcd(), [2926]);
});
