/** Tests slow, failing and hanging starts, against a fake systemctl whose start time the test controls. */
import assert from "node:assert/strict";
import { shellFor } from "../../../src/node/shell.ts";
import { Host } from "../../unit/node/host.ts";

/** The uptime in seconds, as the shell reads it. systemd's monotonic timestamps also count from boot. */
const uptime = (): number => Math.floor(Number.parseFloat(Deno.readTextFileSync("/proc/uptime")));

/** `start` is what `systemctl start` does; `state` is the unit after it. */
function starting(start: string, state: Readonly<Record<string, string>> = {}): Host {
  const host = new Host();
  host.unit({
    ActiveState: "activating",
    SubState: "start",
    Result: "success",
    NRestarts: "0",
    InvocationID: "abc",
    TimeoutStartUSec: "1min 30s",
    StateChangeTimestampMonotonic: `${uptime() * 1_000_000}`,
    ...state,
  });
  const starts = `[ "$2" != -- ] || { ${start}; exit; }`;
  host.onSystemctl({
    start: starts,
    restart: starts,
    show: '[ "$4" = --value ] || echo NeedDaemonReload=no',
  });
  host.write("units/multi-user.target.wants/x.service", "");
  // Replace `timeout` and `sleep`, so that the test waits neither for a slow start nor between polls.
  host.program("timeout", 'shift; "$@"\n');
  host.program("sleep", "");
  host.program("journalctl", `echo "$*" >${host.root}/journal; echo why it ended\n`);
  return host;
}
const call = (host: Host, vars: string, command = "quorate_start x.service") =>
  host.sh(`${shellFor(command, "")}\n${vars}\n${command}\n`);
const LONG = "exit 124";
const FIRST = "quorate_waited=0 quorate_patience=600";
const AGAIN = "quorate_waited=20 quorate_patience=600";
const drop = "run/x.service.d/zz-quorate-start.conf";
const changes = (host: Host) => host.calls().filter((one) => !/^(reset-failed|daemon-reload)/.test(one));

Deno.test("a start that succeeds at once needs no further query and no file", async () => {
  await using host = starting("exit 0");
  assert.equal((await call(host, FIRST)).code, 0);
  assert.deepEqual(host.calls(), ["reset-failed -- x.service", "start -- x.service"]);
});

Deno.test("a disabled unit is enabled before its start, and systemd is reloaded", async () => {
  await using host = starting("exit 0");
  await Deno.remove(host.path("units/multi-user.target.wants"), { recursive: true });
  assert.equal((await call(host, FIRST)).code, 0);
  assert.deepEqual(host.calls().slice(0, 2), ["enable -q --no-reload -- x.service", "daemon-reload"]);
});

Deno.test("a start reloads systemd if only the mark of a fence is left", async () => {
  for (const command of ["quorate_start x.service", "quorate_start_together x.service"]) {
    await using host = starting("exit 0", { NeedDaemonReload: "yes" });
    host.write("state/metadata/fenced", "quorate=1\nunit=x.service\n");
    assert.equal((await call(host, FIRST, command)).code, 0);
    assert.equal(host.calls()[0], "daemon-reload", command);
  }
});

Deno.test("why a start failed is not hidden by the stack traces that follow it", async () => {
  await using host = starting("exit 1", { ActiveState: "failed" });
  const go = [
    "panic: tocommit(9) is out of range",
    "",
    "goroutine 1 [running]:",
    "main.main()",
    "\t/etcd/main.go:31",
  ];
  const java = [
    "java.io.IOException: no log",
    "\tat org.apache.Log.read(Log.java:3)",
    "Caused by: a full disk",
  ];
  host.write("log", [...java, ...go, "\t/etcd/more.go:1".repeat(3)].join("\n"));
  host.program("journalctl", `cat ${host.root}/log\n`);
  const { code, out } = await call(host, FIRST);
  assert.equal(code, 1);
  assert.equal(out.trim(), `${java[0]}\n${java[2]}\n${go[0]}`);
});

Deno.test("a start in progress is not interrupted, and its timeout is extended", async () => {
  await using host = starting(LONG);
  const { code, err } = await call(host, FIRST);
  assert.deepEqual([code, err], [75, "x.service is still starting\n"]);
  assert.match(
    host.read(drop),
    /^# abc\n\[Service\]\nTimeoutStartSec=60[1-9]\nExecStartPost=-\+\/bin\/rm -f /,
  );
  assert.equal(host.calls().at(-1), "daemon-reload");

  const before = host.calls().length;
  assert.equal((await call(host, AGAIN)).code, 75);
  assert.equal(host.calls().length, before, "asking again changes nothing");
});

