/** The remains of a replaced cluster are fenced first, and are no conflict (S19). */
import assert from "node:assert/strict";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { observe } from "../../../src/observe/observe.ts";
import { classify } from "../../../src/classify/classify.ts";
import { foreignData } from "../../../src/rules/identity/s03_identity.ts";
import { forbidsSetAside } from "../../../src/rules/data/s15_set_aside.ts";
import {
  cluster,
  clusterId,
  empty,
  holds,
  idOf,
  input,
  latch,
  place,
  recorded,
  sick,
  target,
  unreachable,
  view,
} from "../core_samples.ts";
import { text } from "./judge.ts";

const t = target("n1 n2 n3", "n1 n2 n3 n4 n5");
const old = (node: string) => ({ clusterId: "c0", memberId: `o${node.slice(1)}` });
/** A node with the old cluster's data and latch. */
const former = (node: string, over: Partial<NodeFacts> = {}): Partial<NodeFacts> => ({
  ...holds(old(node)),
  ...latch(old(node)),
  ...over,
});
const base = cluster(t, "n1 n2 n3");
const successor = (node: string): Partial<NodeFacts> => ({
  latch: { clusterId, memberId: idOf(base, node), ...place, voters: ["n1", "n2", "n3"], former: ["c0"] },
});
const latched = { n1: successor("n1"), n2: successor("n2"), n3: successor("n3") };
const verdict = (nodes: Readonly<Record<string, Partial<NodeFacts>>>, members = {}) =>
  text(classify(input(t, cluster(t, "n1 n2 n3", { nodes: { ...latched, ...nodes }, members }))));

Deno.test("the data or latch of a replaced cluster is retired, and its running members come before any repair", () => {
  assert.equal(verdict({ n4: former("n4") }), "retire n4");
  assert.equal(verdict({ n4: { ...empty, ...latch(old("n4")) } }), "retire n4");
  const crashed = { n3: { ...successor("n3"), process: "no" } } as const;
  assert.equal(verdict({ ...crashed, n4: former("n4") }, { n3: sick }), "repairCrashed n3");
  const runs = former("n4", { process: "yes", view: view("o4", { identity: old("n4") }) });
  assert.equal(verdict({ ...crashed, n4: runs }, { n3: sick }), "retire n4");
});

Deno.test("a replaced cluster is no conflict, even if it serves with its own majority", () => {
  const members = ["n4", "n5"].map((n) => recorded(`o${n.slice(1)}`, n));
  const own = [recorded("a1", "n1")];
  const facts = (name: string): NodeFacts => base.nodes[name] ?? assert.fail(name);
  const serving = (name: string): NodeFacts => ({
    ...facts(name),
    ...former(name, {
      process: "yes",
      view: view(`o${name.slice(1)}`, { identity: old(name), members, leaderId: "o4", term: 90n }),
    }),
  });
  const one: NodeFacts = {
    ...facts("n1"),
    process: "yes",
    ...holds({ clusterId, memberId: "a1" }),
    view: view("a1", { members: own, leaderId: "a1" }),
    latch: { clusterId, memberId: "a1", ...place, voters: ["n1"], former: ["c0"] },
  };
  const reader = { name: "kv", claims: () => false, caughtUp: () => "no" as const };
  const observed = (facts: Record<string, NodeFacts>) =>
    observe(reader, t.nodes, { facts, peers: {}, at: 0 });
  const seen = observed({ n1: one, n4: serving("n4"), n5: serving("n5") });
  assert.deepEqual([seen.clusterId, seen.conflicts, seen.members.map((m) => m.id)], [clusterId, [], ["a1"]]);
  // Unless a latch names the other cluster as its predecessor, the two clusters are a conflict.
  const { former: _, ...silent } = typeof one.latch === "string" ? assert.fail() : one.latch;
  const two = observed({ n1: { ...one, latch: silent }, n4: serving("n4") });
  assert.equal(two.conflicts[0]?.rule, "S3");
});

