import assert from "node:assert/strict";
import { decide } from "../../../src/classify/decide.ts";
import { imagine } from "../../../src/classify/imagine.ts";
import { text } from "../classify/judge.ts";
import { cluster, input, target } from "../core_samples.ts";

Deno.test("no change is chosen from an observation that was not checked for a rollback, but a prediction may show it", () => {
  const grown = target("n1 n2 n3 n4", "n1 n2 n3 n4");
  const unchecked = input(grown, { ...cluster(grown, "n1 n2 n3"), unchecked: true });
  assert.equal(text(decide(unchecked).verdict), "refused S24");
  assert.equal(text(decide(imagine(unchecked)).verdict), "add n4");
});
