/** What the id of a plan covers, and what it permits. */
import assert from "node:assert/strict";
import { etcd } from "../../../plugins/etcd/mod.ts";
import { bound } from "../../../src/authoring/testing/subject.ts";
import { classify } from "../../../src/classify/classify.ts";
import type { Judge } from "../../../src/classify/input.ts";
import { approvalOf, matchedPlan } from "../../../src/engine/decision/plan_approval.ts";
import { approving } from "../../../src/model/policy/allowed_work.ts";
import type { ApprovedPlan } from "../../../src/model/policy/approval_record.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Policy, Target } from "../../../src/model/facts/observation.ts";
import { approvalLines, readApproval } from "../../../src/node/approval_mark.ts";
import type { Drift } from "../../../src/playbook/contract/capabilities/configuration.ts";
import type { ServiceTask } from "../../../src/playbook/dsl/task.ts";
import { crashed, hosts, over, text, three } from "../classify/judge.ts";
import { cluster, empty, host, input, type Over, target, unreachable } from "../core_samples.ts";

const five = "n1 n2 n3 n4 n5";
const { service: real, target: { nodes } } = bound({ plugin: etcd, spares: ["n4", "n5", "n6"] });
const service = { ...real, drift: () => ({ settings: {} }), forbids: () => undefined, tasks: [] };

function stateOf(desired: string, recorded: string, facts: Over = {}, policy: Partial<Policy> = {}) {
  const wanted: Target = {
    ...target(desired, hosts, policy),
    nodes,
    desired: nodes.filter(({ name }) => desired.includes(name)),
    configDigest: desired.replaceAll(" ", ""),
  };
  return input(wanted, cluster(wanted, recorded, facts));
}
const idOf = (...args: Parameters<typeof stateOf>): string =>
  approvalOf(service, stateOf(...args))?.id ?? assert.fail();
const recordOf = (desired: string, recorded: string): ApprovedPlan =>
  matchedPlan(service, stateOf(desired, recorded, {}, { planId: idOf(desired, recorded) })) ?? assert.fail();
const holding = (approvedPlan: ApprovedPlan, holders = five): Over => ({
  nodes: Object.fromEntries(holders.split(" ").map((node) => [node, { approvedPlan }])),
});
const next = (...args: Parameters<typeof stateOf>): string => text(classify(stateOf(...args)));

Deno.test("the id depends on the changes and the cluster, but not on the leader or on what holds them back", () => {
  const id = idOf("n3 n4 n5", three);
  assert.equal(idOf("n3 n4 n5", three, { members: { n1: { leader: false }, n2: { leader: true } } }), id);
  assert.equal(idOf("n3 n4 n5", three, {}, { allow: [], window: "02:00-03:00" }), id);
  assert.notEqual(idOf("n3 n4 n5", "n1 n3 n4"), id);
  const state = stateOf("n3 n4 n5", three);
  assert.notEqual(approvalOf(service, { ...state, seen: { ...state.seen, clusterId: "other" } })?.id, id);
  assert.notEqual(approvalOf(service, { ...state, target: { ...state.target, configDigest: "a" } })?.id, id);
});

Deno.test("a member that is stopped, unreachable, wiped or being repaired does not change the id", () => {
  const allow = ["restart", "rejoin"] as const;
  const { n1, n2, n3 } = stateOf(three, three).seen.nodes;
  const latchOf = (facts: NodeFacts | undefined) => ({ latch: facts?.latch ?? assert.fail() });
  const rejoining = { nodes: { n1: latchOf(n1), n2: { ...latchOf(n2), ...empty }, n3: latchOf(n3) } };
  for (const desired of [five, "n1 n2 n4"]) {
    const id = idOf(desired, three);
    for (const fault of [crashed("n2"), crashed("n3"), over(["n2"], unreachable), over(["n2"], empty)]) {
      assert.equal(idOf(desired, three, fault, { allow }), id);
    }
    assert.equal(idOf(desired, "n1 n3", rejoining, { allow }), id);
  }
});

Deno.test("the return of a former member is reviewed like any other join", () => {
  const [desired, recorded] = ["n1 n2 n3 n5 n6", "n1 n2 n3 n4"];
  assert.equal(idOf(desired, recorded, { nodes: { n5: { fenced: "yes" } } }), idOf(desired, recorded));
});

