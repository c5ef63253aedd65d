/** Tests when `forget` may delete the latches of a cluster. */
import assert from "node:assert/strict";
import { judgeForget } from "../../../src/rules/identity/s01_forget.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import {
  cluster,
  clusterId,
  empty,
  holds,
  latch,
  type Over,
  place,
  target,
  unreachable,
  view,
} from "../core_samples.ts";

const t = target("n1 n2 n3", "n1 n2 n3 n4");
const gone = { clusterId, memberId: "a1" };
const other = { clusterId: "c2", memberId: "b1" };
const destroyed: Partial<NodeFacts> = { ...empty, view: undefined, ...latch(gone) };
const blank: Partial<NodeFacts> = { ...empty, view: undefined, latch: "none" };
const all = { n1: destroyed, n2: destroyed, n3: destroyed, n4: blank };
const judged = (nodes: Over["nodes"]) =>
  judgeForget(t, cluster(t, "", { nodes: { ...all, ...nodes } }), clusterId);
const rules = (nodes: Over["nodes"]) => judged(nodes).refusals.map((r) => r.rule);

Deno.test("if nothing is left of a cluster, only its own latches are deleted", () => {
  assert.deepEqual(judged({}), { nodes: ["n1", "n2", "n3"], refusals: [] });
  assert.deepEqual(judged({ n3: blank }), { nodes: ["n1", "n2"], refusals: [] });
  assert.deepEqual(judged({ n3: { ...destroyed, ...latch(other) } }), { nodes: ["n1", "n2"], refusals: [] });
});

Deno.test("forget is refused while a host is unreachable", () => {
  assert.deepEqual(rules({ n4: unreachable }), ["S24"]);
  assert.deepEqual(rules({ n2: { ...destroyed, latch: "unknown" } }), ["S24"]);
});

Deno.test("forget is refused while a process runs that may belong to the cluster", () => {
  assert.deepEqual(rules({ n4: { ...blank, process: "yes" } }), ["S1"]);
  assert.deepEqual(rules({ n4: { ...blank, process: "unknown" } }), ["S1"]);
  assert.deepEqual(rules({ n4: { ...blank, process: "yes", view: view("a9") } }), ["S1"]);
  assert.deepEqual(rules({ n4: { ...blank, view: view("a9", { identity: undefined }) } }), ["S1"]);
  // Another cluster may run on other nodes, but not on a node that has a latch of this cluster.
  const runs = { process: "yes", view: view("b1", { identity: other }) } as const;
  assert.deepEqual(rules({ n4: { ...blank, ...holds(other), ...runs } }), []);
  assert.deepEqual(rules({ n1: { ...destroyed, ...holds(other), ...runs } }), ["S1"]);
});

Deno.test("forget is refused while a host may have data of the cluster", () => {
  assert.deepEqual(rules({ n1: { ...destroyed, ...holds(gone) } }), ["S15"]);
  assert.deepEqual(rules({ n4: { ...blank, ...holds("unknown") } }), ["S15"]);
  const data = { state: "unknown", identity: "unknown", place } as const;
  assert.deepEqual(rules({ n1: { ...destroyed, data } }), ["S3"]);
  assert.deepEqual(rules({ n4: { ...blank, ...holds(other) } }), []);
});

Deno.test("forget is refused if a voter's node is not in the config", () => {
  assert.deepEqual(rules({ n1: { ...destroyed, ...latch(gone, "n1 n2 n9") } }), ["S1"]);
});

Deno.test("forget keeps the marks of a read-only service", () => {
  const readOnly = target("n1 n2 n3", "n1 n2 n3 n4", { readOnly: "it was started by hand" });
  const { refusals } = judgeForget(readOnly, cluster(t, "", { nodes: all }), clusterId);
  assert.deepEqual(refusals.map((r) => r.rule), ["S23"]);
});