Deno.test("the unit's own start timeout is restored after the start", async () => {
  await using host = starting(LONG);
  await call(host, FIRST);
  host.unit({ ActiveState: "active", NRestarts: "0" });
  assert.equal((await call(host, AGAIN)).code, 0);
  assert.throws(() => host.read(drop), Deno.errors.NotFound);
  assert.deepEqual(changes(host), ["start -- x.service"]);
});

/**
 * Returns the timeout settings that Quorate gives systemd for a start that began `age` seconds ago, if the
 * unit's own timeout is `own`.
 */
async function limited(own: string, age: number, more: Readonly<Record<string, string>> = {}) {
  await using host = starting(LONG, {
    TimeoutStartUSec: own,
    StateChangeTimestampMonotonic: `${(uptime() - age) * 1_000_000}`,
    ...more,
  });
  assert.equal((await call(host, FIRST)).code, 75);
  try {
    const [, limit = ""] = /TimeoutStartSec=(\w+)/.exec(host.read(drop)) ?? [];
    return limit;
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return "the unit's own";
    throw error;
  }
}

Deno.test("taking over a start in progress never shortens the unit's timeout", async () => {
  assert.equal(await limited("infinity", 100), "the unit's own");
  assert.equal(await limited("0", 100), "the unit's own");
  assert.equal(await limited("2 fortnights", 100), "the unit's own", "what is not understood is left alone");
  assert.match(await limited("1min 30s", 30), /^63[1-9]$/, "what has passed is added");
  assert.equal(await limited("1h 30min", 30), "5400");
  assert.equal(
    await limited("1min 30s", -10_000),
    "infinity",
    "systemd counts otherwise than the host tells",
  );
});

Deno.test("a member that waits for systemd's automatic restart is started at once", async () => {
  await using host = starting(LONG, { SubState: "auto-restart" });
  host.program(
    "timeout",
    `shift; [ "$*" != 'systemctl restart -- x.service' ] || { echo restarted; exit 0; }; "$@"\n`,
  );
  const { code, out } = await call(host, FIRST, "quorate_start_own x.service");
  assert.deepEqual([code, out], [0, "restarted\n"]);
});

Deno.test("a failed start is stopped at once, and reported with its own log", async () => {
  await using host = starting("exit 1", { ActiveState: "failed", Result: "exit-code" });
  const { code, out, err } = await call(host, FIRST);
  assert.deepEqual([code, out, err], [1, "why it ended\n", ""]);
  assert.deepEqual(changes(host), ["start -- x.service", "stop -- x.service"]);
  assert.match(host.read("journal"), / _SYSTEMD_INVOCATION_ID=abc \+ INVOCATION_ID=abc$/m);
});

Deno.test("a failed start on the member's own data is reported, and the unit is not stopped", async () => {
  await using host = starting("exit 1", { ActiveState: "failed", Result: "exit-code" });
  const { code, out } = await call(host, FIRST, "quorate_start_own x.service");
  assert.deepEqual([code, out], [1, "why it ended\n"]);
  assert.deepEqual(changes(host), ["start -- x.service"]);
});

Deno.test("polling a start does not start a unit again that has exited meanwhile", async () => {
  const ended = [
    { ActiveState: "failed" },
    { ActiveState: "inactive" },
    { SubState: "auto-restart" },
    { NRestarts: "1" },
  ];
  for (const state of ended) {
    await using host = starting("exit 0", state);
    assert.equal((await call(host, AGAIN)).code, 1, JSON.stringify(state));
    assert.deepEqual(changes(host), ["stop -- x.service"], JSON.stringify(state));
  }
  await using up = starting("exit 1", { ActiveState: "active", NRestarts: "3" });
  assert.equal((await call(up, AGAIN)).code, 0);
});

Deno.test("a start that is queued, or whose state is unknown, does not count as failed", async () => {
  await using queued = starting(LONG, { ActiveState: "inactive", Job: "17" });
  assert.equal((await call(queued, AGAIN)).code, 75);
  await using silent = starting(LONG);
  silent.write("unit", "");
  assert.equal((await call(silent, AGAIN)).code, 75);
});

