/** How long a member counts as down. */
import assert from "node:assert/strict";
import type { Memory } from "../../../src/model/facts/observation.ts";
import type { Freeze } from "../../../src/classify/input.ts";
import { Random } from "../../../src/sim/random.ts";
import { afterPreparation, isDown, nextDue, withDowntime } from "../../../src/classify/spares/downtime.ts";
import { memoryOf } from "../../../src/state/memory_format.ts";
import { cluster, down, input, sick, target } from "../core_samples.ts";

/**
 * A manager that finds n3 down in each check, and reloads its memory from the text of the state file. Times
 * are in minutes.
 */
class Checks {
  memory: Memory = { attempts: {} };
  freezes: readonly Freeze[] = [];
  readonly target;
  constructor(replaceAfter = 10) {
    this.target = target("n1 n2 n3", "n1 n2 n3", { replaceAfterMs: replaceAfter * 60_000 });
  }
  at(minute: number) {
    const t = this.target;
    const seen = cluster(t, "n1 n2 n3", { members: { n3: sick }, nodes: { n3: down } });
    const { memory, freezes } = this;
    const next = withDowntime(input(t, seen, { memory, freezes, wallMs: minute * 60_000 }), t.desired);
    this.memory = memoryOf(JSON.stringify(next)) ?? assert.fail("the state file cannot be read");
    return this.memory.down!.n3!.forMs / 60_000;
  }
}
function counts(...minutes: number[]) {
  const checks = new Checks();
  return minutes.map((minute) => checks.at(minute));
}

Deno.test("a long pause of the manager restarts the count", () => {
  assert.deepEqual(counts(0, 4, 8, 12, 600, 601), [0, 4, 8, 12, 0, 1]);
});

Deno.test("a slow timer reaches replaceAfter in its fourth run, however long its runs take", () => {
  assert.deepEqual(counts(0, 60, 125, 180), [0, 0, 0, 10]);
  assert.deepEqual(counts(0, 1, 60, 61, 120, 121, 180), [0, 1, 0, 1, 0, 1, 10]);
});

Deno.test("every schedule with a random delay completes the count, and none does so early", () => {
  const random = new Random(1);
  for (const replaceAfter of [0.5, 2, 10, 60]) {
    for (const every of [1, 2, 3, 5, 6, 10, 15, 60]) {
      for (let trial = 0; trial < 10; trial++) {
        const checks = new Checks(replaceAfter);
        const what = `replaceAfter ${replaceAfter}m, every ${every}m`;
        const latest = 2 * Math.max(replaceAfter, 12) + 5 * every;
        let minute = 0;
        for (let run = 1; checks.at(minute) < replaceAfter; run++) {
          minute = every * (run + random.int(0, 100) / 1000);
          assert.ok(minute <= latest, what);
        }
        assert.ok(minute >= replaceAfter, what);
      }
    }
  }
});

Deno.test("a slow snapshot does not restart the count, and a quick one counts", () => {
  for (const [ended, expected] of [[12, 6], [6, 7]] as const) {
    const checks = new Checks();
    checks.at(0);
    checks.at(5);
    checks.memory = afterPreparation(checks.memory, ended * 60_000, checks.target.policy);
    assert.equal(checks.at(ended + 1), expected);
    assert.equal(checks.memory.down!.n3!.sinceMs, 0, "the snapshot can be reused");
  }
});

Deno.test("watch checks often enough to keep the count going, although each check takes time", () => {
  for (const replaceAfter of [2, 5, 10]) {
    const checks = new Checks(replaceAfter);
    let minute = 0;
    while (checks.at(minute) < replaceAfter) {
      minute = nextDue(checks.memory, checks.target.policy) / 60_000 + 0.35;
      assert.ok(minute < replaceAfter + 0.5, `replaceAfter ${replaceAfter}m`);
    }
  }
});

Deno.test("withDowntime() does not count the time in which the manager was frozen", () => {
  const checks = new Checks();
  checks.at(0);
  checks.freezes = [{ fromMs: 60_000, toMs: 240_000 }];
  assert.deepEqual([checks.at(5), checks.at(6)], [2, 3]);
  checks.freezes = [...checks.freezes, { fromMs: 360_000, toMs: 3_600_000 }];
  assert.equal(checks.at(60), 0, "a long freeze restarts the count");
});

Deno.test("nextDue() makes a short replaceAfter take its full time, and little more", () => {
  const checkMs = 100;
  for (const replaceAfterMs of [1_000, 3_000, 30_000]) {
    const checks = new Checks(replaceAfterMs / 60_000);
    let nowMs = 0;
    while (checks.at(nowMs / 60_000) < replaceAfterMs / 60_000) {
      nowMs = nextDue(checks.memory, checks.target.policy) + checkMs;
    }
    assert.ok(nowMs >= replaceAfterMs && nowMs <= replaceAfterMs + 2 * checkMs + 1, `${nowMs} ms`);
  }
});

Deno.test("a state file with the former list of long gaps opens", () => {
  const checks = new Checks();
  checks.memory = memoryOf(
    '{"attempts":{},"down":{"n3":{"forMs":0,"sinceMs":0,"seenMs":0,"longGaps":[81185]}}}',
  )!;
  assert.equal(checks.at(1), 1);
});

Deno.test("a full system disk counts as down on a node that must join, but not on a healthy member", () => {
  const t = target("n1 n2 n3", "n1 n2 n3");
  const full = { nodes: { n3: { noRoomIn: "/var/lib" } } };
  const isN3Down = (members: string, over = {}) => isDown(input(t, cluster(t, members, over)), t.desired[2]!);
  assert.equal(isN3Down("n1 n2", full), true);
  assert.equal(isN3Down("n1 n2"), false);
  assert.equal(isN3Down("n1 n2 n3", full), false);
});
