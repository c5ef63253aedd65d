/** Quorate takes over a slow start, so that the unit's timeout does not kill a member that loads its data. */
import assert from "node:assert/strict";
import type { Input } from "../../../src/classify/input.ts";
import type { UnitFacts } from "../../../src/model/facts/node.ts";
import { crashed, judge, over, three } from "./judge.ts";

const starting = (restarts: number, active: UnitFacts["active"] = "activating") =>
  over(["n2"], {
    process: "yes",
    unit: { load: "loaded", active, enabled: "enabled", restarts, result: "success", mainPid: 7 },
  });

Deno.test("Quorate takes over a slow start that it did not begin", () => {
  for (const restarts of [0, 1]) {
    assert.equal(judge(three, three, starting(restarts), { mayWait: true }), "wait S5", "a moment first");
    assert.equal(judge(three, three, starting(restarts)), "repairCrashed n2");
  }
  assert.equal(
    judge(three, three, starting(1, "active")),
    "refused S5",
    "it is up, and ill of something else",
  );
});

Deno.test("a stopped member is started before a slow start is taken over", () => {
  const { nodes = {}, members = {} } = starting(0);
  const ended = crashed("n3");
  const both = { nodes: { ...nodes, ...ended.nodes }, members: { ...members, ...ended.members } };
  assert.equal(judge("n1 n2 n3 n4 n5", "n1 n2 n3 n4 n5", both), "repairCrashed n3");
});

Deno.test("members that all start again and again are given more time, too", () => {
  const { nodes: { n2 } = {} } = starting(1);
  const all = (more: Partial<Input>) =>
    judge(three, three, { state: "lost", nodes: { n1: n2 ?? {}, n2: n2 ?? {}, n3: n2 ?? {} } }, more);
  assert.equal(all({ mayWait: true }), "wait S19");
  assert.equal(all({}), "restart n1,n2,n3");
});