Deno.test("a start that systemd has timed out is reported as a timeout", async () => {
  await using host = starting(LONG, { ActiveState: "failed", Result: "timeout" });
  const { code, err } = await call(host, AGAIN);
  assert.deepEqual([code, err], [1, "x.service took longer to start than policy.joinTimeout allows\n"]);
});

Deno.test("a restart in progress is not repeated, and a failed one is left to systemd", async () => {
  await using host = starting(LONG);
  assert.equal((await call(host, FIRST, "quorate_restart x.service")).code, 75);
  assert.equal((await call(host, AGAIN, "quorate_restart x.service")).code, 75);
  host.unit({ ActiveState: "failed", Result: "exit-code", InvocationID: "abc" });
  assert.equal((await call(host, AGAIN, "quorate_restart x.service")).code, 1);
  assert.deepEqual(changes(host), ["restart -- x.service"]);
});

Deno.test("a restart leaves a unit alone that a person has stopped and disabled meanwhile", async () => {
  await using held = starting("exit 0", { ActiveState: "inactive", UnitFileState: "disabled" });
  const { code, err } = await call(held, FIRST, "quorate_restart x.service");
  assert.deepEqual([code, err], [1, "x.service is stopped and disabled: an operator disabled it\n"]);
  assert.deepEqual(changes(held), []);
  const notHeld = [
    { ActiveState: "active", UnitFileState: "disabled" },
    { ActiveState: "inactive", UnitFileState: "enabled" },
  ];
  for (const state of notHeld) {
    await using host = starting("exit 0", state);
    await call(host, FIRST, "quorate_restart x.service");
    assert.deepEqual(changes(host), ["restart -- x.service"], JSON.stringify(state));
  }
});

Deno.test("the wait for a start returns in time to enforce joinTimeout", async () => {
  const waits = async (vars: string) => {
    await using host = starting(LONG);
    host.program("sleep", `echo "$*" >>${host.root}/sleeps\n`);
    assert.equal((await call(host, vars, "quorate_restart x.service")).code, 75);
    return host.list(".").includes("sleeps")
      ? host.read("sleeps").split("\n").reduce((sum, s) => sum + Number(s), 0)
      : 0;
  };
  assert.equal(await waits("quorate_waited=14 quorate_patience=15"), 1);
  assert.equal(await waits("quorate_waited=15 quorate_patience=15"), 0);
  assert.equal(await waits(AGAIN), 2);
  assert.equal(await waits("quorate_waited=700 quorate_patience=600"), 2, "its unit may give it longer");
});

Deno.test("the next check sees a slow or failed first start, and a rejected start fails with systemd's reason", async () => {
  const cases = [
    ["exit 0", "active", 0],
    ["exit 124", "activating", 0],
    ["exit 1", "failed", 0],
    ["echo Unit x.service is masked. >&2; exit 1", "inactive", 1],
  ] as const;
  for (const [start, ActiveState, code] of cases) {
    await using host = starting(start, { ActiveState });
    host.write("state/kv/intent", "");
    const command = `quorate_start_new kv x.service ${host.path("data")} no_data ${host.process} 5`;
    const ran = await call(host, "no_data() { return 1; }", command);
    assert.equal(ran.code, code, ran.err);
    assert.equal(ran.err, code === 0 ? "" : "Unit x.service is masked.\nsystemd does not start x.service\n");
    assert.ok(host.list("state/kv").includes("started"), "marked before it is started");
  }
});

Deno.test("data that a recovery prepares inside a mount point does not outdate the error of the last start", async () => {
  await using host = new Host();
  host.write("data/member/snap/db", "");
  host.write("data/.quorate-next/member/snap/db", "");
  // The fake `stat` reports the data directory and the prepared recovery data as newer than the member's
  // files.
  host.program(
    "stat",
    `shift 3; for path; do case $path in */data | *-next*) echo 900 ;; *) echo 100 ;; esac; done\n`,
  );
  host.program("journalctl", `echo "$*"\n`);
  const since = async (isMountPoint: boolean) => {
    host.program("mountpoint", String(isMountPoint));
    const { out } = await host.sh(
      `${shellFor("systemd_last_log", "")}dir=${host.path("data")}; systemd_last_log abc`,
    );
    return /@\d+/.exec(out)?.[0];
  };
  assert.deepEqual([await since(true), await since(false)], ["@98", "@898"]);
});
