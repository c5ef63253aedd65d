/**
 * The logs that show when a member exited are only informative, so they are read in parallel with the repair.
 */
import assert from "node:assert/strict";
import { type Disturbance, totalOf } from "../../../src/model/stability.ts";
import { world } from "./world.ts";

Deno.test("a repair begins before the logs have answered, and its run still counts the elections", async () => {
  const w = world("n1 n2 n3");
  await w.apply();
  w.now += 60_000;
  w.term += 2n;
  const atStart: boolean[] = [];
  const answer = Promise.withResolvers<undefined>();
  let isAsked = false;
  let hasAnswered = false;
  w.onRun = () => {
    atStart.push(isAsked && !hasAnswered);
    hasAnswered = true;
    answer.resolve(undefined);
  };
  w.kill("n3");
  const logs = () => {
    isAsked = true;
    return answer.promise;
  };
  assert.equal((await w.apply(w.runWith({ checks: { logs } }))).outcome, "converged");
  assert.equal(atStart[0], true);
  assert.equal(totalOf(w.memory.counters?.recent ?? [], "election"), 2);
});

for (const isInterrupted of [false, true]) {
  Deno.test(`the history gets each election once from a repair that ${isInterrupted ? "is interrupted" : "succeeds"}`, async () => {
    const w = world("n1 n2 n3");
    await w.apply();
    w.now += 60_000;
    w.term += 2n;
    w.kill("n3");
    if (isInterrupted) w.onRun = () => w.stop.abort();
    const checked: Disturbance[] = [];
    const late: Disturbance[] = [];
    await w.apply({
      ...w.run,
      outside: {
        ...w.run.outside,
        onChecked: (seen) => checked.push(...seen.stability?.added ?? []),
        onLateDisturbances: (added) => late.push(...added),
      },
    });
    assert.deepEqual(
      [totalOf(checked, "election"), totalOf(late, "election")],
      isInterrupted ? [0, 2] : [2, 0],
    );
  });
}
