/** The state of each protection, from sample observations and files in a temporary folder. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { track } from "../../../src/features/certs/tracked_clients.ts";
import { writeDrillRecord } from "../../../src/features/drill/record.ts";
import { here } from "../../../src/manager/local_exec.ts";
import { caState } from "../../../src/features/certs/protection.ts";
import type { Observation, Policy } from "../../../src/model/facts/observation.ts";
import type { ReadinessResult } from "../../../src/model/problems/readiness.ts";
import type { ProtectionName } from "../../../src/model/problems/protection.ts";
import { protectionsOf } from "../../../src/manager/protections.ts";
import { checkCode } from "../../../src/features/status/json_and_exit_code.ts";
import { CRON_FILE } from "../../../src/features/schedule/cron.ts";
import { heading } from "../../../src/features/schedule/schedule.ts";
import { recordUnattendedRun } from "../../../src/features/schedule/unattended_runs.ts";
import { announceWatch } from "../../../src/state/watch_presence.ts";
import { cluster, host, sick, target, unreachable } from "../../unit/core_samples.ts";
import { world } from "../../unit/engine/world.ts";
import { tempFolder } from "../../unit/temp_folder.ts";
import { assessed } from "../../unit/report/assessed.ts";

const DAY_MS = 86_400_000;
const CONFIG = "/etc/quorate/quorate.yaml";
const kv = target("n1 n2 n3", "n1 n2 n3 n4 n5");
const healthy = cluster(kv, "n1 n2 n3");

interface Given {
  readonly spares?: readonly string[];
  readonly policy?: Partial<Policy>;
  readonly seen?: Observation;
  readonly results?: readonly ReadinessResult[];
  readonly laterMs?: number;
  /** What each command on the management node prints. */
  readonly prints?: string;
}

function statesIn(
  dir: string,
  { spares = [], policy, seen = healthy, results = [], laterMs = 0, prints = "" }: Given,
) {
  const { run } = world("n1 n2 n3", "n1 n2 n3");
  return protectionsOf({
    service: { ...run.service, name: "kv" },
    outside: { ...run.outside, clock: { ...run.outside.clock, wall: () => Date.now() + laterMs } },
    target: { ...kv, spares: spares.map(host), policy: { ...kv.policy, ...policy } },
    configPath: CONFIG,
  }, {
    dir,
    seen,
    readiness: { checkedMs: 0, results },
    machine: { root: dir, sh: () => Promise.resolve(prints) },
  });
}

async function stateOf(dir: string, name: ProtectionName, given: Given = {}): Promise<string> {
  const { state, evidence, problems = [] } = (await statesIn(dir, given)).find((one) => one.name === name) ??
    assert.fail();
  return [`${state}: ${evidence}`, ...problems.map((one) => one.evidence)].join("; ");
}

Deno.test("a protection that nobody has configured needs no operator, and a broken one does", async () => {
  using dir = tempFolder();
  const protections = await statesIn(dir.path, {});
  assert.deepEqual(protections.filter(({ state }) => state !== "notConfigured").map(({ name }) => name), [
    "readiness",
  ]);
  const looked = assessed({
    plugin: "kv",
    target: kv,
    seen: healthy,
    verdict: { kind: "steady" },
    protections,
  });
  const dead = await statesIn(dir.path, {
    spares: ["n4"],
    seen: cluster(kv, "n1 n2 n3", { nodes: { n4: unreachable } }),
  });
  assert.deepEqual([checkCode(looked), checkCode({ ...looked, protections: dead })], [0, 3]);
});

Deno.test("spares are broken if one is dead or none is left, but not while one is in maintenance or joins", async () => {
  using dir = tempFolder();
  const spares = (names: string, seen: Observation) =>
    stateOf(dir.path, "spares", { spares: names.split(" "), seen });
  const hold = { token: "", by: "", why: "", cluster: "", untilMs: 0 };
  const replaced = cluster(kv, "n1 n3 n4", { nodes: { n2: unreachable } });
  assert.equal(await spares("n4 n5", healthy), "working: n4, n5 ready");
  assert.match(
    await spares("n4 n5", cluster(kv, "n1 n2 n3", { nodes: { n5: unreachable } })),
    /^broken: the spare n5 is not ready/,
  );
  assert.match(
    await spares("n4", cluster(kv, "n1 n2 n3", { nodes: { n4: { ...unreachable, hold } } })),
    /^unknown/,
  );
  assert.equal(
    await spares("n4", cluster(kv, "n1 n3 n4", { members: { n4: { role: "learner" } } })),
    "unknown: n4 is joining",
  );
  assert.equal(await spares("n4 n5", replaced), "working: n5 ready");
  assert.equal(
    await spares("n4", replaced),
    "broken: no spare is left; the spare n4 stands in for n2, which is down",
  );
  const returned = cluster(kv, "n1 n3 n4", { nodes: { n2: { fenced: "yes" } } });
  assert.equal(await spares("n4", returned), "working: n2 ready");
});

Deno.test("a failed readiness check counts for one protection, and not while a member has its own incident", async () => {
  using dir = tempFolder();
  const fails = { check: "port", result: "fails", evidence: "no", unblock: "" } as const;
  const brokenOf = async (result: ReadinessResult, seen = healthy) =>
    (await statesIn(dir.path, { spares: ["n4"], results: [result], seen })).flatMap(({ name, state }) =>
      state === "broken" ? name : []
    );
  const repair = { ...fails, node: "n2", neededFor: ["repair"] } as const;
  assert.deepEqual(await brokenOf({ ...fails, node: "n4", neededFor: ["replace"] }), ["spares"]);
  assert.deepEqual(await brokenOf({ ...fails, node: "n2", neededFor: ["replace"] }), ["readiness"]);
  assert.deepEqual(await brokenOf(repair), ["readiness"]);
  assert.deepEqual(await brokenOf(repair, cluster(kv, "n1 n2 n3", { nodes: { n2: unreachable } })), []);
  assert.deepEqual(await brokenOf(repair, cluster(kv, "n1 n2 n3", { members: { n3: sick } })), []);
});

