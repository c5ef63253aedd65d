/**
 * A member's disk that is not mounted never counts as wiped, and one that was replaced by a new, formatted one is repaired:
 * on ext4, whose id is made of its UUID, and on XFS, whose id is the number of its device.
 */
import assert from "node:assert/strict";
import { provide } from "../hosts/setup.ts";
import { DATA, Site } from "./kit.ts";
import { LOOP_DISKS } from "./loop_disks.ts";

Deno.test("an unmounted disk does not count as wiped, but a new disk in its place does", async () => {
  await provide({ e2fsprogs: "ext4 on disks of the hosts", xfsprogs: "XFS on disks of the hosts" });
  await using site = await Site.up("disks", { hosts: 3 });
  const { lab } = site;
  const config = site.config(["n1", "n2", "n3"]);
  const on = (host: string, command: string) => lab.must(host, `${LOOP_DISKS}\n${command}`);
  const plan = async () => {
    const { out, err } = await site.quorate(config, "plan");
    return out + err;
  };
  const detach = (file: string) => `losetup -j ${file} -n -O NAME | xargs -r losetup -d`;
  /**
   * Unmounts the data disk, then mounts a new disk in its place while the old one is attached, and finally
   * detaches the old disk.
   */
  const replace = async (host: string, type: string, at: string) => {
    await on(host, `systemctl kill -s KILL etcd; systemctl stop etcd; umount ${at}`);
    await site.serving("n1");
    assert.match(
      await plan(),
      new RegExp(`was mounted at ${at} is no longer mounted`),
    );
    assert.match(
      (await plan()).replaceAll(/\s+/g, " "),
      new RegExp(`mount a newly formatted disk at ${at};`),
    );
    // Sleep first, because the ages of the disk and the mark are compared in whole seconds.
    await on(host, `sleep 1.1; mount $(disk /next ${type}) ${at}`);
    assert.match(await plan(), /the disk that held the data is attached, but not mounted/);
    await on(host, detach("/former"));
    assert.match((await plan()).replaceAll(/\s+/g, " "), /newly formatted disk is accepted/);
  };
  const disks = [{ host: "n2", type: "xfs", at: "/var/lib/etcd" }, {
    host: "n3",
    type: "ext4",
    at: DATA,
  }] as const;
  try {
    for (const { host, type, at } of disks) {
      await on(host, `mkdir -p ${at} && mount $(disk /former ${type}) ${at} && chown etcd: ${at}`);
    }
    await site.apply(config);

    const [{ host, type, at }, other] = disks;
    const number = () => on(host, `stat -f -c %i ${at}`);
    const before = await number();
    await replace(host, type, at);
    assert.match(await plan(), /repairWiped n2/);
    // Attach the former disk under another device number. Loop devices are shared by the whole machine, so
    // the next free one may have the old number. A second attempt then gets a different number.
    await on(host, `umount ${at}; mount $(attach /former) ${at}`);
    if (await number() === before) await on(host, `umount ${at}; mount $(attach /former) ${at}`);
    assert.notEqual(await number(), before);
    await on(host, `mv ${DATA} ${at}/kept`);
    assert.match(await plan(), /repairWiped n2/, "deleted data is gone, whatever the disk's number is");
    await on(host, `mv ${at}/kept ${DATA}; systemctl start etcd`);

    await replace(other.host, other.type, other.at);
    await lab.must("n1", "sed -i '/^mount=/d; /^fsUuid=/d' /var/lib/quorate/metadata/latch");
    await site.reaches(config, "n1", "n2", "n3");
    assert.match(
      await lab.must("n1", "cat /var/lib/quorate/metadata/latch"),
      /^mount=\/ \/$/m,
      "0.1.0's is renewed",
    );
  } finally {
    for (const { host, at } of disks) {
      await lab.on(
        host,
        ["systemctl stop etcd", `umount ${at}`, ...["/former", "/next", "/other"].map(detach)].join("; "),
      );
    }
  }
});
