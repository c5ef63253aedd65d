/**
 * Checks the planner on every kind of recorded and desired node, with and without a quorum, and on static
 * ensembles whose lists differ. Each plan is followed to its end in a small model cluster. The default run
 * checks the part of each range that the seed selects. `deno task planner` checks the complete ranges, and
 * larger ones.
 */
import assert from "node:assert/strict";
import { runSeed } from "../seed.ts";
import { check } from "./check.ts";
import { habits } from "./habits.ts";
import { rangesOf } from "./ranges.ts";
import { long } from "../lab/scope.ts";

for (const [service, own] of Object.entries(habits)) {
  for (const range of rangesOf(own).small) {
    Deno.test(`${service}: the planner keeps its invariants in ${range.name}`, () => {
      const sample = (range.sample ?? 1) * (long ? 1 : 3);
      const part = runSeed() % sample;
      const { cases, ends, wrong } = check(range.cases(), sample, part, own);
      const ended = [...ends].map(([k, n]) => `${n} ${k}`).join(", ");
      console.log(`part ${part + 1} of ${sample}, ${cases} situations: ${ended}`);
      assert.equal(wrong, undefined, wrong);
      assert.ok(cases > (long ? 200 : 60), `only ${cases} situations`);
      assert.ok((ends.get("steady") ?? 0) > 0, "some end as desired");
    });
  }
}
