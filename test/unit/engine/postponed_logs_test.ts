/**
 * The logs that show when a member exited are only informative, so they are read after the repair.
 */
import assert from "node:assert/strict";
import type { HostNode } from "../../../mod.ts";
import { type Disturbance, totalOf } from "../../../src/model/facts/stability.ts";
import { world } from "./world.ts";

Deno.test("a repair begins before the logs are read, and its run still counts the elections", async () => {
  const w = world("n1 n2 n3");
  await w.apply();
  w.now += 60_000;
  w.term += 2n;
  const happened: string[] = [];
  w.onRun = () => happened.push("start");
  w.kill("n3");
  const logs = () => {
    happened.push("logs");
    return Promise.resolve(undefined);
  };
  assert.equal((await w.apply(w.runWith({ checks: { logs } }))).outcome, "converged");
  assert.deepEqual(happened, ["start", "logs", "logs", "logs"]);
  assert.equal(totalOf(w.memory.counters?.recent ?? [], "election"), 2);
});

Deno.test("the logs are not read from a host that has fallen silent during the repair", async () => {
  const w = world("n1 n2 n3");
  await w.apply();
  w.now += 60_000;
  w.term += 2n;
  w.kill("n3");
  w.onRun = () => w.silent.add("n2");
  const asked: string[] = [];
  const logs = (_service: unknown, node: HostNode) => {
    asked.push(node.name);
    return Promise.resolve(undefined);
  };
  await w.apply(w.runWith({ checks: { logs } }));
  assert.deepEqual(new Set(asked), new Set(["n1", "n3"]));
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
