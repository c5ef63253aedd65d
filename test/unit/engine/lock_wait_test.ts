import assert from "node:assert/strict";
import { applyService } from "../../../src/engine/apply.ts";
import { inTurn, type OtherRun } from "../../../src/engine/locks/lock_wait.ts";
import { target } from "../core_samples.ts";
import { World } from "./world.ts";

Deno.test("a run waits for the local lock and for the node locks, then announces and makes its change", async () => {
  const world = new World(target("n1 n2 n3 n4", "n1 n2 n3 n4"), "n1 n2 n3");
  world.localLock = false;
  world.busy.set("n1", "mgmt2:7");
  const announced: string[] = [];
  const run = world.runWith({ store: { announce: (change) => void announced.push(change) } });
  const met: OtherRun[] = [];
  const waits = (other: OtherRun): boolean => {
    met.push(other);
    if (other.local) world.localLock = true;
    else world.busy.clear();
    return true;
  };
  const { signal } = world.stop;
  const end = await inTurn(
    run,
    { waits, why: () => undefined },
    (h) => world.events.push(h),
    signal,
    (emit) => applyService(run, emit, signal),
  );
  assert.deepEqual([end.outcome, announced], ["converged", ["add n4"]]);
  assert.deepEqual([met[0]?.local, met.at(-1)], [true, {
    local: false,
    holder: "mgmt2:7",
    changing: "members",
  }]);
  assert.deepEqual([world.told("yielded").length, world.told("runEnded").length], [0, 1]);
});
