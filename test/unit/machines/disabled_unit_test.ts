/** A disabled unit is the package's only on evidence about its host. */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import type { Input } from "../../../src/classify/input.ts";
import { isDown } from "../../../src/classify/spares/downtime.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import { project } from "../../../src/playbook/projection.ts";
import { text } from "../classify/judge.ts";
import { empty, host, idOf, input, sick, target, unreachable } from "../core_samples.ts";
import { changed, latched, machine, unrecorded } from "./samples.ts";

const THREE = "n1 n2 n3";
const NO_MARKS = { latch: "none", started: "none" } as const;
const adopted = unrecorded(THREE);
const found = THREE.split(" ").reduce((seen, node) => changed(seen, node, NO_MARKS), adopted);

const withLatches = (seen: Observation, ...nodes: readonly string[]): Observation =>
  nodes.reduce((state, node) => project(state, { does: "latches", node }), seen);

/** The input if n3 is then found without marks, and with a disabled unit. */
function inputOf(before: Observation, more: Partial<NodeFacts> = {}): Input {
  const facts = found.nodes["n3"] ?? assert.fail();
  const unit = { ...facts.unit, active: "inactive", enabled: "disabled" } as const;
  const seen = changed(before, "n3", { ...facts, process: "no", view: undefined, unit, ...more }, sick);
  // Quorate first brings the latches up to date.
  const base = input(target(THREE), withLatches(seen, "n1", "n2"));
  const judge = { ...base.judge, newIds: () => "always" as const, claims: () => true };
  return { ...base, judge };
}

const verdictOf = (...state: Parameters<typeof inputOf>): string => text(classify(inputOf(...state)));

Deno.test("a host that had a latch, and has lost it, is repaired with or without its data", () => {
  assert.equal(verdictOf(latched(adopted)), "repairCrashed n3");
  assert.equal(verdictOf(latched(adopted), empty), "repairWiped n3");
});

Deno.test("a unit stays disabled if the adoption has not reached its host", () => {
  const { machine: _unread, ...facts } = found.nodes["n3"] ?? assert.fail();
  const unreached = { ...found, nodes: { ...found.nodes, n3: { ...facts, ...unreachable } } };
  const seen = withLatches(unreached, "n1", "n2");
  assert.equal(verdictOf(seen), "refused masked");

  // Release 0.8.0 listed every healthy voter.
  const asReleased = ["n1", "n2"].reduce((state, node) => {
    const latch = state.nodes[node]?.latch;
    assert.ok(typeof latch === "object" && latch.history !== undefined);
    const served = THREE.split(" ").map((name) => idOf(state, name));
    return changed(state, node, { latch: { ...latch, history: { ...latch.history, served } } });
  }, seen);
  assert.equal(verdictOf(asReleased), "refused masked");
});

Deno.test("a unit stays disabled if the adoption was killed before its host's latch, unless the machine is another", () => {
  const seen = withLatches(found, "n1", "n2");
  assert.equal(verdictOf(seen), "refused masked");
  assert.equal(verdictOf(seen, empty), "refused S3");
  const addresses = { all: ["10.0.0.3"], named: [] };
  assert.equal(verdictOf(seen, { ...empty, addresses, machine: machine("new") }), "repairWiped n3");
});

Deno.test("a spare replaces a member with a disabled unit only if its host was reinstalled", () => {
  assert.equal(isDown(inputOf(latched(adopted), empty), host("n3")), true);
  assert.equal(isDown(inputOf(withLatches(found, "n1", "n2"), empty), host("n3")), false);
});
