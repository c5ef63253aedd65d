/**
 * Tests time windows in which no scheduled run occurs, and time zones on which the runtime and the machine
 * disagree.
 */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { here } from "../../../../src/manager/local_exec.ts";
import { windowLengthMs, zoneOffset } from "../../../../src/model/policy/time_window.ts";
import { localMachine } from "../../../../src/features/schedule/protection.ts";
import { protectionsOf } from "../../../../src/manager/protections.ts";
import { CRON_FILE } from "../../../../src/features/schedule/cron.ts";
import type { ManagementNode } from "../../../../src/features/protection_sources.ts";
import { heading } from "../../../../src/features/schedule/schedule.ts";
import { announceWatch } from "../../../../src/state/watch_presence.ts";
import { cluster, target } from "../../../unit/core_samples.ts";
import { world } from "../../../unit/engine/world.ts";
import { tempFolder } from "../../../unit/temp_folder.ts";

const HOUR_MS = 3_600_000;
const CONFIG = "/etc/quorate/quorate.yaml";
const JANUARY = Date.UTC(2025, 0, 10, 23);
const kv = target("n1 n2 n3");

/** The problems of the protections `reboots` and `defrag`, if both have this window. */
async function problems(
  dir: string,
  window: string,
  sh: ManagementNode["sh"] = () => Promise.resolve(""),
): Promise<string> {
  const { run } = world("n1 n2 n3", "n1 n2 n3");
  const defrag = { unusedPercent: 45, minSizeMiB: 0, compact: false, window };
  const all = await protectionsOf({
    service: run.service,
    outside: { ...run.outside, clock: { ...run.outside.clock, wall: () => JANUARY } },
    target: { ...kv, policy: { ...kv.policy, reboot: { window }, defrag } },
    configPath: CONFIG,
  }, { dir, seen: cluster(kv, "n1 n2 n3"), readiness: undefined, machine: { root: dir, sh } });
  return all.filter(({ name }) => name === "reboots" || name === "defrag")
    .flatMap(({ state, problems = [] }) =>
      state === "working" ? [] : [state, ...problems.map((one) => one.evidence)]
    ).join("\n");
}

Deno.test("a window that is shorter than the interval is reported, unless cron starts a run in it", async () => {
  using dir = tempFolder();
  {
    using _watch = announceWatch(dir.path, kv.service, 6 * HOUR_MS);
    assert.match(
      await problems(dir.path, "02:00-05:00"),
      /reboot.window is open for 3 h[^]*defrag.window .* every 6 h/,
    );
    assert.equal(await problems(dir.path, "22:00-04:00"), "");
  }
  await Deno.mkdir(dirname(dir.path + CRON_FILE), { recursive: true });
  await Deno.writeTextFile(
    dir.path + CRON_FILE,
    heading({ config: CONFIG, state: "/", everyMs: 6 * HOUR_MS }, ""),
  );
  const inUtc = (hour: number): string => new Date(2025, 0, 10, hour).toISOString().slice(11, 16);
  assert.match(await problems(dir.path, `${inUtc(2)}-${inUtc(5)}`), /the runs can miss it/);
  assert.equal(await problems(dir.path, `Sun ${inUtc(5)}-${inUtc(8)}`), "");
});

Deno.test("a time zone is reported if the machine has another offset for it", async () => {
  using dir = tempFolder();
  const window = "02:00-05:00 America/Vancouver";
  const { sh } = localMachine(here);
  assert.match(
    await problems(dir.path, window, () => Promise.resolve("-0700\n")),
    /offset -0800 for America\/Vancouver, but .* has -0700/,
  );
  assert.equal(await problems(dir.path, window, sh), "");
  // Run the machine's real `date` with the rules of a different time zone.
  assert.match(
    await problems(dir.path, window, (line) => sh(line.replaceAll("Vancouver", "Denver"))),
    /has -0700/,
  );
  assert.equal(await problems(dir.path, window, (line) => sh(line.replaceAll("Vancouver", "Nowhere"))), "");
});

Deno.test("lengths and offsets of time windows are correct across midnight", () => {
  assert.deepEqual(["23:00-01:30", "00:00-24:00"].map(windowLengthMs), [2.5 * HOUR_MS, 24 * HOUR_MS]);
  const offsets = ["Asia/Kolkata", "America/St_Johns", "Europe/London", "UTC"];
  assert.deepEqual(offsets.map((zone) => zoneOffset(`02:00-05:00 ${zone}`, JANUARY)?.offset), [
    "+0530",
    "-0330",
    "+0000",
    undefined,
  ]);
});
