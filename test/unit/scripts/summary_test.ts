/** Tests how `deno task test` summarizes Deno's test reports. */
import assert from "node:assert/strict";
import { counted } from "../../../scripts/test/report.ts";
import type { Ended } from "../../../scripts/test/run.ts";
import { summaryOf } from "../../../scripts/test/summary.ts";
import { needing } from "../../needs.ts";

const ended = (more: Partial<Ended>): Ended => ({
  job: { group: "unit", name: "test/unit", level: "pure", args: [], files: [] },
  passed: 2,
  failed: 0,
  skipped: [],
  longer: 0,
  seconds: 1,
  figures: {},
  repeat: "deno task test test/unit",
  ...more,
});

function verdict(isStrict: boolean, ...ends: readonly Ended[]): readonly [string | undefined, boolean] {
  const { text, hasPassed } = summaryOf(ends, isStrict);
  return [text.split("\n").at(-1), hasPassed];
}

Deno.test("an ignored test has not passed, and is skipped unless it belongs to a longer run", () => {
  const ignored = [needing("--long", false, "a").name, needing("root", false, "b").name, "c"]
    .map((name) => `<testcase name="${name}" time="0.000">\n  <skipped/>\n</testcase>`);
  const { passed, failed, skipped } = counted(`<testsuites name="deno test" tests="6" failures="1" errors="0">
    <testcase name="one" time="2.000"></testcase>${ignored.join("")}</testsuites>`);
  assert.deepEqual([passed, failed, skipped.length, skipped[0]], [2, 1, 2, "root"]);
  assert.throws(() => counted(""), RangeError);
});

Deno.test("skipped tests are counted by their need, and fail only a strict run", () => {
  const partial = ended({ skipped: ["root", "Linux", "root"] });
  assert.deepEqual(verdict(true, ended({})), ["2 passed, 0 failed", true]);
  assert.deepEqual(verdict(false, ended({}), partial), ["4 passed, 0 failed, 3 skipped", true]);
  assert.deepEqual(verdict(true, ended({}), partial), ["4 passed, 3 failed", false]);
  assert.deepEqual(verdict(false, { ...partial, passed: 0 }), ["0 passed, 0 failed, 3 skipped", false]);
  assert.match(summaryOf([partial], false).text, /1 needs Linux\n +2 need root\n/);
});

Deno.test("the summary of many failures fits a screen, and has commands that repeat them", () => {
  const ends = Array.from({ length: 50 }, () => ended({ failed: 1 }));
  assert.deepEqual(verdict(false, ...ends), ["100 passed, 50 failed", false]);
  const lines = summaryOf(ends, false).text.split("\n");
  assert.ok(lines.length < 24 && lines.includes("  deno task test test/unit"));
});
