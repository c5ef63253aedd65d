/** Each row of the table of facts that must agree. A failed row is the problem, and nothing is derived from it. */
import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assessment/assess.ts";
import { assessUnmanaged } from "../../../src/classify/assessment/before_adoption.ts";
import { decide } from "../../../src/classify/decide.ts";
import type { Input } from "../../../src/classify/input.ts";
import { contradictionsIn } from "../../../src/classify/picture/contradictions.ts";
import type { NodeFacts, StatedId } from "../../../src/model/facts/node.ts";
import { isContradiction, spoilsConfig } from "../../../src/model/problems/contradiction.ts";
import { nodesOf } from "../../../src/model/problems/problem.ts";
import { urgencyOf } from "../../../src/model/problems/urgency.ts";
import { oldestPeer as oldestCephPeer } from "../../../plugins/ceph-mon/upgrade/path.ts";
import { oldestPeer } from "../../../plugins/etcd/versions/minors.ts";
import {
  cluster,
  clusterId,
  down,
  empty,
  holds,
  idOf,
  input,
  latch,
  type Over,
  place,
  sick,
  target,
  unreachable,
  view,
} from "../core_samples.ts";

const THREE = "n1 n2 n3";
const three = target(THREE);
const healthy = cluster(three, THREE);
const unit = (active: "active" | "inactive" | "failed"): NodeFacts["unit"] => ({
  name: "kv.service",
  load: "loaded",
  active,
  enabled: "enabled",
  restarts: 0,
  result: active === "failed" ? "exit-code" : "success",
  mainPid: active === "active" ? 7 : undefined,
});
const failed = { ...down, unit: unit("failed"), lastError: "it cannot start" };

/** A state in which the nodes with these facts are unhealthy. */
function stateWith(nodes: NonNullable<Over["nodes"]>, over: Over = {}): Input {
  const members = { ...Object.fromEntries(Object.keys(nodes).map((node) => [node, sick])), ...over.members };
  const state = input(three, cluster(three, THREE, { ...over, members, nodes: { ...nodes, ...over.nodes } }));
  return { ...state, judge: { ...state.judge, oldestPeer } };
}

/** The first problem, which must be a contradiction whose decision is the only advice. */
function contradictionOf(state: Input) {
  const assessment = assess(state);
  const [problem] = assessment.problems;
  assert.ok(problem !== undefined && isContradiction(problem), problem?.evidence);
  assert.deepEqual(assessment.ways.map(({ text, command }) => [text, command]), [[
    problem.unblock,
    undefined,
  ]]);
  assert.deepEqual(assessment.causes, []);
  assert.deepEqual(assessment.verdict, decide(state).verdict);
  assert.ok(["needsOperator", "clientsAffected"].includes(urgencyOf({ assessment })));
  return problem;
}

// ---- the process ----

const strayIds = { clusterId: "cdf8", memberId: "8e9e" };
const stray = {
  process: "yes",
  unit: unit("inactive"),
  latch: "none",
  data: { state: "pristine", identity: strayIds, place },
  view: view("8e9e", { identity: strayIds, pristine: "yes" }),
} as const;
const readOnly = (state: Input): Input => ({
  ...state,
  target: target(THREE, THREE, { readOnly: "no unit" }),
});

// https://github.com/etcd-io/etcd/issues/4789
Deno.test("a process with other ids than the member's is not taken for the member", () => {
  const state = readOnly(stateWith({ n3: stray }, { members: { n3: { ...sick, name: "" } } }));
  const problem = contradictionOf(state);
  assert.match(
    problem.evidence,
    new RegExp(`${idOf(healthy, "n3")} on n3, which has never started.*8e9e of cluster cdf8`),
  );
  assert.match(problem.unblock, /whether any client needs the process on n3/);
  assert.ok(spoilsConfig(state.seen, problem));
});

Deno.test("without a member list, a lone process is compared with the data of the other nodes", () => {
  const ofCluster = (memberId: string) => ({ ...holds({ clusterId, memberId }), latch: "none" }) as const;
  const state = stateWith({ n1: ofCluster("1"), n2: ofCluster("2"), n3: stray }, { state: "lost" });
  const { evidence } = contradictionOf(readOnly({ ...state, seen: { ...state.seen, members: [] } }));
  assert.match(evidence, /^the data on n1, n2 belongs to cluster c1a5.* on n3, .* is a cluster of its own/);
});

