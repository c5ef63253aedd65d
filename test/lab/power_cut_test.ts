import assert from "node:assert/strict";
import { labUp, until } from "../../lab/mod.ts";
import { sh } from "../../lab/process.ts";

/** Whether a loop device has its image on this device. */
const hasLoopDevices = async (device: string): Promise<boolean> =>
  (await sh("losetup -n -O BACK-MAJ:MIN")).split(/\s+/).includes(device);

Deno.test("a power cut drops the writes that were not flushed, and keeps the others", async () => {
  let device: string;
  {
    await using lab = await labUp({ name: "power", hosts: 1, blockDisk: true, disks: ["/srv/log"] });
    device = (await sh('stat -c %Hd:%Ld "$1"', [lab.dir])).trim();
    assert.ok(await hasLoopDevices(device));
    const fileSystem = await lab.must("n1", "stat -f -c %i /var/lib");
    await lab.must(
      "n1",
      `set -e; mkdir /var/lib/quorate; cd /var/lib/quorate
      echo kept | tee synced /etc/synced /srv/log/synced removed >/dev/null
      sync synced /etc/synced /srv/log/synced removed . /etc /srv/log
      echo lost | tee unsynced /etc/unsynced /srv/log/unsynced >>synced; rm removed`,
    );
    await lab.cutPower("n1");
    await lab.boot("n1");
    assert.equal(
      await lab.must("n1", "cd /var/lib/quorate; grep -s '' * /etc/*synced /srv/log/*synced"),
      "removed:kept\nsynced:kept\n/etc/synced:kept\n/srv/log/synced:kept",
    );
    assert.equal(await lab.must("n1", "stat -f -c %i /var/lib"), fileSystem);

    const write = async () => (await lab.on("n1", "head -c 64k /dev/zero >/var/lib/more")).code;
    await lab.fillDisk("n1");
    assert.notEqual(await write(), 0);
    await lab.freeDisk("n1");
    assert.equal(await write(), 0);

    await lab.saveImage("n1");
    await lab.must("n1", "rm /etc/synced");
    await lab.failDisks("n1");
    assert.match(
      (await lab.on("n1", "touch /etc/new /srv/log/new")).stderr,
      /(Read-only file system\n.*){2}/,
    );
    await lab.bootFromImage("n1");
    assert.equal(await lab.must("n1", "touch /etc/new; cat /etc/synced"), "kept");
    await lab.freshDisk("n1");
    assert.equal(await lab.must("n1", "find /etc /srv -name synced"), "");
  }
  await until(
    "the loop devices are released",
    async () => !await hasLoopDevices(device),
  );
});
