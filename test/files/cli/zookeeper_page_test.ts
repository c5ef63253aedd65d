/** What docs/zookeeper.md shows can be typed as it stands. */
import assert from "node:assert/strict";
import { shellOf } from "../../docs.ts";
import { emptyFolder } from "./run.ts";

const page = await Deno.readTextFile(new URL("../../../docs/zookeeper.md", import.meta.url));

/** Sections whose commands are typed on a node. */
const ON_NODES = ["More memory", "A super user", "Debian's zookeeperd", "A disk for the log"];

emptyFolder.test("the page about ZooKeeper: its config is valid without a warning, and its commands run", async ({ run, write }) => {
  const blocks = [...page.matchAll(/^```yaml\n([\s\S]*?)^```$/gm)].map(([, text = ""]) => text);
  const [config = "", fixed = ""] = blocks.filter((text) => text.includes("version: 1"));
  const options = blocks.filter((text) => text.startsWith("options:"));
  await write("quorate.yaml", config);
  await write("static.yaml", fixed);
  const said: string[] = [];
  const typed = shellOf(page).filter(({ heading }) => !ON_NODES.includes(heading));
  for (const line of typed.flatMap(({ text }) => text.trim().split("\n"))) {
    const [program, ...args] = line.split(" ");
    assert.equal(program, "quorate");
    const { code, out, err } = await run(...args);
    assert.equal(code, 0, `${line}: ${err}`);
    said.push(out + err);
  }
  assert.equal(said.length, 5);
  assert.match(said[2] ?? "", /with its old id/);
  assert.match(said[4] ?? "", /write the list of servers into zoo\.cfg/);
  assert.equal(options.length, 6);
  for (const text of options) {
    await write(
      "with.yaml",
      fixed.replace(/^ +options: .*\n/m, text.replaceAll(/^/gm, "    ").trimEnd() + "\n"),
    );
    assert.deepEqual(await run("validate", "-q", "-c", "with.yaml"), { code: 0, out: "", err: "" }, text);
  }
  assert.deepEqual(await run("validate", "-q", "-c", "zookeeper.yaml"), { code: 0, out: "", err: "" });
});

emptyFolder.test("init --service with a name that no plugin has says which there are", async ({ run }) => {
  const { code, err } = await run("init", "--service", "zookeper", "-");
  assert.equal(code, 64);
  assert.match(
    err,
    /no plugin zookeper: --service takes etcd or zookeeper or ceph-mon or kafka-kraft; did you mean zookeeper\?/,
  );
});

emptyFolder.test("the help names the plugins that there are", async ({ run }) => {
  assert.match(
    (await run("init", "--help")).out,
    /etcd, zookeeper, ceph-mon, kafka-kraft[^[]+\[default:\s+etcd;\s+with/,
  );
});