Deno.test("a member that was started by hand, and a package's default in the unit, are no contradiction", () => {
  const own = { process: "yes", unit: unit("inactive"), view: view(idOf(healthy, "n3")) } as const;
  assert.deepEqual(contradictionsIn(stateWith({ n3: own })), []);
  assert.deepEqual(contradictionsIn(stateWith({ n3: { ...stray, unit: unit("active") } })), []);
});

Deno.test("a node that the pending change sets up again has no contradiction", () => {
  const state = stateWith({ n3: stray });
  const [node = assert.fail()] = three.nodes.slice(2);
  assert.equal(contradictionsIn(state).length, 1);
  assert.deepEqual(contradictionsIn(state, { kind: "change", change: { case: "add", node } }), []);
});

Deno.test("advice about another node stays beside a contradiction", () => {
  const five = target("n1 n2 n3 n4 n5", undefined, { readOnly: "no unit" });
  const over = { members: { n4: sick, n5: sick }, nodes: { n4: unreachable, n5: stray } };
  const { problems, ways } = assess(input(five, cluster(five, "n1 n2 n3 n4 n5", over)));
  assert.deepEqual(problems.map(nodesOf).filter((nodes) => nodes.length > 0), [["n5"], ["n4"]]);
  assert.deepEqual(ways.map(({ text }) => /\bn[45]\b/.exec(text)?.[0]), ["n5", "n4"]);
});

// ---- the ports ----

const heldAt = (address: string): Partial<NodeFacts> => ({
  ...down,
  unit: unit("inactive"),
  connections: {
    own: [],
    incoming: [],
    logins: [],
    outgoing: [],
    isTruncated: false,
    listeners: [{ address, port: 2380, program: "other.service", pid: 77 }],
  },
});

Deno.test("an idle unit is not trusted over an occupied port", () => {
  const problem = contradictionOf(stateWith({ n3: heldAt("0.0.0.0") }));
  assert.equal(
    problem.evidence,
    "on n3, kv.service runs no member, but other.service (process 77) listens on the member's port 2380",
  );
});

Deno.test("a pending join does not hide the program that has its port", () => {
  const [node = assert.fail()] = three.nodes.slice(2);
  const state = stateWith({ n3: { ...heldAt("0.0.0.0"), ...empty } });
  assert.equal(contradictionsIn(state, { kind: "change", change: { case: "add", node } }).length, 1);
});

Deno.test("a proxy at another address is no contradiction, even beside a wiped member", () => {
  const found = (facts: Partial<NodeFacts>): number => contradictionsIn(stateWith({ n3: facts })).length;
  assert.deepEqual(["10.0.0.3", "10.0.0.99", "127.0.0.1"].map(heldAt).map(found), [1, 0, 0]);
  assert.equal(found({ ...heldAt("127.0.0.1"), ...empty }), 0);
});

// ---- the ids ----

const stated = (kind: StatedId["kind"], place: string, id: string): StatedId => ({
  of: "member",
  id,
  place,
  kind,
});
const withIds = (...statedIds: readonly StatedId[]): Partial<NodeFacts> => ({
  ...failed,
  latch: "none",
  statedIds,
});

// https://blog.samolab.com/blog/zookeeper-kraft
Deno.test("no id is advised for the directories of two nodes", () => {
  const n3 = withIds(
    stated("data", "/topics", "1"),
    stated("data", "/meta", "100"),
    stated("setting", "node.id", "1"),
  );
  const { evidence, unblock } = contradictionOf(stateWith({ n3 }));
  assert.equal(evidence, "on n3, /topics and node.id have the member id 1, but /meta has the member id 100");
  assert.match(unblock, /no id fits them all/);
  assert.doesNotMatch(unblock, /node\.id/);
});

Deno.test("directories of two clusters are a contradiction", () => {
  const ofCluster = (place: string, id: string): StatedId => ({
    ...stated("data", place, id),
    of: "cluster",
  });
  const n3 = withIds(
    stated("data", "/a", "1"),
    ofCluster("/a", "A"),
    stated("data", "/b", "1"),
    ofCluster("/b", "B"),
  );
  assert.match(contradictionOf(stateWith({ n3 })).evidence, /cluster id A, but \/b has the cluster id B/);
});

