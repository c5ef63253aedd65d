/** From the checks and events of runs to lanes, quorum spans and incidents. */
import assert from "node:assert/strict";
import { commandLine } from "../../../../src/features/history/origin.ts";
import type { History } from "../../../../src/features/history/types.ts";
import { settingChangeText } from "../../../../src/model/settings/settings.ts";
import { announceWatch } from "../../../../src/state/watch_presence.ts";
import { servicePaths } from "../../../../src/state/paths.ts";
import { tempFolder } from "../../../unit/temp_folder.ts";
import { cluster, configWith, CRASHED, Night, OUTAGE, START_MS } from "./kit.ts";

const test = (name: string, body: (night: Night) => Promise<void> | void): void =>
  Deno.test(name, async () => {
    using dir = tempFolder();
    const night = new Night(dir.path);
    await body(night);
    assert.deepEqual(night.errors, []);
  });
const spans = ({ quorum }: History): string =>
  quorum.map(({ state, fromMs, toMs }) => `${state} ${(toMs - fromMs) / 1000}`).join(", ");
const texts = ({ entries }: Pick<History, "entries">): readonly string[] => entries.map(({ text }) => text);
const stored = ({ dir }: Night): string => Deno.readTextFileSync(servicePaths(dir, "kv").history);

test("an incident has its cause, and the times with a reduced margin and without a quorum", async (night) => {
  night.check(0);
  night.check(60, cluster({ n2: CRASHED }));
  night.check(30, cluster({ n2: CRASHED, n3: { reached: false } }), OUTAGE);
  night.change(
    night.check(35, cluster({ n2: CRASHED, n3: { reached: false } })),
    "restart",
    "n2",
    cluster({ n3: { reached: false } }),
  );
  night.check(9);
  night.check(60);
  const history = await night.history();
  const [incident, ...others] = history.incidents;
  assert.equal(spans(history), "full 60, reduced 30, lost 40, reduced 10, full 60");
  assert.ok(incident && others.length === 0);
  const { id, lastHealthyMs, reducedMs, lostMs, ongoing, planned } = incident;
  assert.deepEqual([id, lastHealthyMs, reducedMs, lostMs, ongoing, planned], [
    "20260131-030100",
    START_MS,
    40_000,
    40_000,
    false,
    false,
  ]);
  assert.match(incident.cause, /^n2 is unhealthy: .*panic: boom; n3 is unreachable/);
  assert.ok(texts(incident).includes("`quorate apply` (ops@mgmt) began: restart n2"));
  assert.deepEqual(texts(incident).filter((text) => / is healthy/.test(text)), [
    "n2 is healthy",
    "n3 is healthy; Quorate did not start or repair it",
  ]);
  assert.deepEqual(history.lanes[0]?.spans.map(({ health }) => health), ["healthy", "noQuorum", "healthy"]);

  const late = await night.history(START_MS + 100_000);
  assert.equal(spans(late), "lost 30, reduced 10, full 60");
  assert.deepEqual(late.incidents, history.incidents);
});

test("a replacement ends its incident only when the margin is back", async (night) => {
  night.check(0);
  const run = night.check(60, cluster({ n3: { reached: false } }));
  night.change(run, "replace", "n3→n4", cluster({}, ["n1", "n2"]), cluster({}, ["n1", "n2", "n4"]));
  const history = await night.history();
  assert.deepEqual(history.incidents.map(({ reducedMs }) => reducedMs), [10_000]);
  assert.equal(history.incidents[0]?.entries.at(-1)?.text, "replace n3 with n4: done in 11.0s");
  assert.equal(history.lanes.find(({ member }) => member === "n3")?.spans.at(-1)?.toMs, START_MS + 65_000);
});

