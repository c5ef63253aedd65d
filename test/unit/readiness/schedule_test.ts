/** When a run repeats the readiness checks. */
import assert from "node:assert/strict";
import type { ReadinessResult } from "../../../src/model/readiness.ts";
import { isDue, readReadiness, writeReadiness } from "../../../src/readiness/record.ts";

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

Deno.test("the record is read back, and a damaged one counts as none", async () => {
  const dir = await Deno.makeTempDir();
  try {
    await writeReadiness(dir, "kv", failed);
    assert.deepEqual(readReadiness(dir, "kv"), failed);
    await Deno.writeTextFile(`${dir}/readiness/kv.json`, '{"stamp":"a","results":[{}]}');
    assert.equal(readReadiness(dir, "kv"), undefined);
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});
