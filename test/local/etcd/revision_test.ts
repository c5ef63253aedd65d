/** The revision of a recovered cluster, by the shell functions on real databases. */
import assert from "node:assert/strict";
import { readSnapshot } from "../../../plugins/etcd/recovery/snapshot.ts";
import { etcdShell } from "../../../plugins/etcd/shell.ts";
import { shellFor } from "../../../src/node/shell.ts";
import { openSnapshot } from "../../../src/state/snapshot_file.ts";

async function shell(command: string): Promise<string> {
  const { code, stdout, stderr } = await new Deno.Command("sh", {
    args: ["-c", `${shellFor(command, etcdShell)}\n${command}`],
  }).output();
  assert.equal(code, 0, new TextDecoder().decode(stderr));
  return new TextDecoder().decode(stdout).trim();
}

Deno.test("the revision follows the later of two clocks, unless a known revision is ahead of both", async () => {
  const next = (node: number, manager: number, highest: number, last = 50) =>
    shell(
      `date() { echo ${1577836800 + node}; }; quorate_now=${
        1577836800 + manager
      } quorate_highest=${highest}; ` +
        `etcd_next_revision ${last}`,
    ).then(Number);
  assert.equal(await next(2e8, 0, 0), 2e13);
  assert.equal(await next(-1e9, 2e8, 0), 2e13);
  // One clock shows the year 2115.
  assert.deepEqual([await next(3e9, 2e8, 0), await next(2e8, 3e9, 0)], [2e13, 2e13]);
  // A second restore in a row adds only a small bump, so the revision stays near the clock. A later restore
  // that knows of neither still gets a higher revision.
  assert.equal(await next(2e8 + 10, 0, 2e13 + 5), 2e13 + 1e6);
  assert.equal(await next(2e8, 2e8, 3e13), 3e13 + 1e9);
  assert.equal(await next(-5, -5, 0), 50 + 1e9);
});

Deno.test("the last revision of a database is read, and raised without etcd's tools", async () => {
  const file = await Deno.makeTempFile();
  try {
    for (const name of ["3.4.23-empty", "3.4.23-151", "3.5.30-71", "3.6.17-41", "3.7.4-41"]) {
      const packed = new URL(`../../unit/etcd/snapshots/${name}.gz`, import.meta.url).pathname;
      const last = await shell(`gzip -dc '${packed}' >${file} && etcd_database_revision ${file}`);
      assert.equal(last, name.split("-")[1]?.replace("empty", "0"));
      assert.equal(
        await shell(`etcd_mark_compacted ${file} 22000000000000 && etcd_database_revision ${file}`),
        last,
      );
      using raised = await openSnapshot(file);
      const { revision, recovered, members } = await readSnapshot(raised);
      assert.deepEqual([revision, recovered, members?.length], [22_000_000_000_000n, true, 1]);
    }
  } finally {
    await Deno.remove(file);
  }
});
