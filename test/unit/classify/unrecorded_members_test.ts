/** A healthy member whose identity cannot be recorded. */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { cluster, input, place, target } from "../core_samples.ts";

const THREE = "n1 n2 n3";
const wanted = target(THREE);
const unreadable: Partial<NodeFacts> = {
  latch: "none",
  data: { state: "unknown", identity: "unknown", place, why: "the id cannot be read", unreadable: true },
};
const verdictOf = (nodes: Readonly<Record<string, Partial<NodeFacts>>>, policy = wanted.policy) =>
  classify(input({ ...wanted, policy }, cluster(wanted, THREE, { nodes })));

Deno.test("an adoption that can record no identity is refused, with the cause on each node", () => {
  const verdict = verdictOf({ n1: unreadable, n2: unreadable, n3: unreadable });
  assert.ok(verdict.kind === "refused", verdict.kind);
  assert.deepEqual(
    verdict.refusals.map(({ reason }) => reason),
    ["n1", "n2", "n3"].map((node) => ({ kind: "unreadable", node, what: "owner" })),
  );
  assert.match(verdict.refusals[0]?.evidence ?? "", /identity cannot be recorded.*the id cannot be read/);
});

Deno.test("a member whose identity cannot be recorded does not keep the others from being recorded", () => {
  const verdict = verdictOf({ n1: unreadable, n2: { latch: "none" }, n3: { latch: "none" } });
  assert.ok(verdict.kind === "change" && verdict.change.case === "repairConfig", verdict.kind);
  assert.equal(verdict.change.latchOnly, true);
});

Deno.test("a read-only service needs no recorded identities", () => {
  const policy = { ...wanted.policy, readOnly: "another tool manages it" };
  assert.equal(verdictOf({ n1: unreadable, n2: unreadable, n3: unreadable }, policy).kind, "steady");
});
