/** The snapshots of a change that keeps failing, in a real state directory. */
import assert from "node:assert/strict";
import { anyVoter, fetch, nothing, run, sh, step } from "../../../mod.ts";
import { RunMemory } from "../../../src/engine/memory/run_memory.ts";
import { snapshotOfEarlierTry } from "../../../src/engine/change/snapshot_reuse.ts";
import type { Happening } from "../../../src/model/runs/event.ts";
import { memberOn } from "../../../src/model/facts/observation.ts";
import { listSnapshots } from "../../../src/state/snapshots.ts";
import { fileStore } from "../../../src/state/store.ts";
import { cluster, host, sick } from "../../unit/core_samples.ts";
import { world } from "../../unit/engine/world.ts";
import { tempFolder } from "../../unit/temp_folder.ts";

const harmless = { on: anyVoter(), effect: nothing, idempotent: true } as const;
const steps = [
  step("snapshot", run(sh`save`), harmless),
  step("fetch-snapshot", fetch("/file", "snapshot"), harmless),
  { ...step("freeze", run(sh`false`), harmless), custom: true } as const,
];

/** Returns a function that begins a removal, and says whether that has taken a snapshot. */
function removals(dir: string, emit: (happening: Happening) => void = () => {}) {
  const { run, target } = world("n1 n2");
  const store = fileStore(dir, "kv");
  const stored = new RunMemory(store, undefined);
  return async (
    node: string,
    { members = "n1 n2 n3", laterMs = 1_000, dead = "" } = {},
  ): Promise<boolean> => {
    const clock = { ...run.outside.clock, wall: () => Date.now() + laterMs };
    const seen = cluster(target, members, { members: { [dead]: sick } });
    const change = {
      case: "remove",
      member: memberOn(seen, node) ?? assert.fail(),
      node: host(node),
    } as const;
    await stored.read();
    const state = { run: { ...run, outside: { ...run.outside, store, clock } }, stored, emit };
    if (await snapshotOfEarlierTry(state, change, seen, steps)) return false;
    await (await store.snapshot("snapshot")).keep(10);
    return true;
  };
}

Deno.test("only the same change with the same voters in the same health reuses a snapshot", async () => {
  using folder = tempFolder({});
  const takes = removals(folder.path);
  assert.deepEqual([await takes("n3"), await takes("n3"), await takes("n3")], [true, false, false]);
  assert.deepEqual([await takes("n3", { dead: "n3" }), await takes("n3", { dead: "n3" })], [true, false]);
  assert.ok(await takes("n2"));
  assert.ok(await takes("n2", { members: "n1 n2 n3 n4" }));
});

Deno.test("a change that fails for days renews its snapshot, and pushes out no older one", async () => {
  using folder = tempFolder({});
  const events: string[] = [];
  const takes = removals(folder.path, ({ event }) => events.push(event));
  await takes("n2");
  const [earlier] = await listSnapshots(folder.path, "kv");
  for (let round = 0; round < 12; round++) assert.ok(await takes("n3", { laterMs: 7_200_000 }));
  const kept = await listSnapshots(folder.path, "kv");
  assert.deepEqual([kept.length, kept.at(-1)], [3, earlier]);
  assert.deepEqual(events, Array(10).fill("deleting"));
});
