import assert from "node:assert/strict";
import { labUp, until } from "../hosts/mod.ts";
import { sh } from "../hosts/process.ts";
import { nodeShell } from "../../src/node/shell.ts";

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

Deno.test("what Quorate's shell functions have changed on a host survives a power cut right after them", async () => {
  await using lab = await labUp({ name: "power-marks", hosts: 1, blockDisk: true });
  await lab.must("n1", "mkdir /srv/data; echo 1 >/srv/data/log");
  await lab.flush("n1");
  // Ignore `*.d` folders, because an empty drop-in folder may come back after the power cut.
  const state =
    `find /srv /var/lib/quorate /etc/systemd/system ! -name '*.d' -printf '%p %y %u\\n' -type f -exec cat {} + 2>&1 | sort`;
  for (
    const change of [
      "quorate_mark kv latch memberId=1",
      "quorate_enable etcd.service",
      "sv_guard etcd.service /srv/data log",
      "sv_unguard etcd.service",
      "quorate_disable etcd.service",
      "quorate_fence etcd.service kv etcd /srv/data",
      "quorate_rename_aside /srv/data aside",
      "quorate_unfence etcd.service kv",
      "quorate_data_dir etcd.service /srv/new",
    ]
  ) {
    const before = await lab.must("n1", state);
    await lab.must("n1", "sh", { stdin: `${nodeShell}\n${change}` });
    const after = await lab.must("n1", state);
    assert.notEqual(after, before, change);
    await lab.cutPower("n1");
    await lab.boot("n1");
    assert.equal(await lab.must("n1", state), after, change);
  }
});
