/** Found by `deno task crash`: a killed run had started a wiped server, and the next run ended before it had a start guard. */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import { cluster, input, place, target } from "../core_samples.ts";

const t = target("n1 n2 n3");
const verdictAt = (ageMs: number, mayWait: boolean): string => {
  const n2 = {
    data: { state: "empty", identity: "none", place },
    activity: { run: "1", workBytes: 0, ageMs },
  } as const;
  return classify({ ...input(t, cluster(t, "n1 n2 n3", { nodes: { n2 } })), mayWait }).kind;
};

Deno.test("a member that became healthy during the check is checked again", () => {
  assert.equal(verdictAt(1_000, true), "wait");
});

Deno.test("the wait for a member that has just started is bounded, and does not apply to an old process", () => {
  assert.equal(verdictAt(1_000, false), "steady");
  assert.equal(verdictAt(60_000, true), "steady");
});
