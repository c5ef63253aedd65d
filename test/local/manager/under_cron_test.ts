import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { sendNotice } from "../../../src/alerts/manager_notice.ts";
import type { Config } from "../../../src/config/config.ts";
import { CRON_LIMITS, TakeoverError, takeTenure } from "../../../src/manager/watch/under_cron.ts";
import { cronWatchPaths, readStart, runningCronWatches } from "../../../src/state/cron_watch.ts";
import { emptyFolder, unreachable } from "../../files/cli/run.ts";
import { until } from "../../hosts/mod.ts";
import { monitor } from "../alerts/monitor.ts";

const start = { pid: Deno.pid, config: "/etc/a.yaml", line: "one" };
const limits = { ...CRON_LIMITS, tickMs: 10 };
const LONG_AGO = new Date(Date.now() - 2 * CRON_LIMITS.silentMs);

emptyFolder.test("of several starts at once, one stays for each config", async ({ dir }) => {
  const configs = ["/a", "/a", "/a", "/b"];
  const tenures = await Promise.all(configs.map((config) => takeTenure(dir, { ...start, config }, limits)));
  assert.deepEqual(runningCronWatches(dir).map(({ config }) => config).sort(), ["/a", "/b"]);
  assert.equal(tenures.filter(Boolean).length, 2);
  for (const tenure of tenures) tenure?.[Symbol.dispose]();
  assert.deepEqual(runningCronWatches(dir), []);
});

emptyFolder.test("the holder ends when its line is no longer started", async ({ dir }) => {
  using tenure = await takeTenure(dir, start, { ...limits, unwantedMs: 50 }) ?? assert.fail();
  await once(tenure.ended, "abort");
  assert.equal(tenure.ended.reason, "cron no longer starts it");
});

emptyFolder.test("the holder ends if the state directory is deleted, so that two never stay", async ({ dir }) => {
  using first = await takeTenure(`${dir}/state`, start, limits) ?? assert.fail();
  Deno.removeSync(`${dir}/state`, { recursive: true });
  using _second = await takeTenure(`${dir}/state`, start, limits);
  if (!first.ended.aborted) await once(first.ended, "abort");
  assert.match(first.ended.reason, /lock file/);
});

emptyFolder.test("a start with another line takes over once the holder has finished", async ({ dir }) => {
  const holder = await takeTenure(dir, start, limits) ?? assert.fail();
  const next = takeTenure(dir, { ...start, line: "two" }, limits);
  await once(holder.ended, "abort");
  assert.deepEqual(runningCronWatches(dir).map(({ line }) => line), ["one"]);
  holder[Symbol.dispose]();
  using tenure = await next;
  assert.deepEqual([tenure?.ended.aborted, runningCronWatches(dir).map(({ line }) => line)], [false, [
    "two",
  ]]);
});

emptyFolder.test("a jump of the clock does not make a living holder a frozen one", async ({ dir }) => {
  using _holder = await takeTenure(dir, start, limits);
  Deno.utimeSync(cronWatchPaths(dir, start.config).lock, LONG_AGO, LONG_AGO);
  assert.equal(await takeTenure(dir, start, limits), undefined);
});

emptyFolder.test("a process that only has the recorded pid is not killed", async ({ dir }) => {
  await using other = new Deno.Command("sleep", { args: ["600"] }).spawn();
  using _silent = await takeTenure(dir, { ...start, pid: other.pid }, { ...limits, tickMs: 600_000 });
  Deno.utimeSync(cronWatchPaths(dir, start.config).lock, LONG_AGO, LONG_AGO);
  await assert.rejects(takeTenure(dir, start, limits), TakeoverError);
  other.kill("SIGTERM");
  assert.equal((await other.status).signal, "SIGTERM");
});

emptyFolder.test("without a state directory, each start ends before the next", async ({ dir, write }) => {
  await write("file", "");
  using tenure = await takeTenure(`${dir}/file`, start, { ...limits, patienceMs: 10 }) ?? assert.fail();
  await once(tenure.ended, "abort");
  assert.match(tenure.ended.reason, /cannot be recorded/);
});

emptyFolder.test("a start that cannot be recorded still respects the lock, and holds it", async ({ dir }) => {
  Deno.mkdirSync(cronWatchPaths(dir, start.config).lastStart, { recursive: true });
  using first = await takeTenure(dir, start, { ...limits, patienceMs: 10 }) ?? assert.fail();
  await once(first.ended, "abort");
  assert.match(first.ended.reason, /cannot be recorded/);
  assert.equal(await takeTenure(dir, start, limits), undefined);
});

emptyFolder.test("schedule show names a config whose watch exits at each start", async (folder) => {
  await folder.write("quorate.yaml", "version: 1\nservices: 3\n");
  assert.equal((await folder.execute("watch", "--cron")).code, 78);
  const { code, out } = await folder.run("schedule", "show");
  assert.match(out, /but is not running\n +config +\S+quorate\.yaml\n/);
  assert.equal(code, 1);
});

emptyFolder.test("the alert about a frozen watch is repeated only for a destination that has missed it", async (folder) => {
  await using server = monitor();
  const pager = ["sh", "-c", `test -e ${folder.dir}/up && echo alert >>${folder.dir}/paged`];
  const receivers = { chat: { webhook: server.url }, pager: { command: pager } };
  const config = {
    alerts: { receivers, timeoutMs: 60_000 },
    services: [{ name: "kv" }],
  } as unknown as Config;
  await folder.write("record", "");
  const send = () => sendNotice([config], "frozen", folder.dir, `${folder.dir}/record`);
  assert.equal((await send()).length, 1);
  await folder.write("up", "");
  assert.deepEqual(await send(), []);
  assert.deepEqual([server.alerts.length, Deno.readTextFileSync(`${folder.dir}/paged`)], [1, "alert\n"]);
  assert.equal(existsSync(`${folder.dir}/record`), false);
});

emptyFolder.test("watch --cron exits silently beside a living one, and replaces a frozen one with one alert", async (folder) => {
  await using server = monitor();
  await folder.write("quorate.yaml", `${unreachable}alerts: { webhook: "${server.url}", on: [failure] }\n`);
  const { lock } = cronWatchPaths(`${folder.dir}/state`, `${folder.dir}/quorate.yaml`);
  await using children = new AsyncDisposableStack();
  const holding = async () => {
    const child = folder.start("watch", "--cron");
    const output = child.output();
    children.defer(async () => {
      await Promise.try(() => child.kill("SIGKILL")).catch(() => {});
      await output;
    });
    await until("watch has the lock", () => readStart(lock)?.start?.pid === child.pid, 120_000);
    return child;
  };
  const first = await holding();
  assert.deepEqual(await folder.execute("watch", "--cron"), { code: 0, out: "", err: "" });
  assert.match((await folder.run("schedule", "show")).out, new RegExp(`crontab[^]*pid +${first.pid}\n`));

  first.kill("SIGSTOP");
  await until("watch has stopped", () => /\) T /.test(Deno.readTextFileSync(`/proc/${first.pid}/stat`)));
  Deno.utimeSync(lock, LONG_AGO, LONG_AGO);
  await holding();
  assert.equal((await first.status).signal, "SIGKILL");
  await until("the alert has arrived", () => server.alerts.length > 0, 120_000);
  await folder.execute("watch", "--cron");
  assert.deepEqual(server.alerts.map(({ kind, text }) => [kind, /was frozen/.test(text)]), [[
    "change",
    true,
  ]]);
});
