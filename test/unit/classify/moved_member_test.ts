/** The next action for a member whose host has a new address. */
import assert from "node:assert/strict";
import { assess } from "../../../src/classify/assessment/assess.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { cluster, clusterId, holds, input, latch, masked, target } from "../core_samples.ts";

function nextAction(facts: Partial<NodeFacts>) {
  const wanted = target("n1", "n1");
  const identity = { clusterId, memberId: "a1" };
  const n1: Partial<NodeFacts> = {
    ...latch(identity, "n1"),
    ...holds(identity),
    process: "no",
    view: undefined,
    unit: { ...masked.unit ?? assert.fail(), load: "loaded", enabled: "enabled", active: "failed" },
    staleAddress: "10.9.9.9",
    ...facts,
  };
  return assess(input(wanted, cluster(wanted, "", { nodes: { n1 }, state: "lost" }))).ways[0];
}

Deno.test("a member needs its former address only if its start does not correct the address", () => {
  assert.match(nextAction({})?.instruction ?? "", /former address/);
  const next = nextAction({ startsAtNewAddress: true });
  assert.deepEqual([next?.instruction, next?.preconditions, next?.command], [undefined, [], ["apply", "kv"]]);
});
