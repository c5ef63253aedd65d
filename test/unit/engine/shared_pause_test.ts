/** Which copies of the record of pauses count. */
import assert from "node:assert/strict";
import { withStatedPause } from "../../../src/engine/memory/shared_pause.ts";
import type { Outside } from "../../../src/engine/outside.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { afterEnd, afterPause } from "../../../src/model/policy/pause.ts";
import { pauseMarkText } from "../../../src/node/pause_mark.ts";
import { cluster, clusterId, target } from "../core_samples.ts";

const paused = afterPause([], "a1", { by: "ops", reason: "a test", sinceMs: 0, untilMs: 1 });
const possibleCopy = {
  clusterId,
  memberId: "2",
  recordedAt: "n9",
  machine: "other",
  original: "silent",
} as const;

function isPausedWith(n1: Partial<NodeFacts>, n2: Partial<NodeFacts>): boolean {
  const run = { target: target("n1 n2 n3"), outside: { clock: { wall: () => 0 } } as Outside };
  return withStatedPause(run, cluster(run.target, "n1 n2 n3", { nodes: { n1, n2 } })).policy.paused;
}

Deno.test("a disk that may be a copy can begin a pause, but cannot end one", () => {
  const [pause, end] = [{ pauseMark: pauseMarkText(paused) }, { pauseMark: pauseMarkText(afterEnd(paused)) }];
  assert.equal(isPausedWith(pause, end), false);
  assert.equal(isPausedWith(pause, { ...end, possibleCopy }), true);
  assert.equal(isPausedWith({}, { ...pause, possibleCopy }), true);
});
