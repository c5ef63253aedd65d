import assert from "node:assert/strict";
import { loadConfig } from "../../../src/config/find_file.ts";
import { cronFile } from "../../../src/features/schedule/cron.ts";
import { compose } from "../../../src/manager/compose.ts";
import { configFormat } from "../../../src/manager/registry.ts";
import { examine } from "../../../src/manager/examination/examine.ts";
import { emptyFolder, unreachable } from "../../files/cli/run.ts";

/**
 * Returns the warnings of `status` about the last run, on a machine whose cron applies this folder's config.
 */
async function lastRunWarnings(dir: string): Promise<readonly string[]> {
  const [path, state] = [`${dir}/quorate.yaml`, "/state"];
  const times = { everyMs: 60_000, limitMs: 60_000 };
  const file = cronFile({ program: ["quorate"], config: path, state, ...times, unpacks: false, writes: [] });
  assert.ok(typeof file !== "string");
  Deno.mkdirSync(`${dir}/etc/cron.d`, { recursive: true });
  Deno.writeTextFileSync(`${dir}${file.path}`, file.text);
  const { config } = await loadConfig({ path, env: {}, cwd: dir }, configFormat);
  assert.ok(config !== undefined);
  await using composed = compose(config.services.map((service) => ({ config, service })), `${dir}${state}`);
  const [run] = composed.runs();
  assert.ok(run !== undefined);
  const machine = { root: dir, sh: () => Promise.resolve("") };
  const { assessment } = await examine(run, { depth: "report", dir: `${dir}${state}`, machine });
  return assessment.warnings.map(({ evidence }) => evidence).filter((text) =>
    text.startsWith("the last run")
  );
}

emptyFolder.test("examine() reports a refusal that only the last run has met, until another run follows", async ({ run, write, dir }) => {
  await write("quorate.yaml", `${unreachable}lock: { etcd: ["http://127.0.0.1:1"] }\n`);
  assert.deepEqual(await lastRunWarnings(dir), []);
  assert.equal((await run("apply", "-c", `${dir}/quorate.yaml`)).code, 3);
  assert.match((await lastRunWarnings(dir)).join(), /^the last run, .* ago, was blocked: .*lease/);
  // A run with nothing to do only updates the modification time of its lock file.
  const later = new Date(Date.now() + 60_000);
  Deno.utimeSync(`${dir}/state/locks/metadata`, later, later);
  assert.deepEqual(await lastRunWarnings(dir), []);
});

emptyFolder.test("after regular runs without a terminal, `schedule show` and `status` know the scheduler", async ({ execute, write, dir }) => {
  await write("quorate.yaml", `${unreachable}lock: { etcd: ["http://127.0.0.1:1"] }\n`);
  for (let runs = 0; runs < 2; runs++) assert.equal((await execute("apply")).code, 3);
  assert.equal((await execute("schedule", "show")).code, 1);

  // Move the two recorded starts into the past, as if cron had made them.
  const [{ name } = assert.fail("no run is recorded")] = Deno.readDirSync(`${dir}/state/unattended`);
  const path = `${dir}/state/unattended/${name}`;
  const record = JSON.parse(Deno.readTextFileSync(path));
  assert.equal(record.startsMs.length, 2);
  const startsMs = [Date.now() - 7_200_000, Date.now() - 3_600_000];
  Deno.writeTextFileSync(path, JSON.stringify({ ...record, startsMs }));
  await execute("apply");
  const shown = await execute("schedule", "show");
  assert.equal(shown.code, 0);
  assert.match(shown.out, /^your own scheduler, every 3\d{3} s\n {2}config {2}\/\S+\/quorate\.yaml\n/);
  const status = (await execute("status", "-v")).out.replaceAll(/\s+/g, " ");
  assert.match(status, /your own scheduler runs `apply` every/);
  assert.match(status, /the last run, .* ago, was blocked: .*lease/i);
});

emptyFolder.test("status reports a state directory that cannot be written, and leaves no trace in one that can", async ({ run, write, dir }) => {
  await write("quorate.yaml", unreachable);
  Deno.mkdirSync(`${dir}/state`);
  assert.doesNotMatch((await run("status")).out, /state directory/);
  assert.deepEqual([...Deno.readDirSync(`${dir}/state`)], []);
  // Not even root can create a file under /proc.
  assert.match(
    (await run("status", "--state", "/proc/quorate")).out,
    /Cannot write to the state directory \/proc\/quorate/,
  );
});
