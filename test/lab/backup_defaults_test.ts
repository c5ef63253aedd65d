/** What happens to the data of a cluster whose config says little about backups. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { must } from "../hosts/process.ts";
import { withSignals } from "./backup_defrag_kit.ts";
import { Site } from "./kit.ts";
import { editConfig, THREE } from "./managed.ts";
import { releaseTest } from "./scope.ts";

releaseTest(
  "backups are on by default, fill no disk, and leave the machine only as the config says",
  async (test) => {
    await using site = await Site.up(`daily${Deno.pid}`, { hosts: 3, etcd: "3.5" });
    const { lab } = site;
    const config = site.config(THREE, { policy: { backup: undefined, alertAfter: "0s" } });
    const newAlerts = withSignals(config);
    const folder = (): string => `${site.state}/snapshots/metadata`;
    const stored = (): readonly string[] =>
      existsSync(folder())
        ? [...Deno.readDirSync(folder())].map(({ name }) => name).filter((name) => name.startsWith("backup-"))
        : [];
    const setBackup = (backup: object): string => editConfig(config, ({ policy }) => policy.backup = backup);

    await test.step("the run that creates the cluster takes one, without a test instance", async () => {
      assert.doesNotMatch((await site.apply(config)).err, /test-restore/);
      assert.equal(stored().length, 2);
      await site.mustBeSteady(config);
      await site.put("n1", "witness", "kept-value");
    });

    await test.step("a new state directory gets none in its first run", async () => {
      site.forget();
      await site.mustBeSteady(config);
      assert.deepEqual(stored(), []);
      await site.apply(config);
      const snapshot = stored().find((name) => name.endsWith(".snapshot"));
      assert.match(await Deno.readTextFile(`${folder()}/${snapshot}`), /kept-value/);
    });

    await test.step("one that does not fit on either disk is skipped", async () => {
      const isSkipped = async (why: RegExp): Promise<void> => {
        await site.apply(config);
        assert.match((await site.apply(config)).err, why);
        assert.match(await site.prints(config, 0, "status --check"), /daily backup was skipped/);
        assert.deepEqual(stored(), []);
      };
      site.forget();
      await Deno.mkdir(folder(), { recursive: true, mode: 0o700 });
      await must(["mount", "-t", "tmpfs", "-o", "size=40m", "none", folder()]);
      await isSkipped(/skipped: it would leave too little disk space/).finally(() =>
        must(["umount", folder()])
      );

      site.forget();
      const scratch = "/var/lib/quorate/metadata";
      await lab.each(
        THREE,
        `cp -a ${scratch} /root/marks; mount -t tmpfs -o size=265m none ${scratch}; cp -a /root/marks/. ${scratch}`,
      );
      await isSkipped(/skipped: .*a backup needs \d+ MiB/).finally(() =>
        lab.each(THREE, `umount -l ${scratch}`)
      );
    });

    await test.step("another host gets no copy until the config has encryptTo", async () => {
      const backup = { every: "6h", verify: false, copyTo: [`ssh://root@${site.address("n1")}/srv/copies`] };
      site.forget();
      await site.apply(setBackup(backup));
      assert.equal(stored().length, 2);
      assert.match(JSON.stringify(newAlerts()), /encryptTo/);
      assert.match(await site.prints(config, 0, "status"), /encryptTo: none/);
      await site.exits(config, 3, "backup metadata");
      await lab.must("n1", "! test -e /srv/copies");
      await site.apply(setBackup({ ...backup, encryptTo: "none" }));
      await lab.must("n1", "ls /srv/copies/metadata/*.zst");
    });
  },
);
