/**
 * Tests the released self-extracting file: first starts, later starts, concurrent starts, and damaged files.
 */
import assert from "node:assert/strict";
import { dirname, relative } from "node:path";
import { builtExecutable } from "../hosts/executable.ts";
import { builds, listed, mustRefuse, type Ran, root, run, scratch, type Start } from "./kit.ts";

const folder = scratch();
const exe = builtExecutable();
const VERSION = /^quorate \d+\.\d+\.\d+(-dev)? \(commit test, Deno 2\.9\.5, self-extracting\)\n$/;

let count = 0;
const fresh = (): string => `${folder}/cache-${++count}`;
const start = (cache: string, more: Start = {}, file = exe): Promise<Ran> =>
  run(file, { ...more, args: more.args ?? ["--version"], env: { QUORATE_CACHE: cache, ...more.env } });

function mustWork({ code, out, err }: Ran): void {
  assert.deepEqual([code, err], [0, ""]);
  assert.match(out, VERSION);
}

const cache = fresh();

Deno.test("the executable unpacks at its first start, and runs no helper program at later starts", async () => {
  mustWork(await start(cache));
  assert.equal(builds(cache)?.length, 1);
  // With a useless PATH, the start would fail if it needed any helper program.
  mustWork(await start(cache, { env: { PATH: "/nowhere" } }));
});

Deno.test("the executable starts by a relative path, through a link, and from PATH", async () => {
  mustWork(await run("./quorate", { args: ["--version"], cwd: dirname(exe), env: { QUORATE_CACHE: cache } }));
  const bin = `${folder}/bin`;
  Deno.mkdirSync(bin);
  Deno.symlinkSync(relative(bin, exe), `${bin}/quorate`);
  const env = { QUORATE_CACHE: cache, PATH: `${bin}:/usr/bin:/bin` };
  mustWork(await run("sh", { args: ["-c", "quorate --version"], env }));
  const cold = { QUORATE_CACHE: fresh(), PATH: `${bin}:/usr/bin:/bin` };
  mustWork(await run("sh", { args: ["-c", "cd /; quorate --version"], env: cold }));
});

Deno.test("the executable passes its arguments on unchanged", async () => {
  const { code, err } = await start(cache, { args: ["validate", "-c", "/no such/*/$HOME 'x'"] });
  assert.equal(code, 78);
  assert.ok(err.includes("/no such/*/$HOME 'x'"), err);
});

Deno.test("a plugin's Python is in its steps, and in the library for authors", async () => {
  const path = "plugins/kafka-kraft/security/relay.py";
  const text = Deno.readTextFileSync(`${root}${path}`);
  Deno.copyFileSync(`${root}examples/kafka.yaml`, `${folder}/kafka.yaml`);
  const steps = await start(cache, { args: ["explain", "add", "-o", "sh", "-c", `${folder}/kafka.yaml`] });
  const lines = text.split("\n").filter((line) => !line.includes("'"));
  assert.deepEqual(lines.filter((line) => !steps.out.includes(line)), [], steps.err);
  const types = await start(cache, { args: ["types", `${folder}/author`] });
  assert.equal(types.code, 0, types.err);
  assert.ok(Deno.statSync(`${folder}/author/.quorate/plugins/kafka-kraft/mod.js`).size > text.length);
});

