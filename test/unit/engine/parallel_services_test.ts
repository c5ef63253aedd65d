import assert from "node:assert/strict";
import type { Clock } from "../../../src/engine/outside.ts";
import { shuffled, sideBySide } from "../../../src/manager/parallel.ts";

/** A fake clock whose sleeps end only when the test ends them. */
function handClock() {
  const sleepers = new Set<() => void>();
  const clock: Clock = {
    now: () => 0,
    wall: () => 0,
    sleep: (_, signal) =>
      new Promise((resolve) => {
        sleepers.add(resolve);
        signal?.addEventListener("abort", () => {
          sleepers.delete(resolve);
          resolve();
        });
      }),
  };
  return { clock, wake: () => sleepers.forEach((one) => one()), asleep: () => sleepers.size };
}
const turn = () => new Promise<void>((resolve) => setTimeout(resolve));

Deno.test("parallel work respects its limit, runs every item, and keeps the order of results", async () => {
  const { clock, asleep } = handClock();
  let now = 0;
  let most = 0;
  const results = await sideBySide([1, 2, 3, 4, 5], 2, clock, async (item) => {
    most = Math.max(most, ++now);
    await turn();
    now--;
    if (item === 3) throw new Error("three");
    return item * 10;
  });
  assert.equal(most, 2);
  assert.deepEqual(results.map((r) => r.status === "fulfilled" ? r.value : r.reason.message), [
    10,
    20,
    "three",
    40,
    50,
  ]);
  assert.equal(asleep(), 0, "no timer is left");
});

Deno.test("a hanging service does not hold up the others, even with a limit of one", async () => {
  const { clock, wake } = handClock();
  const hang = Promise.withResolvers<string>();
  const begun: string[] = [];
  const all = sideBySide(["hangs", "b", "c"], 1, clock, (name) => {
    begun.push(name);
    return name === "hangs" ? hang.promise : Promise.resolve(name);
  });
  await turn();
  assert.deepEqual(begun, ["hangs"]);
  wake();
  await turn();
  assert.deepEqual(begun, ["hangs", "b", "c"]);
  hang.resolve("at last");
  assert.deepEqual((await all).map((r) => r.status === "fulfilled" && r.value), ["at last", "b", "c"]);
});

Deno.test("shuffled returns each item once, in random order", () => {
  const dice = [0.99, 0.5, 0];
  assert.deepEqual(shuffled(["a", "b", "c"], () => dice.shift() ?? 0), ["c", "b", "a"]);
  assert.deepEqual(shuffled([1, 2, 3]).toSorted(), [1, 2, 3]);
});
