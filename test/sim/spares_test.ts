import assert from "node:assert/strict";
import { playSpares } from "./spares_schedule.ts";
import { subjects } from "./subject.ts";

for (const name of ["etcd", "zookeeper", "ceph-mon"] as const) {
  Deno.test(`${name}: spares replace dead members, and no others`, async () => {
    let replaced = 0, reused = 0;
    for (let seed = 1; seed <= 15; seed++) {
      const played = await playSpares(subjects[name](), seed);
      assert.equal(played.violation, undefined, `seed ${seed}\n${played.trace.slice(-25).join("\n")}`);
      replaced += played.replaced;
      reused += played.reused;
    }
    assert.ok(replaced > 5, `${replaced} replacements`);
    assert.ok(reused > 2, `${reused} of them with an earlier snapshot`);
  });
}

Deno.test("a manager that has missed the return of a member does not replace it at its next failure", async () => {
  const { violation, trace } = await playSpares(subjects.etcd(), 2926);
  assert.equal(violation, undefined, trace.slice(-25).join("\n"));
});
