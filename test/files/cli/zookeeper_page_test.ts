/**
 * Checks that the examples in docs/zookeeper.md are valid. `documented_commands_test.ts` runs the page's
 * commands.
 */
import assert from "node:assert/strict";
import { emptyFolder } from "./run.ts";

const page = await Deno.readTextFile(new URL("../../../docs/zookeeper.md", import.meta.url));

const NODES =
  "version: 1\nnodes: { n1: { host: 10.0.0.11 }, n2: { host: 10.0.0.12 }, n3: { host: 10.0.0.13 } }\n";
const VALID = { code: 0, out: "", err: "" };

emptyFolder.test("the page about ZooKeeper: its configs are valid without a warning", async ({ run, write }) => {
  const [services = "", ...options] = [...page.matchAll(/^```yaml\n([\s\S]*?)^```$/gm)].map(([, text = ""]) =>
    text
  );
  assert.equal(options.length, 3);
  for (const text of ["", ...options]) {
    await write("quorate.yaml", NODES + services + text.replaceAll(/^(?=.)/gm, "    "));
    assert.deepEqual(await run("validate", "-q"), VALID, text);
  }
  assert.equal((await run("init", "--service", "zookeeper", "zookeeper.yaml")).code, 0);
  assert.deepEqual(await run("validate", "-q", "-c", "zookeeper.yaml"), VALID);
});

emptyFolder.test("explain shows the steps of a dynamic and a static ensemble", async ({ run, write }) => {
  const config = `${NODES}services:\n  coordination:\n    plugin: zookeeper\n    members: [n1, n2, n3]\n`;
  await write("quorate.yaml", config);
  assert.match((await run("explain", "repairWiped", "coordination")).out, /with its old id/);
  await write("quorate.yaml", `${config}    options: { membership: static }\n`);
  assert.match((await run("explain", "add", "coordination")).out, /write the list of servers into zoo\.cfg/);
});

emptyFolder.test("init --service rejects an unknown plugin, and lists the known ones", async ({ run }) => {
  const { code, err } = await run("init", "--service", "zookeper", "-");
  assert.equal(code, 64);
  assert.match(
    err,
    /no plugin zookeper: --service takes etcd or zookeeper or ceph-mon or kafka-kraft; did you mean zookeeper\?/,
  );
});

emptyFolder.test("the help lists the built-in plugins", async ({ run }) => {
  assert.match(
    (await run("init", "--help")).out,
    /etcd, zookeeper, ceph-mon, kafka-kraft[^[]+\[default:\s+etcd;\s+with/,
  );
});
