/** The assessment: the first problem, the next action, and what is promised about the future. */
import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assessment/assess.ts";
import type { Input } from "../../../src/classify/input.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Policy } from "../../../src/model/facts/observation.ts";
import { nodesOf } from "../../../src/model/problems/problem.ts";
import type { Objection } from "../../../src/model/problems/refusal.ts";
import {
  cluster,
  clusterId,
  down,
  empty,
  holds,
  input,
  latch,
  type Over,
  place,
  sick,
  target,
  unreachable,
  view,
} from "../core_samples.ts";
import { over, three } from "./judge.ts";

const five = `${three} n4 n5`;
const identity = (node: string) => ({ clusterId, memberId: `a${node.slice(1)}` });
const stopped = (node: string): Partial<NodeFacts> => ({
  process: "no",
  fenced: "yes",
  ...holds(identity(node)),
  ...latch(identity(node), three),
  view: undefined,
});
const wiped = (node: string): Partial<NodeFacts> => ({
  ...empty,
  ...latch(identity(node), three),
  view: undefined,
});

function held(members: string, faults: Over, policy: Partial<Policy> = {}): Input {
  const wanted = target(members, five, policy);
  return input(wanted, cluster(wanted, members, faults));
}

function lost(nodes: NonNullable<Over["nodes"]>, policy: Partial<Policy> = {}): Input {
  const wanted = target(three, three, policy);
  return input(wanted, cluster(wanted, "", { nodes, state: "lost" }));
}

Deno.test("a healthy cluster has no problem and no next action", () => {
  const { availability, problems, ways } = assess(held(three, {}));
  assert.deepEqual([availability, problems, ways], ["serving", [], []]);
});

Deno.test("a pending repair is the first problem, and does not hide a host that is down", () => {
  const { problems, ways: [next] } = assess(
    held(five, { members: { n2: sick, n3: sick }, nodes: { n2: unreachable, n3: down } }),
  );
  assert.deepEqual(problems.map(nodesOf), [["n3"], ["n2"]]);
  assert.deepEqual([next?.instruction, next?.command], [undefined, ["apply", "kv"]]);
});

Deno.test("before adoption, the next action is the one that follows the first latches", () => {
  const nodes = { n1: { latch: "none" }, n2: { latch: "none" }, n3: unreachable } as const;
  const { verdict, ways: [next] } = assess(held(three, { members: { n3: sick }, nodes }));
  assert.equal(verdict.kind, "change");
  assert.deepEqual([next?.instruction, next?.command], ["bring n3 back", undefined]);
});

Deno.test("hosts with the same fault share one action, and one warning", () => {
  assert.equal(assess(held(five, over(["n4", "n5"], unreachable))).ways[0]?.instruction, "bring n4, n5 back");
  const noisy = { notices: [{ code: "disk", text: "old logs are never purged" }] } as const;
  assert.deepEqual(assess(held(three, { nodes: { n1: noisy, n2: noisy } })).warnings.map(nodesOf), [[
    "n1",
    "n2",
  ]]);
});

Deno.test("a spare is promised only if the rules will permit the replacement", () => {
  const problemWith = (paused: boolean) => {
    const state = held(three, over(["n3"], unreachable), { paused, replaceAfterMs: 600_000 });
    return assess({ ...state, target: { ...state.target, spares: state.target.nodes.slice(3) } }).problems[0];
  };
  assert.equal(problemWith(false)?.actionable, false);
  assert.equal(problemWith(true)?.actionable, undefined);
  assert.match(problemWith(true)?.evidence ?? "", /n4 cannot replace it.*paused/);
});

Deno.test("the restart of a frozen member is promised only if the rules will permit it", () => {
  const frozen = over(["n3"], { activity: { run: "1", workBytes: 0, stopped: true } });
  const nextWith = (paused: boolean) =>
    assess(held(three, frozen, { paused, restartAfterMs: 60_000 })).ways[0];
  assert.deepEqual(nextWith(false)?.command, ["apply", "kv"]);
  assert.equal(nextWith(true)?.command, undefined);
  assert.match(nextWith(true)?.text ?? "", /will not restart/);
});

Deno.test("apply is not offered for returning hosts if the policy would refuse their start", () => {
  const nodes = { n1: stopped("n1"), n2: unreachable, n3: unreachable };
  const commands = [{}, { paused: true }, { readOnly: "no unit" }].map((policy) =>
    assess(lost(nodes, policy)).ways[0]?.command
  );
  assert.deepEqual(commands, [["apply", "kv"], undefined, undefined]);
});

Deno.test("a recovery names its wait, and what the plugin revokes", () => {
  const state = lost({ n1: stopped("n1"), n2: wiped("n2"), n3: wiped("n3") }, { deadAfterMs: 45_000 });
  const [next] =
    assess({ ...state, judge: { ...state.judge, consequences: () => ({ revokes: ["leases"] }) } }).ways;
  assert.deepEqual(next?.command, ["recover", "kv"]);
  assert.match(next?.effect ?? "", /45s \(policy\.deadAfter\)/);
  assert.match(next?.loses ?? "", /leases$/);
});

