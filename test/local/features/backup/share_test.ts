/** A share that is not mounted is not a copy target. */
import assert from "node:assert/strict";
import { listCopies } from "../../../../src/features/backup/copies.ts";
import { backupName } from "../../../../src/features/backup/manifest.ts";
import { assertMounted } from "../../../../src/features/backup/unmounted_share.ts";
import { DAY, manager } from "../../../files/features/backup/manager.ts";

const entries = (dir: string): readonly string[] => [...Deno.readDirSync(dir)].map(({ name }) => name);

Deno.test("an empty mount point gets no copy and is not listed, and the copy follows without a new backup", async () => {
  using m = manager();
  Deno.renameSync(m.share, `${m.share}.away`);
  for (
    const problem of [/does not exist: create or mount it/, /own disk\. If it is a share, mount it.*touch /]
  ) {
    assert.equal(await m.run(), 1);
    assert.match(m.schedule().problems[0]?.evidence ?? "", problem);
    assert.deepEqual((await listCopies(m.backups)).unlisted, [m.share]);
    Deno.mkdirSync(m.share, { recursive: true });
    assert.deepEqual(entries(m.share), []);
    m.world.nowMs += 60_000;
  }
  Deno.renameSync(`${m.share}.away`, m.share);
  assert.equal(await m.run("fails"), 0);
  assert.deepEqual([m.schedule().problems, m.warnings], [[], []]);
});

Deno.test("a local directory with copies of an earlier release keeps working, with a warning", async () => {
  using m = manager();
  await m.run();
  Deno.removeSync(`${m.share}/.quorate-copies`);
  m.world.nowMs += DAY;
  assert.equal(await m.run(), 0);
  assert.equal((await listCopies(m.backups)).copies.length, 2);
  assert.match(m.warnings.join(), /is on this machine's own disk/);
});

Deno.test("another file system needs no marker, and copies beneath its mount point do not replace it", async () => {
  using m = manager();
  await m.run();
  Deno.removeSync(`${m.share}/.quorate-copies`);
  const mounted = Deno.makeTempDirSync({ dir: "/dev/shm" });
  try {
    Deno.renameSync(m.share, `${m.share}.beneath`);
    Deno.symlinkSync(mounted, m.share);
    m.world.nowMs += DAY;
    assert.deepEqual([await m.run(), entries(mounted), m.warnings], [0, ["metadata"], []]);
  } finally {
    Deno.removeSync(mounted, { recursive: true });
  }
  Deno.removeSync(m.share);
  Deno.renameSync(`${m.share}.beneath`, m.share);
  m.world.nowMs += DAY;
  assert.equal(await m.run(), 1);
  assert.match(m.schedule().problems[0]?.evidence ?? "", /\/dev\/shm was mounted at the last copy/);
});

Deno.test("a backup target on a file system of fstab must be mounted", async () => {
  using m = manager();
  const fstab = `${m.share}/fstab`;
  Deno.writeTextFileSync(
    fstab,
    `# none ${m.share}2 nfs\nUUID=1 / ext4 defaults\ntmpfs /dev/shm tmpfs defaults\nnas:/b ${m.share}/ nfs nofail 0 0\n`,
  );
  await assert.rejects(assertMounted(`${m.share}/quorate`, fstab), /share is in \S+, but is not mounted/);
  for (const path of [`${m.share}2`, "/dev/shm/copies"]) await assertMounted(path, fstab);
});

Deno.test("a copy is not written through a link at its temporary name", async () => {
  using m = manager();
  const other = `${m.share}/other`;
  Deno.writeTextFileSync(other, "kept");
  Deno.mkdirSync(`${m.share}/metadata`);
  Deno.symlinkSync(other, `${m.share}/metadata/${backupName(false, m.world.nowMs)}.snapshot.zst.part`);
  assert.deepEqual([await m.run(), Deno.readTextFileSync(other)], [0, "kept"]);
});
