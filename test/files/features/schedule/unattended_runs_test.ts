import assert from "node:assert/strict";
import {
  observedScheduleOf,
  observedSchedules,
  recordUnattendedRun,
  rhythmOf,
} from "../../../../src/features/schedule/unattended_runs.ts";
import { tempFolder } from "../../../unit/temp_folder.ts";

const MINUTE_MS = 60_000;
const kv = { config: "/home/sre/quorate.yaml", service: "kv" };

const intervals: readonly (readonly [string, readonly number[], number | undefined])[] = [
  ["three runs of cron", [0, 61, 120], 60],
  ["cron after two runs by hand", [0, 7, 31, 91, 151], 60],
  ["cron with a run by hand in between", [0, 60, 120, 135, 180], 60],
  ["an hourly job", [0, 3600, 7200], 3600],
  ["a timer with a random delay", [0, 75, 122, 190, 240], 60],
  ["a loop with a short pause", Array.from({ length: 20 }, (_, index) => 5 * index), 5],
  ["two runs", [0, 600], undefined],
  ["a script that runs apply five times", [0, 3, 6, 9, 12], undefined],
  ["a few runs by hand", [0, 40, 300, 380, 1500], undefined],
];

for (const [situation, starts, everyS] of intervals) {
  Deno.test(`rhythmOf() finds ${everyS === undefined ? "no schedule" : "the interval"} in ${situation}`, () =>
    assert.equal(rhythmOf(starts.map((seconds) => 1000 * seconds))?.everyMs, everyS && 1000 * everyS));
}

/** Records finished runs that have started so many minutes ago. */
function ran(dir: string, service: typeof kv, ...minutesAgo: readonly number[]): void {
  for (const minutes of minutesAgo) {
    using _run = recordUnattendedRun(dir, [service.service], [service], Date.now() - minutes * MINUTE_MS);
  }
}

const isActiveAfter = (dir: string, minutes: number): boolean | undefined =>
  observedScheduleOf(dir, kv, Date.now() + minutes * MINUTE_MS)?.isActive;

Deno.test("a schedule ends when its runs stop, but not during a long run", () => {
  using dir = tempFolder();
  ran(dir.path, kv, 3, 2, 1);
  assert.deepEqual([isActiveAfter(dir.path, 0), isActiveAfter(dir.path, 10)], [true, false]);
  using _long = recordUnattendedRun(dir.path, [kv.service], [kv], Date.now());
  assert.deepEqual([isActiveAfter(dir.path, 30), isActiveAfter(dir.path, 24 * 60)], [true, false]);
});

Deno.test("a run by hand does not revive a schedule that has ended long ago", () => {
  using dir = tempFolder();
  ran(dir.path, kv, 602, 601, 600, 0);
  assert.equal(isActiveAfter(dir.path, 0), false);
});

Deno.test("a schedule covers only the services that its runs apply", () => {
  using dir = tempFolder();
  ran(dir.path, { ...kv, service: "other" }, 2, 1, 0);
  ran(dir.path, { ...kv, config: "/home/sre/rehearsal.yaml" }, 2, 1, 0);
  assert.equal(isActiveAfter(dir.path, 0), undefined);
});

Deno.test("a record stays small, is replaced if it is damaged, and is removed when it is long unused", () => {
  using dir = tempFolder();
  const folder = `${dir.path}/unattended`;
  ran(dir.path, kv, ...Array.from({ length: 200 }, (_, index) => 200 - index));
  const [{ name } = assert.fail()] = Deno.readDirSync(folder);
  assert.ok(Deno.statSync(`${folder}/${name}`).size < 1_000);

  Deno.writeTextFileSync(`${folder}/${name}`, "x".repeat(5_000));
  assert.deepEqual(observedSchedules(dir.path, Date.now()), []);
  ran(dir.path, kv, 2, 1, 0);
  assert.equal(isActiveAfter(dir.path, 0), true);

  Deno.utimeSync(`${folder}/${name}`, 1_000, 1_000);
  ran(dir.path, { ...kv, service: "other" }, 0);
  assert.ok([...Deno.readDirSync(folder)].every((entry) => entry.name !== name));
});

Deno.test("a state directory that cannot be written does not fail the run", () => {
  using dir = tempFolder({ state: "a file" });
  assert.equal(recordUnattendedRun(`${dir.path}/state`, [], [kv], Date.now()), undefined);
});