Deno.test("the executable runs with few permissions, knows its own path, and keeps the umask", async () => {
  const config = `${folder}/quorate.yaml`;
  const made = await run("sh", {
    args: ["-c", `umask 022; ${exe} init ${config} && ${exe} types ${folder}/types`],
    env: { QUORATE_CACHE: fresh() },
  });
  assert.equal(made.code, 0, made.err);
  const modes = [config, `${folder}/types/tsconfig.json`].map((path) =>
    (Deno.statSync(path).mode ?? 0) & 0o777
  );
  assert.deepEqual(modes, [0o600, 0o644]);

  const child = new Deno.Command(exe, {
    args: ["simulate", "-c", config, "--seeds", "1000000"],
    env: { QUORATE_CACHE: cache, NODE_OPTIONS: "--no-such-option" },
    stdout: "null",
    stderr: "null",
  }).spawn();
  try {
    const read = (name: string) => Deno.readTextFileSync(`/proc/${child.pid}/${name}`).split("\0");
    let line = read("cmdline");
    for (const until = performance.now() + 20_000; !line[0]?.endsWith("/deno");) {
      assert.ok(performance.now() < until, `still ${line.join(" ")}`);
      await new Promise((r) => setTimeout(r, 10));
      line = read("cmdline");
    }
    const allowed = line.filter((word) => /^--allow|^-A/.test(word)).map((word) => word.split("=")[0]);
    const few = ["read", "write", "net", "run", "sys", "env"].map((name) => `--allow-${name}`);
    assert.deepEqual(allowed.toSorted(), few.toSorted());
    for (const limited of ["run", "sys", "env"]) {
      assert.ok(line.some((word) => word.startsWith(`--allow-${limited}=`)), limited);
    }
    const environment = read("environ");
    assert.ok(environment.includes(`QUORATE_EXE=${exe}`), "QUORATE_EXE");
    assert.ok(!environment.some((one) => one.startsWith("NODE_OPTIONS=")), "NODE_OPTIONS");
  } finally {
    child.kill("SIGKILL");
    await child.status;
  }
});

Deno.test("a read-only command cannot write files, and its error names the code that tried", async () => {
  const dir = Deno.makeTempDirSync({ dir: folder });
  const config = `${dir}/quorate.yaml`;
  const written = `${dir}/written`;
  await start(cache, { args: ["init", config] });
  const sample = Deno.readTextFileSync(config);
  Deno.writeTextFileSync(config, sample.replace("    plugin: etcd\n", "$&    playbook: ./playbook.ts\n"));
  Deno.writeTextFileSync(
    `${dir}/playbook.ts`,
    `import { etcdPlaybook } from "quorate/plugins/etcd";
Deno.writeTextFileSync(${JSON.stringify(written)}, "");
export default etcdPlaybook;
`,
  );
  Deno.chmodSync(`${dir}/playbook.ts`, 0o644);
  const { code, err } = await start(cache, { args: ["explain", "add", "-c", config] });
  assert.equal(code, 78);
  assert.match(err, /playbook\.ts:2:6: error: NotCapable: Requires write access/);
  assert.equal(listed(dir)?.includes("written"), false);
});

Deno.test("the executable refuses to run if other users have gained access to its cache", async () => {
  const cache = fresh();
  mustWork(await start(cache));
  Deno.chmodSync(cache, 0o777);
  mustRefuse(
    await start(cache, { args: ["schema"] }),
    /^quorate: \S+ can be written by everybody, so Quorate does not start from that folder. To fix this: chmod go-w \S+\n$/,
  );
});

Deno.test("twelve first starts at once all work, and leave one build", async () => {
  const cache = fresh();
  for (const ran of await Promise.all(Array.from({ length: 12 }, () => start(cache)))) mustWork(ran);
  assert.equal(builds(cache)?.length, 1);
});

Deno.test("a damaged executable reports the damage, and unpacks nothing", async (test) => {
  const whole = Deno.readFileSync(exe);
  const begin = Number(
    /^size=\d+ begin=(\d+) /m.exec(new TextDecoder().decode(whole.subarray(0, 16_384)))?.[1],
  );
  const damaged = async (name: string, bytes: Uint8Array, said: RegExp) =>
    await test.step(name, async () => {
      const path = `${folder}/damaged`;
      const cache = fresh();
      Deno.writeFileSync(path, bytes, { mode: 0o755 });
      mustRefuse(
        await start(cache, {}, path),
        said,
        /\nquorate: copy it again, and check the copy: sha256sum -c SHA256SUMS\n$/,
      );
      assert.equal(listed(cache), undefined);
      Deno.removeSync(path);
    });
  const flipped = (at: number): Uint8Array => {
    const bytes = whole.slice();
    bytes[at] = (bytes[at] ?? 0) ^ 1;
    return bytes;
  };
  const content = /^quorate: .* is damaged: its content is not what was built\n/;
  await damaged(
    "cut off",
    whole.subarray(0, whole.length - 1),
    /is damaged: it has \d+ bytes, and was built with \d+\n/,
  );
  await damaged("cut off early", whole.subarray(0, begin), /is damaged: it has \d+ bytes/);
  await damaged("a bit of the code", flipped(begin + 1000), content);
  await damaged("a bit of the runtime", flipped(whole.length - 1_000_000), content);
});