test("a stop by Quorate is planned, unless another member fails or the change does", async (night) => {
  const run = night.check(0);
  night.change(run, "repairConfig", "n2", cluster({ n2: CRASHED }), cluster());
  night.change(run, "repairConfig", "n2", cluster({ n3: CRASHED }), cluster());
  night.emit(run, 1, { event: "changeStarted", case: "repairConfig", subject: "n3", steps: [] });
  run.checked(cluster({ n3: CRASHED }), undefined);
  const failure = { on: "n3", what: "it exited", output: "first\nbad flag\n", next: "" };
  night.emit(run, 2, {
    event: "stepFailed",
    step: { id: "", title: "start", index: 1, total: 1 },
    ms: 0,
    failure,
  });
  night.emit(run, 0, { event: "undone", step: "stop:n3", ok: true, detail: "" });
  const findings = [{ kind: "says", topic: "log", text: "unknown flag" }] as const;
  const diagnoses = [{ node: "n3", findings, peers: [], gaps: [] }];
  night.emit(run, 0, { event: "runEnded", outcome: "failed", changed: 0, ms: 0, diagnoses });
  const { incidents } = await night.history();
  assert.deepEqual(incidents.map(({ planned, ongoing }) => [planned, ongoing]), [[true, false], [
    false,
    false,
  ], [false, true]]);
  assert.match(incidents[2]?.cause ?? "", /^during a change by Quorate, n3 .*\(diagnosis: unknown flag\)$/);
  assert.ok(
    texts({ entries: incidents[2]?.entries ?? [] }).includes(
      "reconfigure n3: failed after 2.0s: start: it exited; Quorate undid the step stop:n3",
    ),
  );
});

test("the history marks each backup once, and its copy only if the copy fails", async (night) => {
  const run = night.check(0);
  for (const subject of ["backup on n2", "copy to /a", "backup on n3"]) night.change(run, "task", subject);
  night.emit(run, 0, { event: "changeStarted", case: "task", subject: "copy to /b", steps: [] });
  night.emit(run, 1, { event: "runEnded", outcome: "failed", changed: 1, ms: 0, why: "no room" });
  const marks = async (sinceMs: number) =>
    (await night.history(sinceMs)).marks.map((m) => `${m.kind} ${m.text}`);
  const later = ["backup backup on n3: done in 1.0s", "backup copy to /b: failed after 1.0s: no room"];
  assert.deepEqual(await marks(START_MS), ["backup backup on n2: done in 1.0s", ...later]);
  assert.deepEqual(await marks(START_MS + 2000), later);
});

test("a quorum that is not proven lost is unknown", async (night) => {
  night.check(0);
  night.check(60, cluster({ n2: { reached: false }, n3: { reached: false } }));
  night.check(2);
  assert.equal(spans(await night.history()), "full 60, unknown 2");
});

test("a boot, a new process, a version, a leader and a mask are recorded", async (night) => {
  const on = (boot: string, run: string) => ({ boot, activity: { run, workBytes: 0 } });
  const unit = { ...cluster().nodes.n1!.unit, load: "masked" } as const;
  night.check(0, cluster({ n2: on("a", "1"), n3: on("a", "1") }, undefined, { n3: { version: "3.5.1" } }));
  night.check(
    60,
    cluster({ n1: { unit }, n2: on("b", "2"), n3: on("a", "2") }, undefined, {
      n1: { leader: false },
      n3: { version: "3.6.0", leader: true },
    }),
  );
  assert.deepEqual(texts(await night.history()).slice(1), [
    "the unit on n1 was masked",
    "the host n2 has rebooted",
    "the process of n3 has restarted since the check before",
    "n3 runs version 3.6.0, before 3.5.1",
    "n3 is the leader",
  ]);
});

test("the history does not grow for a steady cluster or a repeated refusal", (night) => {
  night.check(0);
  const steady = stored(night);
  for (let run = 0; run < 20; run++) night.check(60).started();
  assert.equal(stored(night), steady);
  for (let run = 0; run < 20; run++) {
    const refusals = [{ rule: "S4", evidence: `n2 has been down for ${run} min`, unblock: "" }] as const;
    night.emit(night.check(60, cluster({ n2: { ...CRASHED, lastError: `try ${run}` } })), 0, {
      event: "refused",
      refusals,
    });
  }
  assert.equal(stored(night).trim().split("\n").length, 3);
});

test("the history records each new error of a stopped member once, up to a limit", async (night) => {
  night.check(0);
  for (const lastError of ["panic: boom", "no room", "no room", ..."abcdefghijklmnop"]) {
    night.check(60, cluster({ n2: { ...CRASHED, lastError } }));
  }
  const errors = texts(await night.history()).filter((text) => text.includes("has failed"));
  assert.deepEqual([errors.slice(0, 2), errors.length], [["n2 has failed: no room", "n2 has failed: a"], 10]);
});

