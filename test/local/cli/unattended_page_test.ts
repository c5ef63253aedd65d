/** Checks the config and the commands for fleets in docs/unattended.md. The hosts are replaced by unreachable ones. */
import assert from "node:assert/strict";
import { shellOf } from "../../docs.ts";
import { emptyFolder } from "../../files/cli/run.ts";

const page = await Deno.readTextFile(new URL("../../../docs/unattended.md", import.meta.url));

/** A config of one etcd cluster on three loopback addresses, on which no SSH server listens. */
const unreachableCluster = (service: string, subnet: string): string =>
  `version: 1
ssh: { user: nobody, port: 1, connectTimeout: 2s }
nodes: { n1: { host: ${subnet}.11 }, n2: { host: ${subnet}.12 }, n3: { host: ${subnet}.13 } }
services:
  ${service}: { plugin: etcd, members: [n1, n2, n3] }
`;

emptyFolder.test("the manual's config for several management nodes is valid without a warning", async ({ run, write }) => {
  const [, config = ""] = /^```yaml\n# quorate\.yaml\n([^]*?)^```$/m.exec(page) ?? assert.fail();
  await write("quorate.yaml", config);
  const { code, err } = await run("validate");
  assert.deepEqual([code, err], [0, ""]);
});

emptyFolder.test("the manual's commands for a folder of configs run as written", async ({ run, dir, write }) => {
  await Deno.mkdir(`${dir}/conf.d`);
  await write("conf.d/locks.yaml", unreachableCluster("locks", "127.0.0"));
  await write("conf.d/metadata.yaml", unreachableCluster("metadata", "127.0.1"));
  const { text } = shellOf(page).find(({ heading }) => heading === "Manage several clusters") ??
    assert.fail();
  const codes: number[] = [];
  for (const line of text.trim().split("\n")) {
    const [program, ...args] = line.replace("--jitter 20s", "--jitter 20ms").split(" ");
    assert.equal(program, "quorate");
    const { code, out, err } = await run(...args);
    codes.push(code);
    if (args[0] === "status") assert.match(out, /^SERVICE .*\n.*\n.*\n\n2 services: /);
    if (args[0] === "validate") assert.equal(err, "");
  }
  assert.deepEqual(codes, [0, 3, 0]);
});
