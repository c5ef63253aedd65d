import assert from "node:assert/strict";
import { labUp, until } from "../../lab/mod.ts";
import { sh } from "../../lab/process.ts";

Deno.test("a power cut drops the writes that were not flushed, and keeps the others", async () => {
  {
    await using lab = await labUp({ name: "power", hosts: 1, blockDisk: true });
    const fileSystem = await lab.must("n1", "stat -f -c %i /var/lib");
    await lab.must(
      "n1",
      `set -e; mkdir /var/lib/quorate; cd /var/lib/quorate
      echo kept | tee synced /etc/synced removed >/dev/null; sync synced /etc/synced removed . /etc
      echo lost | tee unsynced /etc/unsynced >>synced; rm removed`,
    );
    await lab.cutPower("n1");
    await lab.boot("n1");
    assert.equal(
      await lab.must("n1", "cd /var/lib/quorate; grep -s '' * /etc/*synced"),
      "removed:kept\nsynced:kept\n/etc/synced:kept",
    );
    assert.equal(await lab.must("n1", "stat -f -c %i /var/lib"), fileSystem);

    const write = async () => (await lab.on("n1", "head -c 64k /dev/zero >/var/lib/more")).code;
    await lab.fillDisk("n1");
    assert.notEqual(await write(), 0);
    await lab.freeDisk("n1");
    assert.equal(await write(), 0);
    await lab.freshDisk("n1");
    assert.equal(await lab.must("n1", "find /etc -name synced"), "");
  }
  await until(
    "the loop devices are released",
    async () => !/\/power\/|^\/hosts\/n1\.img/m.test(await sh("losetup -n -O BACK-FILE")),
  );
});
