/** Tests the next action for a member whose error names a limit. */
import assert from "node:assert/strict";
import { assess } from "../../../../src/classify/assessment/assess.ts";
import { reachedLimit } from "../../../../src/features/diagnosis/limits.ts";
import { startProblems } from "../../../../src/features/diagnosis/requirements/start_problems.ts";
import type { Observation } from "../../../../src/model/facts/observation.ts";
import { firstScreen } from "../../../../src/report/first_screen.ts";
import { ink } from "../../../../src/report/lines.ts";
import { cluster, clusterId, holds, input, latch, sick, target, unreachable } from "../../core_samples.ts";

const THREE = target("n1 n2 n3");
const ERROR = "java.lang.OutOfMemoryError: Java heap space";

function screenOf(seen: Observation): string {
  const errors = [{ writer: "member", kind: "fatal", text: ERROR, count: 1 }] as const;
  const obstacle = reachedLimit(errors) ?? assert.fail();
  const diagnoses = [{ node: "n3", findings: [], peers: [], gaps: [], errors, obstacle }];
  const assessment = assess(input(THREE, seen, { mayWait: false }), { unmet: startProblems(diagnoses) });
  return ink(firstScreen({ seen, assessment, diagnoses }), false);
}

const member = (memberId: string) => ({
  ...holds({ clusterId, memberId }),
  ...latch({ clusterId, memberId }),
});
const CONDITIONS = {
  "has exited": {
    process: "no",
    unit: {
      load: "loaded",
      active: "failed",
      enabled: "enabled",
      restarts: 0,
      result: "exit-code",
      mainPid: undefined,
    },
    lastError: ERROR,
    view: undefined,
  },
  "still runs": { process: "yes", view: undefined },
} as const;
const RAISE = /\nNext +On n3, raise the limit of Java heap .*"Raise a limit"/;

for (const [condition, facts] of Object.entries(CONDITIONS)) {
  Deno.test(`Next raises the limit of a member that ${condition}, while the others serve`, () => {
    const seen = cluster(THREE, "n1 n2 n3", { members: { n3: sick }, nodes: { n3: facts } });
    assert.match(screenOf(seen), RAISE);
  });

  Deno.test(`Next raises the limit of a member that ${condition}, if the quorum needs it`, () => {
    const nodes = {
      n1: { ...member("a1"), process: "yes" },
      n2: unreachable,
      n3: { ...member("a3"), ...facts },
    } as const;
    assert.match(screenOf(cluster(THREE, "", { nodes, state: "lost" })), RAISE);
  });
}

Deno.test("beside a second cluster, the limit is quoted, but the split decides the next action", () => {
  const split = {
    rule: "S3",
    evidence: "two clusters serve at once",
    unblock: "choose one",
    reason: { kind: "twoLeaders", nodes: ["n1", "n3"] },
  } as const;
  const seen = cluster(THREE, "n1 n2 n3", { members: { n3: sick } });
  const screen = screenOf({ ...seen, conflicts: [split] });
  assert.match(screen, /OutOfMemoryError[^]*\nNext +Choose one/);
});