Deno.test("a client certificate is reported in its last 30 days or its last third, until a newer one is issued", async () => {
  using dir = tempFolder();
  const issue = (days: number) =>
    track(dir.path, "kv", "app", { fromMs: Date.now(), untilMs: Date.now() + days * DAY_MS, folder: "/app" });
  const after = (days: number) => stateOf(dir.path, "clientCertificates", { laterMs: days * DAY_MS });
  await issue(9);
  assert.match(await after(5), /^working/);
  assert.match(await after(7), /^broken.*app expires on/);
  await issue(365);
  assert.match(await after(334), /^working/);
  assert.match(await after(336), /^broken.*app expires on/);
  assert.match(await after(366), /^broken.*app expired on/);
  await Deno.writeTextFile(`${dir.path}/clients/kv/app.json`, "{");
  assert.match(await after(0), /^broken.*damaged record/);
});

Deno.test("a scheduled drill is broken if it has failed or is overdue", async () => {
  using dir = tempFolder();
  const drilled = (result: "passed" | "failed") => {
    const now = new Date().toISOString();
    const checks = [{ part: "restore", subject: "", result, evidence: "wrong key" }] as const;
    return writeDrillRecord(dir.path, "kv", {
      last: { service: "kv", plugin: "kv", startedAt: now, endedAt: now, checks },
    });
  };
  const after = (days: number) =>
    stateOf(dir.path, "drill", { policy: { drill: { everyMs: 7 * DAY_MS } }, laterMs: days * DAY_MS });
  await drilled("passed");
  assert.match(await after(8), /^working/);
  assert.match(await after(10), /^broken.*the drill is overdue/);
  await drilled("failed");
  assert.match(await after(0), /^broken.*wrong key/);
});

Deno.test("a scheduler is broken if it is stopped, or runs and checks nothing", async () => {
  using dir = tempFolder();
  const scheduler = (given: Given = {}) => stateOf(dir.path, "scheduler", given);
  {
    using _watch = announceWatch(dir.path, "kv", 60_000);
    await Deno.writeTextFile(`${dir.path}/locks/kv`, "");
    assert.equal(await scheduler({ laterMs: 600_500 }), "working: watch running, last check 10 min ago");
    assert.match(await scheduler({ laterMs: DAY_MS }), /^broken.*watch running, but no run checks kv/);
  }
  assert.match(await scheduler(), /^notConfigured/);
  await Deno.mkdir(dirname(dir.path + CRON_FILE), { recursive: true });
  await Deno.writeTextFile(
    dir.path + CRON_FILE,
    heading({ config: CONFIG, state: "/", everyMs: 60_000 }, ""),
  );
  assert.match(await scheduler(), /^broken.*the cron daemon is not running/);
  assert.match(await scheduler({ prints: "yes" }), /^working: cron running, last check/);
});

Deno.test("regular unattended runs count as a scheduler, also beside an installed one that is stopped", async () => {
  using dir = tempFolder({ "locks/kv": "" });
  const scheduler = (given: Given = {}) => stateOf(dir.path, "scheduler", given);
  const recordRuns = (config: string): void => {
    for (const minutes of [2, 1, 0]) {
      using _run = recordUnattendedRun(
        dir.path,
        [config],
        [{ config, service: "kv" }],
        Date.now() - minutes * 60_000,
      );
    }
  };
  recordRuns("/etc/quorate/other.yaml");
  assert.match(await scheduler(), /^notConfigured: none seen yet; a crontab line shows after its third run/);
  recordRuns(CONFIG);
  assert.match(await scheduler(), /^working: your own scheduler runs `apply` every 60 s, last check/);
  assert.match(
    await scheduler({ laterMs: 600_000 }),
    /^notConfigured: none: your own scheduler no longer runs/,
  );

  await Deno.mkdir(dirname(dir.path + CRON_FILE), { recursive: true });
  await Deno.writeTextFile(
    dir.path + CRON_FILE,
    heading({ config: CONFIG, state: "/", everyMs: 60_000 }, ""),
  );
  assert.match(await scheduler(), /^working: your own scheduler/);
  assert.match(await scheduler({ laterMs: 600_000 }), /^broken.*the cron daemon is not running/);

  await Deno.remove(dir.path + CRON_FILE);
  await Deno.utime(`${dir.path}/locks/kv`, 1_000, 1_000);
  assert.match(await scheduler(), /^broken.*your own scheduler runs .*, but no run checks kv/);
});

Deno.test("a signer's command is searched for as the shell would", async () => {
  using dir = tempFolder();
  const { run } = world("n1 n2 n3", "n1 n2 n3");
  const stateWith = async (program: string): Promise<string> => {
    const service = Object.assign({ ...run.service }, { certificates: { issue: { command: [program] } } });
    const outside = { ...run.outside, here };
    return (await caState({ ...run, service, outside, configPath: `${dir.path}/quorate.yaml` })).state;
  };
  assert.deepEqual([await stateWith("sh"), await stateWith("./sign")], ["working", "broken"]);
  await Deno.writeTextFile(`${dir.path}/sign`, "", { mode: 0o755 });
  assert.equal(await stateWith("./sign"), "working");
});
