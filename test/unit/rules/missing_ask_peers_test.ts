import assert from "node:assert/strict";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { observe } from "../../../src/observe/observe.ts";
import { forbidsEffect } from "../../../src/rules/steps/effects.ts";
import { cluster, clusterId, idOf, target } from "../core_samples.ts";

const three = target("n1 n2 n3");
const sample = cluster(three, "n1 n2 n3");

// deno-fmt-ignore
const serving = (node: string): Partial<NodeFacts> => ({
  view: {
    identity: { clusterId, memberId: idOf(sample, node) }, linearizable: "yes", local: "yes", members: sample.members,
    leaderId: idOf(sample, "n1"), role: "voter", term: 1n, index: 1n, version: undefined, alarms: [], pristine: "no",
    trouble: undefined,
  },
});

Deno.test("a refusal names askPeers only if the plugin lacks it", () => {
  const nodes = { n1: serving("n1"), n2: serving("n2"), n3: { reached: false } };
  const facts = cluster(three, "n1 n2 n3", { nodes }).nodes;
  function evidenceWith(lacking: { readonly lacksAskPeers?: true }): string {
    const reader = { name: "kv", claims: () => false, caughtUp: () => "no" as const, ...lacking };
    const seen = observe(reader, three.nodes, { facts, peers: {}, at: 0 });
    return forbidsEffect(seen, { does: "removes", member: idOf(seen, "n2") })?.evidence ?? assert.fail();
  }
  assert.match(evidenceWith({ lacksAskPeers: true }), /n3.* is unknown, and the plugin has no `askPeers`/);
  assert.doesNotMatch(evidenceWith({}), /askPeers/);
});
