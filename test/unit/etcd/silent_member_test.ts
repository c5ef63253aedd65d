/** When etcd adds a member although another one is silent. */
import assert from "node:assert/strict";
import { silentVoterForbids } from "../../../plugins/etcd/versions/unhealthy_cluster.ts";
import type { Change } from "../../../src/model/runs/change.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Member, Observation } from "../../../src/model/facts/observation.ts";
import { quorumOf } from "../../../src/model/quorum/quorum.ts";
import { hostOf, voterOn } from "../members.ts";
import { sampleNode } from "../../../src/plan/sample.ts";

/**
 * Returns `count` voters of one version. The first voter is silent, and a test may treat the second as wiped.
 */
const members = (count: number, version: string): readonly [Member, Member, ...Member[]] => [
  voterOn("n1", { version, health: "unhealthy" }),
  voterOn("n2", { version }),
  ...Array.from({ length: count - 2 }, (_, i) => voterOn(`n${i + 3}`, { version })),
];
const seen = (all: readonly Member[]): Observation => ({
  service: "metadata",
  at: 0,
  members: all,
  clusterId: "c1",
  state: "held",
  quorum: quorumOf(all.length, all.length - 1),
  nodes: {},
  conflicts: [],
});
const told = (all: readonly Member[], change: Change) => silentVoterForbids(change, seen(all))?.reason;
const silent = { kind: "unsupported", what: "silentVoter", member: "id-n1" };

Deno.test("no version of etcd adds a fourth member while one of three is silent", () => {
  for (const version of ["3.4.23", "3.5.29", "3.5.33", "3.6.17", "3.7.4"]) {
    const all = members(3, version);
    assert.deepEqual(told(all, { case: "add", node: hostOf("n4") }), silent, version);
    const replaced = { case: "replace", member: all[1], node: hostOf("n4"), dead: false } as const;
    assert.deepEqual(told(all, replaced), silent, version);
  }
});

Deno.test("a silent member can be replaced, because it is removed first", () => {
  const all = members(3, "3.4.23");
  assert.equal(told(all, { case: "replace", member: all[0], node: hostOf("n4"), dead: true }), undefined);
});

Deno.test("newer patches of etcd let a wiped member of five rejoin while another is silent", () => {
  const [old, mended] = [["3.4.23", "3.5.29", "3.6.10"], ["3.5.30", "3.6.11", "3.7.0"]] as const;
  const repaired = (version: string) => {
    const all = members(5, version);
    const wiped: Member = { ...all[1], health: "unhealthy" };
    return told([all[0], wiped, ...all.slice(2)], { case: "repairWiped", member: wiped, node: hostOf("n2") });
  };
  for (const version of old) assert.deepEqual(repaired(version), silent, version);
  for (const version of mended) assert.equal(repaired(version), undefined, version);
});

Deno.test("a member that an operator has stopped counts as silent, but a wiped one that will rejoin does not", () => {
  const all = members(5, "3.5.29");
  const change: Change = { case: "repairWiped", member: all[1], node: hostOf("n2") };
  const on = (state: "present" | "empty", more: Partial<NodeFacts> = { process: "no" }) => {
    const sample = sampleNode("n1");
    const n1: NodeFacts = { ...sample, reached: true, data: { ...sample.data, state }, ...more };
    return silentVoterForbids(change, { ...seen(all), nodes: { n1 } })?.reason;
  };
  assert.deepEqual(on("present"), silent);
  assert.equal(on("empty"), undefined);
  const again = { process: "yes", unit: { ...sampleNode("n1").unit, active: "activating" } } as const;
  assert.deepEqual(on("present", again), silent, "systemd starts it again each time it ends");
});

Deno.test("a registered member finishes its join although another member is silent", () => {
  const all = members(4, "3.4.23");
  assert.equal(told(all, { case: "add", node: hostOf("n4") }), undefined);
});
