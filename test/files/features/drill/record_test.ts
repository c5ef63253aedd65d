import assert from "node:assert/strict";
import {
  drillProblems,
  isDrillDue,
  readDrillRecord,
  withOpenFailures,
  writeDrillRecord,
} from "../../../../src/features/drill/record.ts";
import { type Drill, type DrillCheck, verdictOf } from "../../../../src/model/policy/drill.ts";

const HOUR = 3_600_000;
const WEEK = 168 * HOUR;
const AT = "2027-01-04T02:00:00.000Z";
const AT_MS = Date.parse(AT);
const check = (result: DrillCheck["result"]): DrillCheck => ({
  part: "spare",
  subject: "n4",
  result,
  evidence: "n4 is unreachable",
});
const drill = (...results: readonly DrillCheck["result"][]): Drill => ({
  service: "kv",
  plugin: "etcd",
  startedAt: AT,
  endedAt: AT,
  checks: results.map(check),
});

Deno.test("a drill passes only if something was proven, and nothing is left open", () => {
  assert.equal(verdictOf(drill("passed", "unused", "unsupported").checks), "passed");
  assert.equal(verdictOf(drill("unused", "unsupported").checks), "unproven");
  assert.equal(verdictOf(drill("passed", "unproven").checks), "unproven");
  assert.equal(verdictOf(drill("passed", "refused", "failed").checks), "failed");
});

Deno.test("a failure stays in the record only while its test cannot run", () => {
  const failed = { ...drill(), checks: [{ ...check("failed"), subject: "n4 (preflight)" }] };
  const after = (next: DrillCheck) =>
    verdictOf(withOpenFailures({ ...drill(), checks: [next] }, failed).checks);
  const postponed: DrillCheck = { ...check("unproven"), isPostponed: true };
  assert.equal(after(postponed), "failed");
  assert.equal(after({ ...postponed, subject: "" }), "failed");
  assert.equal(after({ ...postponed, subject: "n5" }), "unproven");
  assert.equal(after(check("unproven")), "unproven");
  assert.equal(after(check("passed")), "passed");
});

Deno.test("a drill is due after its interval, and sooner after a failure or an interruption", () => {
  assert.ok(isDrillDue({}, WEEK, AT_MS));
  assert.ok(!isDrillDue({ last: drill("passed") }, WEEK, AT_MS + WEEK - 1));
  assert.ok(isDrillDue({ last: drill("passed") }, WEEK, AT_MS + WEEK));
  assert.ok(isDrillDue({ last: drill("failed") }, WEEK, AT_MS + 6 * HOUR));
  assert.ok(!isDrillDue({ triedMs: AT_MS }, WEEK, AT_MS + HOUR));
  assert.ok(isDrillDue({ triedMs: AT_MS }, WEEK, AT_MS + 6 * HOUR));
});

Deno.test("a failed or overdue drill is a problem only while drills are scheduled", async () => {
  const dir = await Deno.makeTempDir();
  const problems = (nowMs: number) =>
    drillProblems(dir, "kv", { everyMs: WEEK }, nowMs).map((p) => p.evidence);
  try {
    assert.deepEqual([readDrillRecord(dir, "kv"), problems(AT_MS)], [{}, []]);
    await writeDrillRecord(dir, "kv", { dueMs: AT_MS });
    assert.deepEqual(problems(AT_MS + 2 * HOUR), ["the drill is overdue; there was none yet"]);
    await writeDrillRecord(dir, "kv", { last: drill("passed", "unproven") });
    assert.deepEqual(problems(AT_MS + WEEK + HOUR), []);
    assert.deepEqual(problems(AT_MS + 2 * WEEK), [`the drill is overdue; the last one was at ${AT}`]);
    await writeDrillRecord(dir, "kv", { last: drill("failed") });
    assert.deepEqual(problems(AT_MS), [`the drill of ${AT} failed: spare n4: n4 is unreachable`]);
    assert.deepEqual(drillProblems(dir, "kv", undefined, AT_MS), []);
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});