Deno.test("a recovered cluster whose only voter loses its disk is reported as lost, without advice to forget it", () => {
  const { latch } = successor("n1");
  const alone = typeof latch === "object" ? { ...latch, voters: ["n1"] } : assert.fail();
  const nodes = {
    n1: { ...empty, view: undefined, latch: alone },
    n2: former("n2"),
    n3: unreachable,
    n4: empty,
  };
  const found = classify(input(t, cluster(t, "", { nodes, state: "lost" })));
  assert.ok(found.kind === "quorumLost", text(found));
  assert.match(
    found.refusal.unblock,
    /recovery on n1 was interrupted, or .* lost its data after the recovery: .*quorate recover kv/,
  );
  // The recovery was interrupted before the old data was set aside, so bringing n1 back would not help.
  const early = { ...nodes, n1: { ...former("n1"), view: undefined, latch: alone } };
  const begun = classify(input(t, cluster(t, "", { nodes: early, state: "lost" })));
  assert.ok(begun.kind === "quorumLost" && begun.refusal.unblock === found.refusal.unblock, text(begun));
});

Deno.test("a replaced cluster is not started while its successor is lost, even without its latch", () => {
  const unit = { ...base.nodes.n1?.unit ?? assert.fail(), enabled: "enabled" };
  const unlatched = (node: string) => former(node, { latch: "none", fenced: "no", view: undefined, unit });
  const nodes = {
    n1: { ...empty, view: undefined, ...successor("n1") },
    n2: unlatched("n2"),
    n3: unlatched("n3"),
  };
  const found = classify(input(t, cluster(t, "", { nodes, state: "lost" })));
  assert.match(text(found), /^lost/);
});

Deno.test("a replaced cluster's data may be set aside under a quorum, but a foreign cluster's may not", () => {
  const seen = cluster(t, "n1 n2 n3", { nodes: { ...latched, n4: former("n4") } });
  assert.equal(forbidsSetAside(seen, "n4"), undefined);
  assert.equal(forbidsSetAside({ ...seen, state: "lost" }, "n4")?.rule, "S15");
  const other = cluster(t, "n1 n2 n3", { nodes: { n4: former("n4") } });
  assert.equal(forbidsSetAside(other, "n4")?.rule, "S15");
  const facts = Object.values(other.nodes);
  assert.equal(foreignData(clusterId, facts)[0]?.rule, "S3");
  assert.deepEqual(foreignData(clusterId, facts, new Set(["c0"])), []);
});

Deno.test("a manager never takes a cluster that it remembers as replaced for the service", () => {
  const seen = cluster(t, "n1 n2 n3");
  const memory = { clusterId: "c2", former: [clusterId], attempts: {} };
  assert.equal(text(classify(input(t, seen, { memory }))), "refused S19");
  assert.equal(text(classify(input(t, seen, { memory: { ...memory, former: ["c9"] } }))), "steady");
});

Deno.test("a manager does not start a cluster that only its memory shows as replaced", () => {
  const memory = { clusterId, former: ["c0"], attempts: {} };
  const lost = (nodes: Readonly<Record<string, Partial<NodeFacts>>>) => {
    const seen = cluster(t, "", { nodes, state: "lost" });
    return text(classify(input(t, { ...seen, clusterId: undefined }, { memory })));
  };
  const all = { n1: former("n1"), n2: former("n2"), n3: former("n3") };
  assert.equal(lost(all), "refused S19");
  const told = lost({ ...all, n4: { ...empty, ...successor("n1") } });
  assert.match(told, /^lost|^refused S1/, "a latch tells of it");
});

Deno.test("a node that was fenced for a recovery is started once that recovery is known not to have begun", () => {
  const lost = (n1: Partial<NodeFacts>) => {
    const fenced = { fenced: "yes", decider: "n1" } as const;
    const nodes = { n1, n2: former("n2", fenced), n3: former("n3", { fenced: "yes" }) };
    const seen = cluster(t, "", { nodes, state: "lost" });
    return text(classify(input(t, { ...seen, clusterId: undefined })));
  };
  const own = former("n1", { fenced: "yes", decider: "n1" });
  assert.equal(lost(own), "restart n1,n2,n3");
  assert.equal(lost(unreachable), "lost n1,n2");
  assert.equal(lost({ ...own, latch: "unknown" }), "lost n1,n2");
});