Deno.test("damaged data is surveyed before a restore is advised", () => {
  const n1 = { ...stopped("n1"), data: { state: "damaged", identity: identity("n1"), place } } as const;
  const state = lost({ n1, n2: wiped("n2"), n3: wiped("n3") });
  assert.deepEqual(assess(state).ways[0]?.command, ["recover", "kv", "--dry-run"]);
  const none = { log: "none", answering: [] } as const;
  const surveyed = {
    n1: { log: { term: 2n, index: 9n }, answering: [], replayable: true },
    n2: none,
    n3: none,
  } as const;
  assert.deepEqual(assess(state, { surveyed }).ways[0]?.command, ["recover", "kv"]);
});

// https://github.com/etcd-io/etcd/issues/10897
Deno.test("no command is offered while the nodes hold two clusters", () => {
  const state = lost({ n1: stopped("n1"), n2: holds({ clusterId: "0ther", memberId: "b2" }) });
  const reason = { kind: "twoClusters", clusters: [clusterId, "0ther"], nodes: ["n1", "n2"] } as const;
  const conflicts = [{ rule: "S3", evidence: "two clusters", unblock: "choose one", reason }] as const;
  const { ways } = assess({ ...state, seen: { ...state.seen, conflicts } });
  assert.deepEqual([...new Set(ways.map(({ command }) => command))], [undefined]);
});

// https://github.com/evertrue/zookeeper-cookbook/issues/171
Deno.test("members that fail before they have any data get an answer for a new cluster, and for lost data", () => {
  const failed = {
    unit: { ...cluster(target(three), three).nodes.n1?.unit ?? assert.fail(), active: "failed" },
    lastError: "initLimit is not set",
  } as const;
  const wanted = target(three, three, { existing: true });
  const [next] =
    assess(input(wanted, cluster(wanted, "", { nodes: { n1: failed, n2: failed, n3: failed } }))).ways;
  assert.match(
    next?.instruction ?? "",
    /If the cluster has never had data.*`existing: true`.*If it has had data/,
  );
  assert.equal(next?.command, undefined);
});

// https://github.com/strimzi/strimzi-kafka-operator/issues/12760
Deno.test("running members without a quorum are described as such, and a refused recovery is not offered", () => {
  const running = (node: string): Partial<NodeFacts> => ({
    ...stopped(node),
    process: "yes",
    view: view(identity(node).memberId, { linearizable: "no", local: "no" }),
  });
  const limit: Objection = {
    rule: "S22",
    evidence: "the voters are static",
    unblock: "format them by hand",
    preconditions: [{ kind: "changedByHand", what: "recover" }],
  };
  const state = lost({ n1: running("n1"), n2: running("n2"), n3: running("n3") });
  const { problems, ways } = assess({ ...state, judge: { ...state.judge, forbids: () => limit } });
  assert.match(problems[0]?.evidence ?? "", /no quorum, although 3 of 3/);
  assert.equal(ways[0]?.rung, "start");
  assert.ok(ways.every(({ command, text }) => command === undefined && !text.includes("quorate recover")));
});

Deno.test("a start that has just failed is reported as such, unless the member is merely stopped by now", () => {
  const reasonWith = (active: "failed" | "inactive") => {
    const state = lost({ n1: stopped("n1"), n2: stopped("n2"), n3: unreachable });
    const facts = state.seen.nodes.n2 ?? assert.fail();
    const nodes = { ...state.seen.nodes, n2: { ...facts, unit: { ...facts.unit, active } } };
    const memory = { attempts: { "restart:n1,n2": { count: 1, lastMs: state.wallMs } } };
    return assess({ ...state, memory, seen: { ...state.seen, nodes } }).problems[0]?.reason?.kind;
  };
  assert.deepEqual([reasonWith("failed"), reasonWith("inactive")], ["quorumLost", undefined]);
});

Deno.test("a pending repair does not hide the fix of an alarm", () => {
  const n1 = {
    notices: [{ code: "alarm", text: "no space", alarm: { name: "NOSPACE", unblock: "compact" } }],
  } as const;
  const { problems, ways } = assess(held(three, { members: { n3: sick }, nodes: { n1, n3: down } }));
  assert.deepEqual(problems.map(({ reason }) => reason?.kind), [undefined, "refusesWrites"]);
  assert.deepEqual(ways.map(({ command, instruction }) => command?.[0] ?? instruction), ["apply", "compact"]);
});

Deno.test("after a recovery, the advice for a missing host is to keep it off", () => {
  const wanted = target(three);
  const n1 = { latch: { ...identity("n1"), ...place, voters: ["n1"], former: ["01d"] } };
  const { ways } = assess(
    input(wanted, cluster(wanted, "n1", { nodes: { n1, n2: unreachable, n3: unreachable } })),
  );
  assert.match(ways[0]?.instruction ?? "", /^if n2 is gone for good.* keep it powered off/);
});

Deno.test("a member that keeps logging an error is to be fixed, not waited for", () => {
  const cutOff = over(["n3"], { activity: { run: "1", workBytes: 0, error: "i/o timeout" } });
  const [next] = assess({ ...held(three, cutOff, { restartAfterMs: 60_000 }), mayWait: false }).ways;
  assert.match(next?.instruction ?? "", /^read the rest of the log .* fix the error on n3/);
});
