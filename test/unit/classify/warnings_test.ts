/** Which exits of a member are worth a warning. */
import assert from "node:assert/strict";
import { warningsOf } from "../../../src/classify/assessment/warnings.ts";
import { cluster, policy, sick, target } from "../core_samples.ts";

const hold = { token: "t", by: "alice", why: "", cluster: "c", untilMs: 2_000_000 };

const exits = [
  { situation: "the stop for a maintenance", n3: { lastError: "exit code 143", hold }, isReported: false },
  { situation: "an error during a maintenance", n3: { lastError: "exit code 1", hold }, isReported: true },
  { situation: "a signal outside a maintenance", n3: { lastError: "exit code 143" }, isReported: true },
];

for (const { situation, n3, isReported } of exits) {
  Deno.test(`warningsOf() ${isReported ? "reports" : "does not report"} ${situation} as a failure`, () => {
    const seen = cluster(target("n1 n2 n3"), "n1 n2 n3", {
      members: { n3: sick },
      nodes: { n3: { process: "no", ...n3 } },
    });
    const failures = warningsOf(seen, policy).filter(({ evidence }) => evidence.includes("has failed"));
    assert.equal(failures.length, isReported ? 1 : 0);
  });
}
