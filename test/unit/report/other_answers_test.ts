import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assess.ts";
import type { NodeFacts } from "../../../src/model/node.ts";
import { firstScreen } from "../../../src/report/first_screen.ts";
import { ink } from "../../../src/report/lines.ts";
import { cluster, empty, input, sick, target, unreachable } from "../core_samples.ts";

function screenWith(facts: Partial<NodeFacts>): string {
  const three = target("n1 n2 n3");
  const seen = cluster(three, "n1 n2 n3", { nodes: { n3: facts }, members: { n3: sick } });
  return ink(
    firstScreen({ seen, assessment: assess(input(three, seen)) }, { args: ["-c", "site.yaml"] }),
    false,
  );
}

Deno.test("firstScreen() has the command for a disk that is gone for good", () => {
  const screen = screenWith({ ...empty, latch: "none", started: "none" });
  assert.match(screen, /^Next +Mount the right disk/m);
  assert.match(screen, /^Other +If the data is gone for good:\n +quorate rebuild kv n3 -c site.yaml$/m);
  assert.doesNotMatch(screen, /audit/);
});

Deno.test("firstScreen() says how to replace a dead host", () => {
  assert.match(screenWith(unreachable), /^Other +Put another node in the place of n3/m);
});
