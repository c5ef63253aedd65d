/** A planned stop relies only on voters that can store a write. Source: https://github.com/soabase/exhibitor/issues/131 */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Member, Observation } from "../../../src/model/facts/observation.ts";
import { readDisk } from "../../../src/node/disk_and_clock.ts";
import { observe } from "../../../src/observe/observe.ts";
import type { Effect } from "../../../src/playbook/dsl/effect.ts";
import type { Asked } from "../../../src/playbook/contract/plugin.ts";
import { advised } from "../../../src/classify/advice/refusal_advice.ts";
import { forbidsEffect } from "../../../src/rules/steps/effects.ts";
import { cluster, idOf, input, recorded, sick, target, unreachable, view } from "../core_samples.ts";

const THREE = "n1 n2 n3";
const FIVE = "n1 n2 n3 n4 n5";
const N2 = idOf(cluster(target(THREE), THREE), "n2");
const restart: Effect = { does: "restarts", node: "n3" };
const noSession = view("a2", { identity: undefined, linearizable: "unknown", members: undefined });
const untested: Readonly<Record<string, Partial<NodeFacts>>> = {
  // https://github.com/TOSIT-IO/tdp-collection/issues/754
  "it cannot create files": { unwritable: "/data" },
  "its disk hangs": { disk: undefined },
  "its check gives no answer": unreachable,
  "it answers only a status request": { view: noSession },
  "it answers only its peers": { view: view(N2, { local: "unknown", linearizable: "unknown" }) },
  "it serves a read, but shows no stored write": { view: view(N2, { durable: "unknown" }) },
};
const withN2 = (facts: Partial<NodeFacts>, names = THREE): Observation =>
  cluster(target(names), names, { nodes: { n2: facts } });

Deno.test("`status` counts no tolerated failure on a voter that cannot create files", () => {
  const unwritable = { unwritable: "/data" };
  assert.equal(withN2({}).quorum.margin, 1);
  const two = cluster(target(THREE), THREE, { nodes: { n2: unwritable, n3: unwritable } });
  assert.deepEqual(two.quorum, { voters: 3, healthy: 3, needed: 2, margin: 0, unproven: 2 });
});

Deno.test("a full disk counts although the member has answered only its peers", () => {
  const t = target(THREE);
  const members = [1, 2, 3].map((n) => recorded(`a${n}`, `n${n}`));
  const { nodes: facts } = cluster(t, THREE, {
    nodes: {
      n1: { view: view("a1", { members }) },
      n2: { view: noSession, disk: { freeBytes: 0, totalBytes: 1e9, readOnly: false } },
      n3: { view: view("a3", { members }) },
    },
  });
  const seen = observe(
    { name: "kv", claims: (member, node) => member.name === node.name, caughtUp: () => "yes" },
    t.nodes,
    { facts, peers: { a2: "yes" }, at: 0 },
  );
  assert.match(seen.members[1]?.writeFault?.why ?? "", /is full/);
  assert.equal(forbidsEffect(seen, restart)?.rule, "S6");
});

for (const [name, facts] of Object.entries(untested)) {
  Deno.test(`no stop relies on a voter if ${name}`, () => {
    const seen = withN2(facts);
    const id = seen.members[2]?.id ?? "";
    assert.deepEqual([seen.quorum.margin, withN2(facts, FIVE).quorum.margin], [0, 1], "the reported margin");
    const stops: readonly Effect[] = [
      restart,
      { does: "pauses", node: "n3" },
      { does: "fences", node: "n3" },
      { does: "removes", member: id },
    ];
    for (const stop of stops) {
      assert.match(forbidsEffect(seen, stop)?.evidence ?? "", /needs the vote of n2/, stop.does);
    }
    assert.equal(forbidsEffect(seen, { does: "restarts", node: "n2" }), undefined, "its own restart");
    assert.equal(forbidsEffect(withN2(facts, FIVE), restart), undefined, "three of five suffice");
    const dead = cluster(target(THREE), THREE, { nodes: { n2: facts }, members: { n3: sick } });
    assert.equal(forbidsEffect(dead, restart), undefined, "a repair takes no vote away");
  });
}

Deno.test("a plugin that cannot test a write keeps its margin, also if only its leader reads", () => {
  const seen = withN2({ view: view(N2, { linearizable: "unknown" }) });
  assert.deepEqual([seen.quorum.margin, forbidsEffect(seen, restart)], [1, undefined]);
});

Deno.test("an unproven voter may be sound, so it is not stopped while another is down", () => {
  const seen = cluster(target(FIVE), FIVE, { nodes: { n3: { disk: undefined } }, members: { n2: sick } });
  assert.equal(forbidsEffect(seen, restart)?.rule, "S7");
});

Deno.test("a disk that was not measured is checked again before the stop is refused", () => {
  const i = input(target("n1 n2", THREE), withN2({ disk: undefined }));
  assert.equal(classify({ ...i, mayWait: true }).kind, "wait");
  assert.equal(classify({ ...i, mayWait: false }).kind, "refused");
});

Deno.test("the data disk does not stand in for the log disk", () => {
  const said = (out: string): Asked => ({ code: 0, out, err: "" });
  const diskWith = (data: string, log: Asked): NodeFacts["disk"] =>
    readDisk(
      { mount: said("rw"), "disk-free": said(data), "log-mount": said("rw"), "log-disk-free": log },
      { dataDir: "/data", logDir: "/log" },
    );
  assert.equal(diskWith("f1 4096 900 800 800", { code: "timedOut", out: "", err: "" }), undefined);
  assert.equal(diskWith("f1 4096 0 0 0", said("f2 4096 900 0 0"))?.path, "/log", "ramfs has no size");
});

// Found by seed 1817 of test/sim/generated_configs_test.ts.
Deno.test("a voter on a full disk may still vote, so it is not removed while another is silent", () => {
  const full = {
    health: "unhealthy",
    writeFault: { why: "its disk is full", fix: "free some space" },
  } as const;
  const removal = (node: string, members: Record<string, Partial<Member>>): string | undefined => {
    const seen = cluster(target(FIVE), FIVE, { members });
    return forbidsEffect(seen, { does: "removes", member: idOf(seen, node) })?.rule;
  };
  assert.equal(removal("n2", { n2: full, n3: sick }), "S7");
  assert.equal(removal("n3", { n2: full, n3: sick }), undefined, "the silent one goes first");
  assert.equal(removal("n2", { n2: full }), undefined);
  assert.equal(removal("n2", { n2: full, n3: full }), undefined, "two full disks do not block each other");
  assert.equal(removal("n2", { n2: full, n3: { health: "unknown" } }), "S7", "n3 may be down");
});

Deno.test("S7 advises only a removal that it allows", () => {
  const unknown = { health: "unknown" } as const;
  const orRemove = "; if that is impossible, remove n3 from `members:`, apply, and add it again";
  const advice = (node: string, members: Record<string, Partial<Member>>, names = FIVE): string => {
    const seen = cluster(target(names), names, { members });
    const refusal = forbidsEffect(seen, { does: "removes", member: idOf(seen, node) });
    assert.equal(refusal?.rule, "S7");
    const i = input(target(names), seen);
    return advised(i, refusal).unblock.replaceAll(/ \(\w+\)/g, "");
  };
  assert.equal(advice("n2", { n2: unknown, n3: sick }), `first repair n3${orRemove}`);
  assert.equal(advice("n2", { n2: unknown, n3: unknown }), "first repair n3");
  assert.equal(
    advice("n4", { n2: unknown, n3: sick }, `${FIVE} n6 n7`),
    `first repair n2, n3${orRemove}`,
  );
});