Deno.test("an id names the work that it approves without showing its changes", () => {
  const approval = approvalOf(service, stateOf(five, three, over(["n4"], unreachable)));
  assert.deepEqual(approval?.unplanned, ["join n4"]);
});

Deno.test("the upgrade of a joiner is approved with its join, and is no part of the id", () => {
  const upgrades: Judge["upgrades"] = (_version, { members }) =>
    members.filter(({ node, version }) => node === "n4" && version !== "3.5.33")
      .map((member) => ({ member, node: nodes[3] ?? assert.fail(), from: "3.5.30", to: "3.5.33" }));
  const planId = idOf("n1 n2 n4", three);
  const state = stateOf("n1 n2 n4", three, {}, { planId });
  const plan = matchedPlan({ ...service, upgrades }, {
    ...state,
    target: { ...state.target, version: "3.5.33" },
  });
  assert.deepEqual(plan?.work, ["join n4", "remove n3", "upgrade to 3.5.33"]);
});

Deno.test("a repair that needs an approval is a part of the id, also with --allow all", () => {
  const wiped = over(["n2"], empty);
  const id = idOf(five, three, wiped, { allow: ["restart"] });
  assert.notEqual(id, idOf(five, three));
  assert.equal(idOf(five, three, wiped, approving({ allow: ["restart"] })), id);
});

Deno.test("a service that is in sync or paused has no id", () => {
  assert.equal(approvalOf(service, stateOf(three, three)), undefined);
  assert.equal(approvalOf(service, stateOf(five, three, {}, { paused: true })), undefined);
});

Deno.test("a plan is recorded before its first change, and then passes policy.allow and the window", () => {
  const plan = recordOf(five, three);
  const policy = { planId: plan.id, allow: [], window: "02:00-03:00" };
  const state = stateOf(five, three, {}, policy);
  assert.equal(
    text(classify({ ...state, seen: { ...state.seen, matchedPlan: plan } })),
    "task record-approval on n1",
  );
  assert.equal(next(five, three, holding(plan), policy), "add n4");
  assert.equal(next(five, "n1 n2 n3 n4", holding(plan), policy), "add n5");
  assert.equal(idOf(five, "n1 n2 n3 n4", holding(plan)), plan.id);
  assert.equal(next(five, five, holding(plan), policy), "task finish-approval on n1");
});

Deno.test("an id overrides neither a pause nor a safety rule", () => {
  const plan = recordOf("n1 n2", three);
  assert.equal(next("n1 n2", three, holding(plan), { planId: plan.id }), "remove n3");
  assert.equal(next("n1 n2", three, holding(plan), { planId: plan.id, paused: true }), "refused S23");
  const oneDown = {
    members: { n2: { health: "unhealthy" } },
    nodes: { ...holding(plan).nodes, n2: unreachable },
  } as const;
  assert.match(next("n1 n2", three, oneDown, { planId: plan.id }), /^refused .*S[67]/);
});

Deno.test("one id confirms all removals of a shrink to one member", () => {
  assert.deepEqual(recordOf("n1", three).work, ["remove n2", "remove n3"]);
});

Deno.test("an id that does not match makes no planned change, says so, and holds back no repair", () => {
  const policy = { planId: idOf(five, three) };
  assert.equal(next("n1 n2 n4", three, {}, policy), "refused S23");
  assert.equal(next("n1 n2 n4", three, holding(recordOf(five, three)), policy), "refused S23");
  assert.equal(next(three, three, {}, policy), "refused S23");
  assert.equal(next("n1 n2 n4", three, crashed("n2"), policy), "repairCrashed n2");
});

Deno.test("a finished id does not approve the same edit again, and that edit gets a new id", () => {
  const plan = { ...recordOf(five, three), isFinished: true };
  assert.equal(next(five, five, holding(plan), { planId: plan.id }), "steady");
  assert.equal(next(five, three, holding(plan), { planId: plan.id }), "refused S23");
  assert.notEqual(idOf(five, three, holding(plan)), plan.id);
});

Deno.test("any run copies the record to a new voter, and a record of another cluster or a former member does not count", () => {
  const plan = recordOf(five, three);
  assert.equal(
    next(three, three, holding({ ...plan, isFinished: true }, "n1 n2")),
    "task copy-approval on n3",
  );
  assert.equal(
    next(five, three, holding({ ...plan, clusterId: "other" }), { planId: plan.id }),
    "refused S23",
  );
  assert.equal(next(five, three, holding(plan, "n6"), { planId: plan.id }), "refused S23");
});

