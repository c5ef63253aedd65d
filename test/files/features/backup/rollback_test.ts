/** S32: no snapshot or copy is deleted after a rollback. */
import assert from "node:assert/strict";
import { listSnapshots } from "../../../../src/state/snapshots.ts";
import { fileStore } from "../../../../src/state/store.ts";
import { DAY, manager } from "./manager.ts";

const manifestsIn = (dir: string): number =>
  [...Deno.readDirSync(dir)].reduce(
    (sum, { name, isDirectory }) =>
      sum + (isDirectory ? manifestsIn(`${dir}/${name}`) : Number(name.endsWith(".json"))),
    0,
  );

Deno.test("backups and their copies expire only after a rollback is accepted", async () => {
  using site = manager({ retain: { last: 1, daily: 0, weekly: 0 } });
  for (const [isRolledBack, kept] of [[false, 1], [true, 2], [true, 3], [false, 1]] as const) {
    site.backups.keepsAll = () => isRolledBack;
    site.world.nowMs += DAY;
    assert.equal(await site.run(), 0);
    assert.deepEqual([site.backups.folder, site.share].map(manifestsIn), [kept, kept]);
  }
});

Deno.test("the snapshot of a change replaces no older one after a rollback", async () => {
  using site = manager();
  const store = fileStore(site.share, "kv");
  await (await store.snapshot("change")).keep(1);
  const rollback = { counter: "revision", committed: "9", committedMs: 0, foundMs: 1 };
  await store.writeMemory({
    attempts: {},
    committed: { clusterId: "c", position: {}, atMs: 0, acceptance: 0, rollback },
  });
  await (await store.snapshot("change")).keep(1);
  assert.equal((await listSnapshots(site.share, "kv")).length, 2);
});
