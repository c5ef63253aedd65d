/** When a task is due, and which rules hold for it. */
import assert from "node:assert/strict";
import { type Effect, type HostNode, node, nothing, pauses, run, sh, step, withTasks } from "../../../mod.ts";
import { etcd, etcdPlaybook } from "../../../plugins/etcd/mod.ts";
import { zookeeper, zookeeperPlaybook } from "../../../plugins/zookeeper/mod.ts";
import { classify } from "../../../src/classify/classify.ts";
import type { Input } from "../../../src/classify/input.ts";
import { afterTask } from "../../../src/classify/upkeep/tasks.ts";
import { sampleCluster } from "../../../src/plan/sample.ts";
import { forbidsChange } from "../../../src/rules/quorum/changes.ts";
import { forbidsEffect } from "../../../src/rules/steps/effects.ts";
import { recount } from "../../../src/playbook/projection.ts";
import { planCase } from "../../../src/authoring/testing/mod.ts";
import { input, target } from "../core_samples.ts";

const work = (
  host: HostNode,
  effect: Effect,
) => [step("work", run(sh`work`), { on: node(host), effect, idempotent: true })];
const DAY = 86_400_000;

function inputOf(effect: (node: HostNode) => Effect, members = "n1 n2 n3", down?: string): Input {
  const t = target(members, members);
  const all = sampleCluster(t, t.desired);
  const seen = recount({
    ...all,
    members: all.members.map((m) => m.node === down ? { ...m, health: "unhealthy" } : m),
    nodes: { ...all.nodes, ...(down && { [down]: { ...all.nodes[down]!, reached: false } }) },
  });
  const tasks: NonNullable<Input["tasks"]> = [{
    name: "chore",
    everyMs: DAY,
    due: () => "due",
    steps: (due) => work(due.node, effect(due.node)),
  }];
  return input(t, seen, { tasks, wallMs: 10 * DAY, token: "", removals: { done: 0, votersAtStart: 3 } });
}

/** Returns the nodes on which the task runs, and the classifier's input afterwards. */
function round(input: Input): [string[], Input] {
  const verdict = classify(input);
  if (verdict.kind !== "change" || verdict.change.case !== "task") return [[], input];
  const [rest, end] = round({ ...input, memory: afterTask(input.memory, verdict.change, input.wallMs) });
  return [[verdict.change.node.name, ...rest], end];
}
const rulesOf = (input: Input) => {
  const verdict = classify(input);
  return verdict.kind === "refused" ? verdict.refusals.map((r) => r.rule) : verdict.kind;
};

Deno.test("a task runs once on each member, the leader last, and again after its interval", () => {
  const [nodes, after] = round(inputOf(pauses));
  assert.deepEqual([nodes, rulesOf(after)], [["n2", "n3", "n1"], "steady"]);
  assert.deepEqual(round({ ...after, wallMs: 11 * DAY - 1 })[0], []);
  assert.deepEqual(round({ ...after, wallMs: 11 * DAY })[0], nodes);
});

Deno.test("beside a dead member only a task that disturbs nobody runs", () => {
  assert.deepEqual(round(inputOf(pauses, "n1 n2 n3 n4 n5", "n5"))[0], []);
  assert.deepEqual(round(inputOf(() => nothing, "n1 n2 n3", "n3"))[0], ["n2", "n1"]);
});

Deno.test("a task does not pause a member of two, nor run in a paused service", () => {
  assert.deepEqual(rulesOf(inputOf(pauses, "n1 n2")), ["S6"]);
  const i = inputOf(pauses);
  const policy = { ...i.target.policy, paused: true };
  assert.equal(rulesOf({ ...i, target: { ...i.target, policy } }), "steady");
});

Deno.test("the plugin's rules for restarts hold for a task that disturbs a member", () => {
  const i = inputOf(pauses);
  const stop = { rule: "S22", evidence: "it would not start again", unblock: "" } as const;
  const forbids = (change: { case: string }) => change.case === "repairConfig" ? stop : undefined;
  const judge = { ...i.judge, forbids };
  assert.deepEqual(rulesOf({ ...i, judge }), ["S22"]);
});

Deno.test("pauses and reboots count like restarts", () => {
  for (const does of ["pauses", "reboots"] as const) {
    assert.equal(forbidsEffect(inputOf(pauses).seen, { does, node: "n2" }), undefined);
    assert.equal(forbidsEffect(inputOf(pauses).seen, { does, node: "n1" })?.rule, "S11");
    assert.equal(forbidsEffect(inputOf(pauses, "n1 n2 n3", "n3").seen, { does, node: "n2" })?.rule, "S6");
  }
});

Deno.test("an unknown case or effect is refused", () => {
  const { seen } = inputOf(pauses);
  const evidence = forbidsEffect(seen, { does: "melts", node: "n1" } as never)?.evidence ?? "";
  assert.match(evidence, /no safety rule covers/);
  assert.match(forbidsChange(seen, { case: "melt" } as never)?.evidence ?? "", /no safety rule covers/);
});

Deno.test("etcd transfers leadership before a task, and ZooKeeper elects", () => {
  const task = {
    name: "chore",
    every: "1d",
    steps: (facts: { node: HostNode }) => work(facts.node, pauses(facts.node)),
  };
  const ids = (of: Parameters<typeof planCase>[0]) => planCase(of, "task", { form: "chore" }).ids;
  const etcdSteps = ids({ plugin: etcd, playbook: withTasks(etcdPlaybook, task) });
  assert.deepEqual(etcdSteps, ["can-return", "hand-over", "work", "wait-all"]);
  const zookeeperSteps = ids({ plugin: zookeeper, playbook: withTasks(zookeeperPlaybook, task) });
  assert.deepEqual(zookeeperSteps, ["can-return", "work", "wait-all"]);
  assert.throws(() => withTasks(etcdPlaybook, task, task), /same name/);
  assert.throws(() => withTasks(etcdPlaybook, { ...task, every: "1 week" }), /a duration such as/);
  assert.throws(() => withTasks(etcdPlaybook, { ...task, when: () => "" } as never), /unknown field when/);
});

Deno.test("a task waits while the data of a member that has just started is not seen", () => {
  const i = { ...inputOf(pauses), mayWait: true };
  const n3 = i.seen.nodes.n3!;
  const verdictWith = (data: typeof n3.data) => {
    const activity = { run: "1", workBytes: 0, ageMs: 1_000 };
    return rulesOf({ ...i, seen: { ...i.seen, nodes: { ...i.seen.nodes, n3: { ...n3, data, activity } } } });
  };
  assert.equal(verdictWith(n3.data), "change");
  assert.equal(verdictWith({ ...n3.data, state: "empty", identity: "none" }), "wait");
});