test("the time without checks is unknown, also at the end, and a slow timer is learned", async (night) => {
  for (const pauseS of [0, 60, 900, 900, 900, 900, 4000]) night.check(pauseS);
  night.nowMs += 5_000_000;
  const history = await night.history();
  assert.equal(spans(history), "full 60, unknown 900, unknown 900, full 1800, unknown 4000, unknown 5000");
  assert.deepEqual(history.incidents, []);
  assert.equal(history.lanes[0]?.spans.at(-1)?.health, "unknown");
});

test("a short time between two processes of watch is unknown", async (night) => {
  night.nowMs = Date.now() - 20_000;
  night.check(0);
  using _watch = announceWatch(night.dir, "kv", 3_000);
  night.check(21);
  night.check(3);
  assert.equal(spans(await night.history()), "unknown 21, full 3");
});

test("an edit of the config is recorded once, without its secrets", (night) => {
  const edited = (secret: string, members: string, top = "") =>
    configWith(
      `members: [${members}], options: { env: { ETCD_AUTH_TOKEN: ${secret} } }`,
      `alerts: { webhook: "https://chat.example/${secret}", command: [/bin/notify, ${secret}] }, ${top}`,
    );
  assert.deepEqual(night.run(0, edited("hunter2", "n1, n2, n3")).started(), []);
  const next = edited("hunter3", "n1, n2, n4", "ssh: { port: 2222 }");
  assert.deepEqual(night.run(1, next).started().map(settingChangeText), [
    "members: [n1, n2, n3] → [n1, n2, n4]",
    "options.env.ETCD_AUTH_TOKEN: (secret)",
    "alerts.webhook: (secret)",
    "alerts.command: (secret)",
    "ssh.port: (not set) → 2222",
  ]);
  assert.deepEqual(night.run(1, next).started(), []);
  assert.doesNotMatch(
    stored(night) + Deno.readTextFileSync(servicePaths(night.dir, "kv").lastCheck),
    /hunter/,
  );
});

test("a secret that a host quotes is not recorded", (night) => {
  const quoted = `bad URL htp://mon:hunter@0.0.0.0:2381 ${"x".repeat(300)} password=hunter`;
  const run = night.check(0, cluster({ n2: { ...CRASHED, lastError: quoted } }));
  night.check(1, cluster({ n2: { ...CRASHED, lastError: "token=hunter is invalid" } }));
  night.emit(run, 0, { event: "changeStarted", case: "repairCrashed", subject: "n2", steps: [] });
  const failure = { on: "n2", what: "it exited", output: quoted, next: "" };
  night.emit(run, 0, {
    event: "stepFailed",
    step: { id: "", title: "", index: 1, total: 1 },
    ms: 0,
    failure,
  });
  night.emit(run, 0, { event: "refused", refusals: [{ rule: "S8", evidence: quoted, unblock: "" }] });
  night.emit(run, 0, { event: "runEnded", outcome: "failed", changed: 0, ms: 0 });
  assert.equal(stored(night).match(/\(hidden\)/g)?.length, 7);
  assert.doesNotMatch(stored(night), /hunter/);
});

Deno.test("the history records a command line without its secrets", () => {
  const line = commandLine([
    "restore",
    "https://me:hunter@s3.example/a",
    "--why",
    "token=hunter",
    "--",
    "x",
    "hunter",
  ]);
  assert.equal(line, "quorate restore (secret) --why (secret) -- …");
});

test("an unstable service has one incident although all voters are healthy, and marks", async (night) => {
  const recent = [{ kind: "election", count: 5, sinceMs: START_MS, atMs: START_MS + 60_000 }] as const;
  const stable = { checkedMs: START_MS + 60_000, recent, added: [] };
  const unstable = { ...stable, unstable: { sinceMs: START_MS, untilMs: Infinity } };
  night.check(0);
  night.check(60, { ...cluster(), stability: { ...unstable, added: recent } });
  night.check(60);
  night.check(60, { ...cluster(), stability: unstable });
  night.check(60, { ...cluster(), stability: stable });
  const { incidents, marks } = await night.history();
  assert.deepEqual(
    incidents.map(({ cause, fromMs, toMs, ongoing }) => [cause, toMs - fromMs, ongoing]),
    [["the service is unstable: 5 elections in the last 1 min", 180_000, false]],
  );
  assert.deepEqual(texts({ entries: marks }), ["5 elections since 2026-01-31 03:00:00"]);
});
