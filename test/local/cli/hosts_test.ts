/** Tests `quorate hosts` when no host answers. test/unit/report covers the output for hosts that answer. */
import assert from "node:assert/strict";
import type { HostsDocument } from "../../../src/report/hosts_json.ts";
import { emptyFolder, unreachable, withConfig } from "../../files/cli/run.ts";

withConfig.test("`hosts` exits with 3 in every format if a host cannot be managed, and writes nothing", async ({ run, dir }) => {
  for (const format of ["text", "json", "yaml"]) {
    const { code, out, err } = await run("hosts", "-o", format);
    assert.deepEqual([code, err], [3, ""], format);
    assert.match(out, /127\.0\.0\.4:1: connection refused/, format);
  }
  assert.deepEqual((await Array.fromAsync(Deno.readDir(dir))).map((e) => e.name), ["quorate.yaml"]);
});

emptyFolder.test("`hosts` checks a shared host once, and keeps two hosts with the same name apart", async ({ run, write, dir }) => {
  await Deno.mkdir(`${dir}/conf.d`);
  await write("conf.d/a.yaml", unreachable);
  const other = unreachable.replace("metadata:", "locks:").replace("n1, n2, n3", "n4").replace(
    "127.0.0.4",
    "127.0.0.5",
  );
  await write("conf.d/b.yaml", other);
  const { hosts }: HostsDocument = JSON.parse((await run("hosts", "-c", "conf.d", "-o", "json")).out);
  const found = hosts.map(({ name, host }) => `${name} ${host}`);
  assert.deepEqual(found, ["n1 127.0.0.1", "n2 127.0.0.2", "n3 127.0.0.3", "n4 127.0.0.4", "n4 127.0.0.5"]);
});

emptyFolder.test("`hosts` accepts no host name as an argument", async ({ run }) => {
  assert.equal((await run("hosts", "n1")).code, 64);
});
