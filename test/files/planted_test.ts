/**
 * Checks that each planted bug still matches the source, so that an edit of such a line fails here and not in
 * the long tests.
 */
import assert from "node:assert/strict";
import { readDetections } from "../sim/detections.ts";
import { lastingMutants } from "../sim/lasting_mutants.ts";
import { cephMutants, playbookMutants, staticMutants, zookeeperMutants } from "../sim/mutants.ts";
import { edited } from "../sim/plant.ts";
import { ruleMutants } from "../sim/rule_mutants.ts";
import { blindMutants } from "../sim/blind/mutants.ts";
import { failoverMutants } from "../sim/failover/mutants.ts";
import { bystanderMutants } from "../sim/bystander/mutants.ts";

const bugs = [
  ...ruleMutants,
  ...playbookMutants,
  ...zookeeperMutants,
  ...staticMutants,
  ...lastingMutants,
  ...blindMutants,
  ...bystanderMutants,
  ...failoverMutants,
];

for (const mutant of [...bugs, ...cephMutants]) {
  Deno.test(`the planted bug still applies to the source: ${mutant.name}`, () => {
    assert.ok(edited(mutant).size > 0);
    assert.deepEqual(mutant.edits.filter(({ find, plant }) => find === plant), []);
  });
}

Deno.test("a planted bug is rejected if its text is missing or occurs twice", () => {
  const bug = (find: string) => ({ name: "a bug", edits: [{ file: "mod.ts", find, plant: "" }] });
  assert.throws(() => edited(bug("no such text")), /mod\.ts has this text 0 times/);
  assert.throws(() => edited(bug("export")), /mod\.ts has this text \d+ times/);
});

Deno.test("every rule that is code has a planted bug", () => {
  const code = Array.from({ length: 29 }, (_, i) => `S${i + 1}`).filter((rule) => rule !== "S21");
  assert.deepEqual(code.filter((rule) => !ruleMutants.some((m) => m.rule === rule)), []);
});

Deno.test("detections.json records what caught each planted bug: else run `deno task mutants`", () => {
  assert.deepEqual(Object.keys(readDetections()).toSorted(), bugs.map((m) => m.name).toSorted());
});