// https://github.com/deric/puppet-zookeeper/issues/27
Deno.test("a renumbered list is not taken for lost addresses, and spoils a config without a quorum", () => {
  const renumbered = (own: string, listed: string) => ({
    ...withIds(stated("setting", "myid", own), stated("list", "the list", listed)),
    staleAddress: `10.0.0.${listed}`,
  });
  const state = stateWith({ n2: renumbered("2", "3"), n3: renumbered("3", "2") }, { state: "lost" });
  const problem = contradictionOf(state);
  assert.match(problem.evidence, /in myid and the list differ: 2 and 3 on n2; 3 and 2 on n3$/);
  assert.match(problem.unblock, /^on n2, n3, decide which id is right/);
  assert.ok(spoilsConfig(state.seen, problem));
  assert.ok(!spoilsConfig(healthy, problem));

  const obstacle = {
    kind: "stop",
    evidence: "its own line is odd",
    unblock: "edit it",
  } as const;
  const { problems, causes, next, later } = assessUnmanaged([obstacle], state);
  assert.deepEqual([problems[0], next?.unblock, causes, later], [problem, problem.unblock, undefined, []]);
});

Deno.test("the data or the identity record says which place has the wrong id", () => {
  const ofData = withIds(stated("data", "/meta", "1"), stated("setting", "node.id", "2"));
  assert.match(
    contradictionOf(stateWith({ n3: ofData })).unblock,
    /copy .* set node\.id to the id of the data/,
  );
  const memberId = idOf(healthy, "n3");
  const n3 = {
    ...withIds(stated("setting", "myid", memberId), stated("list", "the list", "9")),
    ...latch({ clusterId, memberId }),
  };
  assert.match(contradictionOf(stateWith({ n3 })).unblock, new RegExp(`set the list to ${memberId}`));
});

// ---- the versions ----

const runs = (node: string, version: string): Partial<NodeFacts> => ({
  view: view(idOf(healthy, node), { version, local: "no", linearizable: "no" }),
});

// https://github.com/kubernetes-sigs/kubespray/issues/424
Deno.test("versions that cannot work together are both named", () => {
  const old = { ...failed, installed: "3.4.23" };
  const state = stateWith({ n1: runs("n1", "3.6.17"), n2: old, n3: old }, { state: "lost" });
  const problem = contradictionOf(state);
  assert.match(
    problem.evidence,
    /3\.6\.17 on n1 works only with members of 3\.5 or later, .* 3\.4\.23 on n2, n3$/,
  );
  assert.ok(!spoilsConfig(state.seen, problem));
});

Deno.test("adjacent versions, unknown versions and a host without data are no contradiction", () => {
  for (
    const n2 of [{ ...failed, installed: "3.5.0" }, { ...failed, installed: undefined }, {
      ...empty,
      installed: "3.4.23",
    }]
  ) {
    const nodes = { n1: runs("n1", "3.6.17"), n2, n3: runs("n3", "3.6.17") };
    assert.deepEqual(contradictionsIn(stateWith(nodes, { state: "lost" })), []);
  }
  assert.deepEqual([oldestCephPeer("20.2.4"), oldestCephPeer("unknown")], ["18.0", undefined]);
});

// ---- the majority ----

const serving = (durable: "yes" | "unknown"): Over => ({
  nodes: { n1: { view: view(idOf(healthy, "n1"), { durable }) } },
});

Deno.test("a cluster that commits without a majority of its listed voters gets no repair", () => {
  const { evidence, reason } = contradictionOf(stateWith({ n2: down, n3: unreachable }, serving("yes")));
  assert.match(
    evidence,
    /takes 2 of its 3 listed voters\. But Quorate finds only n1 running, and not n2, n3$/,
  );
  assert.deepEqual(reason.nodes, ["n2", "n3"]);
});

Deno.test("a mere read, or a voter whose state is unknown, does not contradict the member list", () => {
  assert.deepEqual(contradictionsIn(stateWith({ n2: down, n3: down }, serving("unknown"))), []);
  const unknown = { ...serving("yes"), members: { n3: { health: "unknown" } } } as const;
  assert.deepEqual(contradictionsIn(stateWith({ n2: down, n3: unreachable }, unknown)), []);
});
