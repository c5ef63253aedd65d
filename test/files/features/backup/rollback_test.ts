/** S32: no snapshot or copy is deleted after a rollback. */
import assert from "node:assert/strict";
import { listCopies } from "../../../../src/features/backup/copies.ts";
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

Deno.test("a target that was down during a rollback keeps its earlier copy, even without the management node", async () => {
  using site = manager({ retain: { last: 1, daily: 0, weekly: 0 } });
  const backUp = (revision: number): Promise<number> => {
    Object.assign(site.world, { contents: { revision: `${revision}` }, nowMs: site.world.nowMs + DAY });
    return site.run();
  };
  await backUp(50);
  Deno.renameSync(site.share, `${site.share}.away`);
  assert.equal(await backUp(40), 1);
  Deno.renameSync(`${site.share}.away`, site.share);
  await backUp(60);
  Deno.removeSync(site.backups.folder, { recursive: true });
  for (const revision of [70, 80]) await backUp(revision);
  const { copies } = await listCopies(site.backups);
  assert.deepEqual(copies.map(({ manifest }) => manifest.revision).sort(), ["50", "60", "80"]);
});
