/** When a run repeats the readiness checks. */
import assert from "node:assert/strict";
import type { ReadinessResult } from "../../../../src/model/problems/readiness.ts";
import {
  isDue,
  readReadiness,
  stillPassed,
  writeReadiness,
} from "../../../../src/features/readiness/record.ts";

const HOUR_MS = 3_600_000;
const about = { check: "tool", node: "n1", neededFor: ["backup"] } as const;
const recordOf = (...results: readonly ReadinessResult[]) => ({
  stamp: "a",
  checkedMs: 100 * HOUR_MS,
  results,
});
const passed = recordOf({ ...about, result: "ok" });
const failed = recordOf({ ...about, result: "fails", evidence: "it is missing", unblock: "install it" });

Deno.test("the checks are due daily, after a change, hourly after a failure, and after the clock went back", () => {
  const dueAt = (record: typeof passed, stamp: string) =>
    [100.5, 101, 124, 70].map((hours) => isDue(record, stamp, hours * HOUR_MS));
  assert.deepEqual(dueAt(passed, "a"), [false, false, true, true]);
  assert.deepEqual(dueAt(failed, "a"), [false, true, true, true]);
  assert.deepEqual(dueAt(passed, "b"), [true, true, true, true]);
  assert.ok(isDue(undefined, "a", 0));
});

Deno.test("a passed test counts until its node changes, or all tests are due", () => {
  const results = [
    ...failed.results,
    ...["n2", "n3"].map((node) => ({ ...about, node, result: "ok" as const })),
  ];
  const nodeStamps = { n1: "1", n2: "2", n3: "3" };
  const last = { ...recordOf(...results), nodeStamps };
  const kept = (record: typeof passed, hours: number, changed = {}) =>
    stillPassed(record, { stamp: "b", nodeStamps: { ...nodeStamps, ...changed } }, hours * HOUR_MS)
      .map(({ node }) => node);
  assert.deepEqual(kept(last, 100.5), ["n2", "n3"]);
  assert.deepEqual(kept(last, 100.5, { n3: "restarted" }), ["n2"]);
  assert.deepEqual(kept(last, 101), []);
  // A record from an earlier release has no node stamps, so none of its results is kept.
  assert.deepEqual(kept(recordOf(...results), 100.5), []);
});

Deno.test("the readiness record is read back, and a damaged one is treated as missing", async () => {
  const dir = await Deno.makeTempDir();
  try {
    for (const record of [failed, { ...failed, nodeStamps: { n1: "1" }, repeatedMs: 5 }]) {
      await writeReadiness(dir, "kv", record);
      assert.deepEqual(readReadiness(dir, "kv"), record);
    }
    await Deno.writeTextFile(`${dir}/readiness/kv.json`, '{"stamp":"a","results":[{}]}');
    assert.equal(readReadiness(dir, "kv"), undefined);
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});
