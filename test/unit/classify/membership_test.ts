/** The order of additions, removals and replacements. */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import type { Input } from "../../../src/classify/input.ts";
import { cluster, input, type Over, target, unreachable } from "../core_samples.ts";
import { hosts, judge, over, text, three } from "./judge.ts";

const gone = over(["n3"], unreachable);
const four = "n1 n2 n3 n4";

Deno.test("a refused repair does not block the replacement of that member", () => {
  assert.equal(judge("n1 n2 n4", three, gone), "replace n3→n4 dead");
  assert.equal(judge(four, three, gone), "add n4");
});

Deno.test("a drift whose restart would cost the quorum does not hold back the replacement that would help", () => {
  const drift = { drift: () => ({ settings: { A: "b" } }), forbids: () => undefined };
  assert.equal(judge("n1 n2 n4", three, gone, { judge: drift }), "replace n3→n4 dead");
  assert.equal(judge(three, three, {}, { judge: drift }), "repairConfig n2", "the leader last");
});

Deno.test("an unhealthy member that leaves is replaced rather than repaired, unless it cannot be replaced", () => {
  const ill = over(["n3"], { process: "yes" });
  const of = (forbids: Input["judge"]["forbids"]): Input["judge"] => ({
    drift: (facts) => facts.node === "n3" ? { settings: { LIST: "new" }, shared: true } : { settings: {} },
    forbids,
  });
  const stop = { rule: "S6", evidence: "nobody can be spared", unblock: "wait" } as const;
  assert.equal(judge("n1 n2 n4", three, ill, { judge: of(() => undefined) }), "replace n3→n4 dead");
  assert.equal(
    judge("n1 n2 n4", three, ill, { judge: of((c) => c.case === "replace" ? stop : undefined) }),
    "repairConfig n3",
  );
});

Deno.test("a healthy member stays while the plugin refuses the node that is to join", () => {
  const refusing = (node: string, cause = "n1") => {
    const reason = { kind: "unsupported", what: "olderThanMembers", node } as const;
    const stop = { rule: "S22", evidence: "too old", unblock: "upgrade", reason } as const;
    const forbids: Input["judge"]["forbids"] = (change, { members }) =>
      change.case === "replace" && members.some((m) => m.node === cause) ? stop : undefined;
    return { judge: { drift: () => ({ settings: {} }), forbids } };
  };
  assert.equal(judge("n1 n2 n5", four, {}, refusing("n5")), "refused S22");
  assert.equal(judge("n1 n2 n5", four, gone, refusing("n5")), "refused S22");
  assert.equal(judge("n1 n2 n5", four, {}, refusing("n4")), "remove n4");
  assert.equal(judge("n1 n2 n5", four, {}, refusing("n5", "n4")), "remove n4", "this ends the objection");
});

Deno.test("a healthy member stays while the system disk of the new node is full", () => {
  assert.equal(judge("n1 n2 n5", four, { nodes: { n5: { noRoomIn: "/var/lib" } } }), "refused node");
});

Deno.test("S9: a run at its removal limit removes no further voter, but may remove a learner", () => {
  const done = { removals: { done: 1, votersAtStart: 3 } };
  assert.equal(judge("n1", three, {}, done), "refused S9 S9");
  const unstarted = { members: { n4: { role: "learner", name: "", health: "unhealthy" } } } as const;
  assert.equal(judge("n1 n2 n3", four, unstarted, done), "remove n4", "a learner has no vote");
});

Deno.test("S10: with moveAll, all members are replaced one by one", () => {
  const t = target("n4 n5 n6", hosts, { moveAll: true });
  assert.equal(text(classify(input(t, cluster(t, three)))), "replace n2→n4");
});

Deno.test("a dead member is removed without waiting for a successor that is unreachable or has a full system disk", () => {
  for (const n4 of [unreachable, { noRoomIn: "/var/lib" }]) {
    const seen = { ...gone, nodes: { ...gone.nodes, n4 } };
    assert.equal(judge("n1 n2 n4", three, seen), "remove n3");
    assert.equal(judge("n1 n2 n4 n5", three, seen), "replace n3→n5 dead");
  }
});

Deno.test("a healthy member stays while its successor is a learner that cannot finish its join", () => {
  const t = target("n1 n2 n4", hosts);
  const before = cluster(t, three);
  const n4 = { role: "learner", name: "", health: "unhealthy" } as const;
  const verdict = (fault = {}, other: Over = {}) => {
    const { members } = cluster(t, four, { members: { ...other.members, n4 } });
    const { nodes } = cluster(t, three, { nodes: { ...other.nodes, n4: fault } });
    return text(classify(input(t, { ...before, members, nodes })));
  };
  assert.equal(verdict(), "add n4");
  assert.equal(verdict(unreachable), "refused S4");
  assert.equal(verdict({ noRoomIn: "/var/lib" }), "refused node");
  assert.equal(verdict(unreachable, gone), "remove n3", "a dead member does not wait");
});

Deno.test("a healthy member stays while its successor is a voter that never started", () => {
  const n4 = { name: "", health: "unhealthy" } as const;
  assert.equal(judge("n1 n2 n4", four, { members: { n4 }, nodes: { n4: unreachable } }), "refused S4");
});
