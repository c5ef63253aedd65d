import assert from "node:assert/strict";
import type { Way } from "../../../src/model/advice/way.ts";
import type { Problem } from "../../../src/model/problems/problem.ts";
import { sectionsOf } from "../../../src/report/first_screen.ts";
import { cluster, target } from "../core_samples.ts";

const wayOf = (text: string): Way => (
  {
    rung: "correct",
    isOwnAdvice: true,
    preconditions: [],
    remedies: [],
    loses: null,
    text,
    instruction: text,
  }
);

Deno.test("the screen of two clusters gives its decision once", () => {
  const labelsAfter = (first: Problem): readonly string[] =>
    sectionsOf({
      seen: cluster(target("n1 n2 n3"), "n1 n2 n3"),
      assessment: {
        availability: "serving",
        problems: [first, { evidence: "the lists differ" }],
        ways: [wayOf("decide which cluster stays"), wayOf("compare the lists")],
      },
    }).map(({ label }) => label);
  const reason = { kind: "twoClusters", clusters: ["a", "b"], nodes: ["n1", "n2"] } as const;
  assert.deepEqual(labelsAfter({ evidence: "two clusters serve", reason }), ["Problem", "Next"]);
  assert.deepEqual(labelsAfter({ evidence: "a disk is full" }), ["Problem", "Next", "Also"]);
});
