/** An election is reported as a lost quorum only after the service's timeout. */
import assert from "node:assert/strict";
import { afterElection } from "../../../src/engine/waits/election.ts";
import type { View } from "../../../src/engine/view/view.ts";
import type { Observation } from "../../../src/model/facts/observation.ts";
import { cluster, down, input, target } from "../core_samples.ts";

const THREE = "n1 n2 n3";
const three = target(THREE);

/** The members elect a leader after `electedAtMs` of a fake clock, and the service allows them 10 s. */
async function check(electedAtMs: number, nodes = {}, first: Observation["state"] = "lost") {
  const leaderless = cluster(three, THREE, { state: first, nodes });
  let nowMs = 0;
  const clock = { now: () => nowMs, sleep: (ms: number) => Promise.resolve(nowMs += ms) };
  const view = {
    run: { service: { electionMs: () => 10_000 }, target: three, outside: { clock } },
    invalidate: () => {},
    observe: () => Promise.resolve(nowMs < electedAtMs ? leaderless : cluster(three, THREE)),
  } as unknown as View;
  const { state } = await afterElection(view, input(three, leaderless));
  return { state, hasWaited: nowMs > 0 };
}

Deno.test("afterElection() finds the quorum if a running majority elects a leader within the timeout", async () => {
  assert.equal((await check(10_000)).state, "held");
  assert.equal((await check(5_000, { n1: down })).state, "held");
});

Deno.test("afterElection() reports a loss if the election outlasts the timeout", async () => {
  assert.deepEqual(await check(13_000), { state: "lost", hasWaited: true });
});

Deno.test("afterElection() does not wait if no majority runs", async () => {
  assert.deepEqual(await check(1, { n1: down, n2: down }), { state: "lost", hasWaited: false });
});

Deno.test("afterElection() also waits while the followers of a dead leader have not noticed its death", async () => {
  assert.equal((await check(10_000, {}, "unknown")).state, "held");
});
