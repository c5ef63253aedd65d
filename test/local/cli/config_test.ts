import assert from "node:assert/strict";
import { emptyFolder, inFolder, unreachable, withConfig } from "../../files/cli/run.ts";

emptyFolder.test("init writes a config that is valid as it stands", async ({ run, dir }) => {
  const first = await run("init");
  assert.deepEqual([first.code, first.out], [0, ""]);
  assert.match(
    first.err,
    /wrote quorate\.yaml: put your hosts in, then run `quorate hosts` and `quorate plan`\n/,
  );
  const { code, out, err } = await run("validate");
  assert.deepEqual([code, err], [0, ""]);
  assert.match(out, /quorate\.yaml is valid: 3 nodes, 1 service\n {2}etcd: etcd on n1, n2, n3\n/);
  assert.equal((await run("validate", "-q", "-c", `${dir}/quorate.yaml`)).out, "");
});

emptyFolder.test("init does not overwrite an existing file", async ({ run, dir, write }) => {
  await write("mine.yaml", "mine\n");
  const { code, err } = await run("init", "mine.yaml");
  assert.equal(code, 1);
  assert.match(err, /mine\.yaml: the file exists; delete or rename it first/);
  assert.equal(await Deno.readTextFile(`${dir}/mine.yaml`), "mine\n");
});

emptyFolder.test("init makes the folder that it writes to, or says why it cannot", async ({ run, dir, write }) => {
  const { code, err } = await run("init", "etc/quorate/new.yaml");
  assert.equal(code, 0);
  assert.match(err, /and `quorate plan -c etc\/quorate\/new\.yaml`/);
  assert.ok(Deno.statSync(`${dir}/etc/quorate/new.yaml`).isFile);
  await write("file", "");
  const wrong = await run("init", "file/new.yaml");
  assert.deepEqual([wrong.code, wrong.err.includes("cannot write file/new.yaml: ")], [1, true], wrong.err);
});

for (const command of ["validate", "plan", "apply", "status"]) {
  emptyFolder.test(`"quorate ${command}" without a config ends with 78 and says where it looked`, async ({ run }) => {
    const { code, out, err } = await run(...command.split(" "));
    assert.deepEqual([code, out], [78, ""]);
    assert.match(err, /no config was found[\s\S]*quorate init/);
  });
}

emptyFolder.test("explain CASE needs no config, and takes a plugin in place of a service", async ({ run }) => {
  assert.match((await run("explain", "replace")).out, /^replace of \S+ \(etcd\), with sample data/);
  assert.match((await run("explain", "replace", "zookeeper")).out, /^replace of \S+ \(zookeeper\)/);
  assert.equal((await run("explain", "replace", "metadata")).code, 64);
  assert.equal((await run("explain", "replace", "-c", "missing.yaml")).code, 78);
});

emptyFolder.test("validate warns about removeUnfenced: false, and says what defrag.compact discards", async ({ run, write }) => {
  await write(
    "quorate.yaml",
    unreachable.replace("stabilize: 100ms", "removeUnfenced: false, defrag: { compact: true }"),
  );
  const { code, out, err } = await run("validate");
  assert.equal(code, 0);
  assert.match(
    err,
    /warning: with this key, even as false, a machine cannot be replaced by editing its line/,
  );
  assert.match(out, /defrag .*discards all key history/);
});

emptyFolder.test("a broken config ends with 78, and each problem has its place and a frame", async ({ run, write }) => {
  await write("quorate.yaml", unreachable.replace("members: [n1, n2, n3]", "member: [n1, n2, n5]"));
  const { code, out, err } = await run("apply");
  assert.deepEqual([code, out], [78, ""]);
  assert.match(err, /quorate\.yaml:\d+:\d+: error: /);
  assert.match(err, /did you mean: members\?/);
  assert.match(err, /\^\^/);
});

emptyFolder.test("validate and plan print config warnings unless they are quiet, and apply never does", async ({ run, write }) => {
  await write("quorate.yaml", unreachable.replace("[n1, n2, n3]", "[n1, n2]"));
  for (const command of ["validate", "plan"]) {
    assert.match((await run(command)).err, /warning: /, command);
    assert.doesNotMatch((await run(command, "-q")).err, /warning: /, command);
  }
  assert.doesNotMatch((await run("apply")).err, /warning: /);
});

withConfig.test("a service that the config does not have is a usage error that names the nearest", async ({ run }) => {
  for (const command of ["plan", "apply", "status", "explain add"]) {
    const { code, err } = await run(...command.split(" "), "metadta");
    assert.equal(code, 64, command);
    assert.match(err, /no service metdata|no service metadta in quorate\.yaml, did you mean metadata\?/);
  }
});

emptyFolder.test("schema prints a JSON Schema that knows the plugin's options", async ({ run }) => {
  const { code, out } = await run("schema");
  assert.equal(code, 0);
  const schema = JSON.parse(out);
  assert.equal(schema.type, "object");
  assert.match(out, /dataDir/);
});

Deno.test("colours follow --color and NO_COLOR", async () => {
  const test = (args: readonly string[], env: Readonly<Record<string, string>>, coloured: boolean) =>
    inFolder(async ({ run }) => {
      const { err } = await run("init", "--option", "a=b", ...args);
      assert.equal(err.includes("\x1b["), coloured, `${args} ${JSON.stringify(env)}`);
    }, env);
  await test([], {}, false);
  await test(["--color", "always"], { NO_COLOR: "1" }, true);
  await test(["--color", "never"], {}, false);
});
