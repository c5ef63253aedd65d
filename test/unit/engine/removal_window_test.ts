/** S9 holds over runs that follow each other quickly. */
import assert from "node:assert/strict";
import { target } from "../core_samples.ts";
import { ends, World } from "./world.ts";

const shrinking = () => new World(target("n3", "n1 n2 n3", { removalWindowMs: 60_000 }), "n1 n2 n3");
const removedAt = (world: World) => {
  const times: number[] = [];
  world.onRun = (command) => void (command.startsWith("remove") && times.push(world.now));
  return times;
};

Deno.test("S9: a run that starts right after another one waits for the end of the window", async () => {
  const w = shrinking();
  const times = removedAt(w);
  await ends(w, "unfinished", 1);
  await ends(w, "converged", 1);
  assert.equal(times.length, 2);
  assert.ok(times[1]! >= 60_000, `removed at ${times}`);
  assert.equal(w.told("warned").length, 1);
});

Deno.test("S9: under a one-minute timer no run waits", async () => {
  const w = shrinking();
  await ends(w, "unfinished", 1);
  w.now = 60_000;
  await ends(w, "converged", 1);
  assert.deepEqual(w.told("warned"), []);
});

Deno.test("S9: a clock that was set back does not stop removals", async () => {
  const w = shrinking();
  w.memory = { attempts: {}, removals: { done: 1, votersAtStart: 3, sinceMs: 1_800_000_000_000 } };
  await ends(w, "unfinished", 1);
});
