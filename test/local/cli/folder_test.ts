import assert from "node:assert/strict";
import { emptyFolder, unreachable } from "../../files/cli/run.ts";

const other = unreachable.replace("metadata:", "locks:").replaceAll("127.0.0.", "127.0.1.");

emptyFolder.test("a folder of configs: a broken file ends with 78 where the others are valid, and does not stop them", async ({ run, dir, write }) => {
  await Deno.mkdir(`${dir}/conf.d`);
  await write("conf.d/a.yaml", unreachable);
  await write("conf.d/b.yaml", other.replace("members:", "member:"));
  const checked = await run("validate", "-c", "conf.d");
  assert.equal(checked.code, 78);
  assert.match(checked.err, /conf\.d\/b\.yaml:\d+:\d+: error: /);
  assert.match(checked.out, /conf\.d\/a\.yaml is valid: 4 nodes, 1 service\n {2}metadata: etcd/);
  assert.doesNotMatch(checked.out, /b\.yaml/);
  // The exit code of a refused service (3) takes precedence over the exit code of a config error (78).
  const applied = await run("apply", "-c", "conf.d");
  assert.equal(applied.code, 3, applied.err);
  assert.match(applied.err, /conf\.d\/b\.yaml:\d+:\d+: error: [\s\S]*metadata: state unknown/);
  const named = await run("apply", "-c", "conf.d", "locks");
  assert.equal(named.code, 78);
  assert.match(named.err, /there is no service locks in conf\.d/);
});

emptyFolder.test("plan names a service whose state is unreadable, and still shows the others", async ({ run, dir, write }) => {
  await Deno.mkdir(`${dir}/conf.d`);
  await write("conf.d/a.yaml", unreachable);
  await write("conf.d/b.yaml", other);
  await Deno.mkdir(`${dir}/state/memory`, { recursive: true });
  await write("state/memory/metadata.json", "{");
  const both = await run("plan", "-c", "conf.d", "-o", "json");
  const { services } = JSON.parse(both.out);
  assert.deepEqual([both.code, services.map((s: { name: string }) => s.name)], [3, ["locks"]]);
  assert.match(both.err, /^quorate: metadata: The state file .* is damaged/);
  const one = await run("plan", "-c", "conf.d", "-o", "json", "metadata");
  assert.deepEqual([one.code, JSON.parse(one.out)], [1, { schemaVersion: 1, services: [] }]);
});

emptyFolder.test("services of all files are applied; a deadline that is over is reported for each that was not begun", async ({ run, dir, write }) => {
  await Deno.mkdir(`${dir}/conf.d`);
  await write("conf.d/a.yaml", unreachable);
  await write("conf.d/b.yaml", other);
  const both = await run("apply", "-c", "conf.d", "--parallel", "1");
  assert.equal(both.code, 3);
  for (const name of ["metadata", "locks"]) {
    assert.match(both.err, new RegExp(`^${name}: state unknown`, "m"));
  }
  const late = await run("apply", "-c", "conf.d", "--deadline", "1ms", "--jitter", "5ms");
  assert.equal(late.code, 5);
  for (const name of ["metadata", "locks"]) {
    assert.match(
      late.err,
      new RegExp(`^${name}: not finished .*not begun: the run's --deadline has passed`, "m"),
    );
  }
  assert.equal((await run("apply", "--jitter", "soon")).code, 64);
});
