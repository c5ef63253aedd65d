/** S18: when the snapshot of a change is postponed or reused. */
import assert from "node:assert/strict";
import type { Change } from "../../../src/model/runs/change.ts";
import { sh } from "../../../src/playbook/dsl/command.ts";
import { type Effect, nothing } from "../../../src/playbook/dsl/effect.ts";
import { fetch, run, type Step, step } from "../../../src/playbook/dsl/step.ts";
import { node } from "../../../src/playbook/dsl/where.ts";
import { inOrderAfterRecovery, inRunOrder, isReusable } from "../../../src/rules/data/s18_snapshot.ts";
import { cluster, host, idOf, target, unreachable } from "../core_samples.ts";

const t = target("n1 n2 n3", "n1 n2 n3 n4");
const three = cluster(t, "n1 n2 n3");
const n4 = host("n4");
const member = three.members.find((m) => m.node === "n3")!;
const on = { on: node(n4), idempotent: true } as const;
const doing = (id: string, effect: Effect = nothing): Step => step(id, run(sh`true`), { ...on, effect });
const snapshot = [
  doing("snapshot"),
  step("fetch-snapshot", fetch("/f", "snapshot"), { ...on, effect: nothing }),
];
const remove = (name: string) => doing("remove", { does: "removes", member: idOf(three, name) });
const join = doing("join", { does: "registersLearner", node: "n4" });
const wiped: Change = { case: "repairWiped", member, node: host("n3") };
const dead: Change = { case: "replace", member, node: n4, dead: true };
const add: Change = { case: "add", node: n4 };
const isPostponed = (steps: readonly Step[], change: Change, seen = three) =>
  inRunOrder(steps, change, seen).at(-1)?.id === "fetch-snapshot";

Deno.test("the repair of a wiped member comes before its snapshot", () => {
  const ids = inRunOrder([...snapshot, remove("n3"), join], wiped, three).map(({ id }) => id);
  assert.deepEqual(ids, ["remove", "join", "snapshot", "fetch-snapshot"]);
});

Deno.test("a join comes before its snapshot only if it restores redundancy", () => {
  const postponed = ["n1", "n1 n2", "n1 n2 n3"].map((names) =>
    isPostponed([...snapshot, join], add, cluster(t, names))
  );
  assert.deepEqual(postponed, [false, true, false]);
});

Deno.test("after a recovery only the last join takes a snapshot, at its end", () => {
  const ids = (members: string, joining: string, steps = [...snapshot, join], nodes = {}) =>
    inOrderAfterRecovery(
      steps,
      { case: "add", node: host(joining) },
      cluster(t, members, { nodes }),
      t.desired,
    )
      .map(({ id }) => id).join(" ");
  assert.equal(ids("n1", "n2"), "join");
  assert.equal(ids("n1 n2", "n3"), "join snapshot fetch-snapshot");
  assert.equal(ids("n1", "n2", undefined, { n3: unreachable }), "join snapshot fetch-snapshot");
  assert.equal(ids("n1", "n2", [...snapshot, remove("n3"), join]), "snapshot fetch-snapshot remove join");
  assert.equal(ids("n1", "n2", [...snapshot, { ...join, custom: true }]), "snapshot fetch-snapshot join");
});

Deno.test("a member that may have data is removed only after the snapshot", () => {
  assert.ok(!isPostponed([...snapshot, remove("n3"), join], dead));
  assert.ok(!isPostponed([...snapshot, remove("n2"), join], wiped));
});

Deno.test("the snapshot stays in place if a custom step may rely on it, or if it separates two lanes", () => {
  assert.ok(!isPostponed([...snapshot, { ...doing("copy"), custom: true }, join], wiped));
  assert.ok(!isPostponed([{ ...doing("a"), lane: "a" }, ...snapshot, { ...join, lane: "b" }], wiped));
});

Deno.test("a snapshot is reused only if it is recent and was taken while the member was down", () => {
  const memory = { attempts: {}, down: { n3: { forMs: 0, sinceMs: 1_000, seenMs: 1_000 } } };
  assert.deepEqual([999, 1_000, 5_000, 5_001].map((at) => isReusable(at, dead, memory, 5_000)), [
    false,
    true,
    true,
    false,
  ]);
  assert.ok(!isReusable(1_000, dead, memory, 3_602_000));
  assert.ok(!isReusable(2_000, { ...dead, dead: false }, memory, 5_000));
  assert.ok(!isReusable(2_000, dead, { attempts: {} }, 5_000));
});
