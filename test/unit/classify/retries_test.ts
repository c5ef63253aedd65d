/**
 * A change that keeps failing is retried forever. The retries must neither block other changes nor fill a
 * disk.
 */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import { subjectOf } from "../../../src/model/runs/change.ts";
import type { Memory, Observation, Target } from "../../../src/model/facts/observation.ts";
import { cluster, clusterId, down, input, sick, target } from "../core_samples.ts";

const DAY_MS = 86_400_000;

/** The next change, a day after the last failure. */
function next(target: Target, seen: Observation, attempts: Memory["attempts"]): string {
  const verdict = classify(input(target, seen, { memory: { attempts }, wallMs: DAY_MS }));
  return verdict.kind === "change" ? `${verdict.change.case} ${subjectOf(verdict.change)}` : verdict.kind;
}

Deno.test("a change that keeps failing comes after the others, however rare the runs are", () => {
  const t = target("n1 n2 n3 n4 n5");
  const seen = cluster(t, "n1 n2 n3 n4 n5", {
    members: { n2: sick, n3: sick },
    nodes: { n2: down, n3: down },
  });
  const failed = (count: number, lastMs = 0) => ({ count, lastMs });
  assert.equal(next(t, seen, { "repairCrashed:n2": failed(2) }), "repairCrashed n2");
  assert.equal(next(t, seen, { "repairCrashed:n2": failed(3) }), "repairCrashed n3");
  const both = (n2: number, n3: number) => ({
    "repairCrashed:n2": failed(3, n2),
    "repairCrashed:n3": failed(3, n3),
  });
  assert.equal(next(t, seen, both(1, 2)), "repairCrashed n2");
  assert.equal(next(t, seen, both(2, 1)), "repairCrashed n3");
});

Deno.test("a healthy member without a replacement stays while another node keeps failing to join", () => {
  const t = target("n1 n4", "n1 n2 n3 n4");
  const seen = cluster(t, "n1 n2 n3");
  assert.equal(next(t, seen, { "add:n4": { count: 3, lastMs: 0 } }), "replace n2→n4");
});

Deno.test("the data that failed joins have left is pruned before the next try", () => {
  const t = target("n1 n2 n3", "n1 n2 n3", { backup: { keep: 1 } });
  const aside = ["1", "2"].map((at) => ({ clusterId, memberId: `f${at}`, path: `/aside-${at}`, at }));
  const seen = cluster(t, "n1 n2", { nodes: { n3: { aside } } });
  assert.equal(next(t, seen, {}), "add n3");
  assert.equal(next(t, seen, { "add:n3": { count: 2, lastMs: 0 } }), "prune n3");
});
