/** Advice is tested by following it; see `advice.ts`. The default run checks the part of each range that the seed selects. */
import assert from "node:assert/strict";
import { runSeed } from "../seed.ts";
import { long } from "../lab/scope.ts";
import { checkAdvice } from "./advice.ts";
import { habits } from "./habits.ts";
import { limits } from "./limits.ts";
import { adviceRanges } from "./ranges.ts";

for (const [service, own] of Object.entries(habits)) {
  for (const range of adviceRanges(own)) {
    Deno.test(`${service}: the advice leads past each refusal in ${range.name}`, () => {
      const sample = Math.ceil((range.sample ?? 1) / (long ? 20 : 1));
      const part = runSeed() % sample;
      const { cases, ends, wrong } = checkAdvice(range.cases(), sample, part, own);
      console.log(`part ${part + 1} of ${sample}, ${cases} situations: ${[...ends].join("; ")}`);
      assert.equal(wrong, undefined, wrong);
      assert.ok(cases > 40, `only ${cases} situations`);
    });
  }
}

Deno.test("the manual lists at most ten limits of the remedies, among them all that the check accepts", () => {
  const page = Deno.readTextFileSync(new URL("../../docs/refusals.md", import.meta.url));
  const section = page.split(/^#+ /m).find((text) => text.startsWith("Where no remedy helps")) ?? "";
  const listed = [...section.matchAll(/^\d+\. \*\*(.+?)\*\*/gm)].map(([, name = ""]) => name.toLowerCase());
  assert.ok(listed.length <= 10);
  assert.deepEqual(limits.filter(({ name }) => !listed.includes(name.toLowerCase())), []);
});