Deno.test("an id matches although only the planner has found a task due", () => {
  const task: ServiceTask = { name: "rotate", everyMs: 1e9, due: () => "it is due", steps: () => [] };
  const withTask = { ...service, tasks: [task] };
  const planId = approvalOf(withTask, stateOf(five, three))?.id ?? assert.fail();
  const done = Object.fromEntries(five.split(" ").map((node) => [`task:rotate on ${node}`, 1_000_000]));
  const state = { ...stateOf(five, three, {}, { planId }), memory: { attempts: {}, done } };
  assert.notEqual(approvalOf(withTask, state)?.id, planId);
  assert.deepEqual(matchedPlan(withTask, state)?.work, ["join n4", "join n5", "task rotate"]);
});

Deno.test("the mark keeps a plan, and a damaged mark counts as missing", () => {
  const plan = {
    ...recordOf(five, three),
    clusterId: "adopted 3",
    work: ["remove a,b (100%)", "join n4"],
    isScheduled: true,
    approvedBy: "a b@ci",
    withdrawnBy: "ops@mgmt",
  } as const;
  const mark = `quorate=1\n${approvalLines(plan).join("\n")}\n`;
  assert.deepEqual(readApproval(mark), { approvedPlan: plan });
  for (const damaged of ["", mark.slice(0, -3), mark.replace("%20", "%zz")]) {
    assert.deepEqual(readApproval(damaged), {});
  }
});

Deno.test("a mark of release 0.9.0 opens, permits its work, and gets a time", () => {
  const { clusterId, configDigest } = recordOf(five, three);
  const { approvedPlan = assert.fail() } = readApproval(
    `quorate=1\nid=3f9a1c07b2e4\nserial=2\ncluster=${clusterId}\nconfig=${configDigest}\n` +
      "work=join%20n4,join%20n5\nstate=open\n",
  );
  const work = ["join n4", "join n5"];
  assert.deepEqual(approvedPlan, {
    id: "3f9a1c07b2e4",
    serial: 2,
    clusterId,
    configDigest,
    work,
    isFinished: false,
  });
  assert.equal(idOf(five, three, holding(approvedPlan)), approvedPlan.id);
  const policy = { planId: approvedPlan.id, allow: [] };
  assert.equal(next(five, three, holding(approvedPlan), policy), "task copy-approval on n1");
  assert.equal(next(five, three, holding({ ...approvedPlan, sinceMs: 1 }), policy), "add n4");
});

const withOpenPlan = (work: readonly string[], policy: Partial<Policy> = {}) =>
  stateOf(three, three, holding({ ...recordOf(five, three), configDigest: "n1n2n3", work }), policy);

Deno.test("a plan is finished when its canary is upgraded", () => {
  const state = withOpenPlan(["upgrade to 2"], { upgrade: { pause: "after-first" } });
  const pending = state.seen.members.slice(1)
    .map((member) => ({ member, node: host(member.node ?? ""), from: "1", to: "2" }));
  const judge = { ...state.judge, upgrades: () => pending };
  const verdict = classify({ ...state, judge, target: { ...state.target, version: "2" } });
  assert.equal(text(verdict), "task finish-approval on n1");
});

Deno.test("a refused task keeps a plan open only if the plan lists a task", () => {
  const refusal = {
    rule: "playbook",
    evidence: "full",
    unblock: "wait",
    reason: { kind: "paused" },
  } as const;
  const tasks = [{ name: "rotate", everyMs: 1, due: () => refusal, steps: () => [] }];
  assert.equal(text(classify({ ...withOpenPlan(["remove n4"]), tasks })), "task finish-approval on n1");
  assert.equal(text(classify({ ...withOpenPlan(["task rotate"]), tasks })), "refused playbook");
});

Deno.test("a run without the id does not finish a plan whose settings only the id orders", () => {
  const state = withOpenPlan(["configure n2"]);
  const seen = { ...state.seen, configured: { n2: { quota: { value: "3", state: "found" } } } } as const;
  const judge: Judge = {
    ...state.judge,
    drift: (_facts, { name }, _member, { configured }): Drift =>
      configured?.[name]?.quota?.state === "ordered" ? { settings: { quota: "3" } } : { settings: {} },
  };
  assert.equal(text(classify({ ...state, seen, judge })), "steady");
  assert.equal(text(classify({ ...state, seen })), "task finish-approval on n1");
});
