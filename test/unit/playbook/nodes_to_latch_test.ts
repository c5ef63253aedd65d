/** Tests which nodes get a new latch after a change. */
import assert from "node:assert/strict";
import type { HostNode, NodeFacts } from "../../../src/model/facts/node.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import { quorumOf } from "../../../src/model/quorum/quorum.ts";
import { unreached } from "../../../src/node/parse.ts";
import { nodesToLatch } from "../../../src/playbook/standard/fence_latch_steps.ts";
import { hostOf, voterOn } from "../members.ts";

const facts = (node: HostNode, process: NodeFacts["process"], state: "present" | "empty"): NodeFacts => {
  const { data, ...rest } = unreached(node, { kind: "lost", detail: "" });
  return { ...rest, reached: true, process, data: { ...data, state } };
};

Deno.test("a voter that never had data is not latched, so it cannot fail other changes", () => {
  const [one, bare, stopped, away, left] = [
    hostOf("n1"),
    hostOf("n2"),
    hostOf("n3"),
    hostOf("n4"),
    hostOf("n5"),
  ] as const;
  const all = [one, bare, stopped, away, left];
  const members = all.map(({ name }) => voterOn(name));
  const seen: Observation = {
    service: "kv",
    at: 0,
    members,
    clusterId: "c1",
    state: "held",
    quorum: quorumOf(5, 3),
    nodes: {
      n1: facts(one, "yes", "present"),
      n2: facts(bare, "no", "empty"),
      n3: facts(stopped, "no", "present"),
      n4: unreached(away, { kind: "lost", detail: "" }),
      n5: facts(left, "yes", "present"),
    },
    conflicts: [],
  };
  assert.deepEqual(nodesToLatch(all, seen, [], members[4]).map((n) => n.name), ["n1", "n3"]);
  assert.deepEqual(
    nodesToLatch(all, seen, [bare], members[4]).map((n) => n.name),
    ["n1", "n2", "n3"],
    "who joins",
  );
  // https://github.com/mantl/mantl/issues/737
  const running = { ...seen, nodes: { ...seen.nodes, n2: facts(bare, "yes", "empty") } };
  assert.deepEqual(nodesToLatch(all, running, [], members[4]).map((n) => n.name), ["n1", "n3"]);
});
