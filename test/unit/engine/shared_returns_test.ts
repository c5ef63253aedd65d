/** Managers tell each other that a member has come back by leaving notes on the nodes. */
import assert from "node:assert/strict";
import type { ReturnNotes, ServiceRun } from "../../../src/engine/outside.ts";
import { shareReturns } from "../../../src/engine/memory/shared_returns.ts";
import type { Memory } from "../../../src/model/facts/observation.ts";
import { cluster, sick, target, unreachable } from "../core_samples.ts";

const NOW = 1_000_000;
const counting: Memory = {
  attempts: {},
  down: { n3: { forMs: 90_000, sinceMs: NOW - 100_000, seenMs: NOW - 10_000 } },
};

const none = { n1: Infinity, n2: Infinity, n3: Infinity };

/** A node that is not in `ages` can neither store nor provide a note. */
async function share(isBack: boolean, ages: Record<string, number>, memory = counting, paused = false) {
  const t = target("n1 n2 n3", "n1 n2 n3", { paused });
  const written: string[] = [];
  const returns: ReturnNotes = {
    write: (on, node) => Promise.resolve(ages[on] !== undefined && written.push(`${node} on ${on}`) > 0),
    ageMs: (on) => Promise.resolve(ages[on]),
  };
  const run = { target: t, outside: { returns, clock: { wall: () => NOW } } } as ServiceRun;
  const seen = cluster(t, "n1 n2 n3", isBack ? {} : { members: { n3: sick }, nodes: { n3: unreachable } });
  const shared = await shareReturns(run, seen, memory, isBack ? { attempts: {} } : memory);
  return { written, down: shared.memory.down, warnings: shared.warnings };
}

Deno.test("a member's return is recorded on every healthy member's node, unless the service is paused", async () => {
  assert.deepEqual((await share(true, none)).written, ["n3 on n1", "n3 on n2", "n3 on n3"]);
  assert.deepEqual((await share(true, none, counting, true)).written, []);
  assert.deepEqual((await share(true, none, { attempts: {} })).written, []);
});

Deno.test("a recorded return restarts the downtime count only if it is newer than that count", async () => {
  assert.deepEqual((await share(false, { n1: 500_000, n2: 50_000 })).down, {
    n3: { forMs: 0, sinceMs: NOW, seenMs: NOW },
  });
  assert.deepEqual((await share(false, { n1: 101_000 })).down, counting.down);
  assert.deepEqual((await share(false, none)).down, counting.down);
});

Deno.test("a warning is given only if no node can store or provide the record of a return", async () => {
  assert.match((await share(true, {})).warnings.join(), /could not note the return of n3 on n1, n2, n3/);
  assert.match((await share(false, {})).warnings.join(), /could not read on n1, n2 whether .* n3 return/);
  for (const isBack of [true, false]) assert.deepEqual((await share(isBack, { n2: Infinity })).warnings, []);
});
