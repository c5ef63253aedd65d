import assert from "node:assert/strict";
import { playApprovals } from "./approval_schedule.ts";
import { allHold, sum, upTo } from "./seeds.ts";
import { subjects } from "./subject.ts";

Deno.test("etcd: planned work waits for its window or its id, and no repair does", async () => {
  const played = await allHold(playApprovals, subjects.etcd(), upTo(20));
  for (
    const count of [
      "repairs",
      "pauses",
      "approvals",
      "continued",
      "replays",
      "scheduled",
      "withdrawn",
      "overdue",
    ] as const
  ) {
    assert.ok(sum(played, count) > 0, count);
  }
});

for (const name of ["zookeeper", "static", "ceph-mon"] as const) {
  Deno.test(`${name}: planned work waits for its window or its id, and no repair does`, async () => {
    const played = await allHold(playApprovals, subjects[name](), upTo(12));
    assert.ok(sum(played, "repairs") > 4);
    assert.ok(sum(played, "scheduled") > 0);
  });
}

Deno.test("an interrupted replacement of a dead member does not begin that of a healthy one", async () => {
  await allHold(playApprovals, subjects.zookeeper(), [402841228, 402841340]);
});
