/** Tests the messages of `init --from` before it has found a cluster. */
import assert from "node:assert/strict";
import { readFrom } from "../../../src/cli/from_hosts.ts";
import { inFolder } from "../../files/cli/run.ts";

Deno.test("an IPv6 address needs brackets only where a port follows", () => {
  const read = (text: string) => {
    const { user, host, port } = readFrom(text);
    return [user, host, port];
  };
  assert.deepEqual(read("2001:db8::11"), [undefined, "2001:db8::11", undefined]);
  assert.deepEqual(read("root@2001:db8::11"), ["root", "2001:db8::11", undefined]);
  assert.deepEqual(read("root@[2001:db8::11]:2222"), ["root", "2001:db8::11", 2222]);
  assert.deepEqual(read("n1:22"), [undefined, "n1", 22]);
  assert.throws(() => read("2001:db8::11::22"), /cannot read --from 2001:db8::11::22:/);
});

Deno.test("init --from accepts hosts and options only in their usual syntax", () =>
  inFolder(async ({ run }) => {
    const wrong = [
      [["--from", "a b@"], /cannot read --from a b@: write \[user@\]host\[:port\]/],
      [["--from", "n1", "--option", "unit"], /cannot read --option unit: write NAME=VALUE/],
      [["--option", "unit=x.service"], /--option needs --from/],
      [["--add"], /--add needs --from/],
      [["--unattended"], /--unattended needs --from/],
      [["--from", "n1", "--copy-to", "/mnt"], /--copy-to needs --unattended/],
    ] as const;
    for (const [args, said] of wrong) {
      const { code, err } = await run("init", ...args);
      assert.deepEqual([code, said.test(err)], [64, true], err);
    }
  }));

Deno.test("init --from reports an unreachable host, and writes nothing", () =>
  inFolder(async ({ run, dir }) => {
    const { code, out, err } = await run("init", "--from", "nobody@127.0.0.1:1");
    assert.deepEqual([code, out], [1, ""]);
    assert.match(
      err,
      /^quorate: no config was written\ncluster: state unknown.*\n\nProblem +.*127\.0\.0\.1/,
    );
    assert.match(err, /\nNext /);
    assert.deepEqual([...Deno.readDirSync(dir)], []);
  }));

Deno.test("init leaves an existing config alone, and contacts no host", () =>
  inFolder(async ({ run, write }) => {
    await write("quorate.yaml", "mine");
    const { code, err } = await run("init", "--from", "nobody@127.0.0.1:1");
    assert.deepEqual([code, err], [
      1,
      "quorate: cannot write quorate.yaml: the file exists; delete or rename it first, extend it with --add, or name another file\n",
    ]);
  }));

Deno.test("without a terminal, --unattended names the missing flags before it connects to a host", () =>
  inFolder(async ({ run }) => {
    const missing = async (flags: string) => {
      const { code, err } = await run(
        ..."init --from nobody@127.0.0.1:1 --unattended".split(" "),
        ...flags.split(" "),
      );
      return [code, ...err.match(/(?<=^ {2}(?:or )?)--[a-z0-9-]+/gm) ?? []];
    };
    assert.deepEqual(await missing("-q"), [
      64,
      "--spare",
      "--copy-to",
      "--new-key",
      "--encrypt-to",
      "--alert",
    ]);
    assert.deepEqual(
      await missing(
        "--spare none --copy-to s3://b1 --new-key k --alert https://events.pagerduty.com/v2/enqueue",
      ),
      [64, "--s3-credentials", "--routing-key-file"],
    );
    assert.deepEqual(await missing("--spare none --copy-to none --alert none"), [1]);
  }));

Deno.test("init writes the file that $QUORATE_CONFIG names, unless it exists", () =>
  inFolder(async ({ run, dir }) => {
    const files = () =>
      [...Deno.readDirSync(dir)].map(({ name }) => name).filter((name) => name.endsWith(".yaml")).sort();
    assert.doesNotMatch((await run("init")).err, / -c /);
    assert.deepEqual(files(), ["site.yaml"]);
    assert.match((await run("init")).err, /^site\.yaml exists, .*--add\n.*plan -c quorate\.yaml/);
    assert.deepEqual(files(), ["quorate.yaml", "site.yaml"]);
  }, { QUORATE_CONFIG: "site.yaml" }));
