/** The planner check with a blinded observer. The default run checks the part of each range that the seed selects. */
import assert from "node:assert/strict";
import { runSeed } from "../seed.ts";
import { long } from "../lab/scope.ts";
import { blindRanges, checkBlinded } from "./blind.ts";
import { habits } from "./habits.ts";

for (const [service, own] of Object.entries(habits)) {
  for (const { name, cases, sample = 1 } of blindRanges) {
    Deno.test(`${service}: every statement is true for ${name}`, () => {
      const every = long ? 5 : sample;
      const part = runSeed() % every;
      const { ends, wrong } = checkBlinded(cases(), every, part, own);
      assert.equal(wrong, undefined, `part ${part + 1} of ${every}\n${wrong}`);
      assert.ok(ends.has("held") && ends.has("unknown"), `part ${part + 1} has only ${[...ends.keys()]}`);
    });
  }
}
