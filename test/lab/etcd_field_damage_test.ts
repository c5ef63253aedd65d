/** Damaged data is repaired in every version, and other failures leave the data alone. */
import assert from "node:assert/strict";
import { counts, damage, DATABASE, THREE, write, ZEROED } from "./etcd_field_kit.ts";
import { DATA, Site } from "./kit.ts";
import { furtherTest, rotating } from "./scope.ts";

const overwrite = (options: string): string =>
  `dd of="$(echo wal/*.wal)" conv=notrunc status=none ${options}`;
const damages: Readonly<Record<string, string>> = {
  "a zeroed database": ZEROED,
  "a truncated database": "truncate -s 8192 snap/db",
  "a bad checksum in the log": `printf XXXX | ${
    overwrite("bs=1 seek=$(grep -abo marker wal/*.wal | tail -n 1 | cut -d : -f 1)")
  }`,
  "a log without its first page": overwrite("if=/dev/zero bs=4096 count=1"),
  "a database without its log": "rm -r wal",
};

for (const etcd of rotating(["3.7", "3.4", "3.5", "3.6"])) {
  furtherTest(`etcd ${etcd}: a member with damaged data is repaired`, async (test) => {
    await using site = await Site.up("etcd-damage", { hosts: 3, etcd });
    const { lab } = site;
    const config = await site.formed(THREE, { policy: { repairTries: 10, backup: { keep: 10 } } });
    await write(site, "n1", "kept", 5);
    const repaired = async (): Promise<void> => {
      await site.reaches(config, ...THREE);
      assert.deepEqual(await counts(site, ["n3"], "kept"), [5]);
    };

    for (const [name, script] of Object.entries(damages)) {
      await test.step(`${name} is set aside, and the member joins again`, async () => {
        await site.put("n3", "marker", "v");
        await damage(site, "n3", script);
        await repaired();
      });
    }

    await test.step("a disk that was rolled back is found by the run that starts it", async () => {
      await lab.must("n3", `systemctl stop etcd && cp -a ${DATA}/member /root/old && systemctl start etcd`);
      await site.lead("n1", THREE);
      await write(site, "n3", "later", 5);
      await lab.must("n3", `systemctl stop etcd && rm -r ${DATA}/member && mv /root/old ${DATA}/member`);
      await site.applied(config);
      assert.deepEqual(await counts(site, ["n3"], "later"), [5]);
    });

    await test.step("a database that belongs to root is named, and stays", async () => {
      const members = await site.members("n1");
      await damage(site, "n3", "chown root snap/db");
      assert.match((await site.apply(config, 1)).err, /db: permission denied/);
      await lab.must("n3", `chown etcd ${DATABASE}`);
      await site.applied(config);
      assert.deepEqual(await site.members("n1"), members);
    });
  });
}
