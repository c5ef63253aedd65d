/** Faults during backups and defragmentation, on real hosts. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { Site } from "./kit.ts";
import { furtherTest } from "./scope.ts";

const members = ["n1", "n2", "n3"];
const SCRATCH = "/var/lib/quorate/metadata/backup";

furtherTest("faults during maintenance cost no backup and delay no repair", async (test) => {
  await using site = await Site.up("faults", { hosts: 3, etcd: "3.5" });
  const { lab } = site;
  const plain = site.config(members);
  await site.apply(plain);
  await site.put("n1", "key", "kept");
  const onAll = async (command: string) => (await lab.each(members, command)).join("");
  const backups = () =>
    [...Deno.readDirSync(`${site.state}/snapshots/metadata`)].filter((e) => e.name.endsWith(".json"));

  await test.step("a member is repaired while a copy hangs", async () => {
    const silent = 'const l = Deno.listen({ hostname: "127.0.0.1", port: 8444 }); await Array.fromAsync(l);';
    lab.spawn([Deno.execPath(), "eval", "--no-config", silent]);
    const credentialsFile = `${lab.dir}/credentials`;
    await Deno.writeTextFile(credentialsFile, "AWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY=b\n");
    const copyTo = [{ url: "s3://copies", endpoint: "http://127.0.0.1:8444", credentialsFile }];
    const run = site.start(
      site.config(members, { policy: { backup: { every: "6h", copyTo, encryptTo: "none" } } }),
      "apply",
      "-o",
      "json",
    );
    await run.says(/copy to s3:/, 90_000);
    await lab.must("n3", "systemctl stop etcd");
    await run.says(/"changeDone","case":"repairCrashed"/, 90_000);
    run.kill("SIGTERM");
    assert.equal((await run.exited).code, 5);
    assert.equal(backups().length, 1);
  });

  await test.step("a backup that restores to other data is rejected", async () => {
    // Make the restore tool read the snapshot of the previous test step.
    const [old] = backups();
    const stale = await Deno.readFile(
      `${site.state}/snapshots/metadata/${old?.name.replace(".json", ".snapshot")}`,
    );
    await site.put("n1", "newer", "key");
    for (const host of members) {
      await lab.must(host, "cat >/root/stale", { stdin: stale });
      await lab.shadow(
        host,
        "etcdutl",
        `#!/bin/sh\n[ ! -e ${SCRATCH}/snapshot ] || cp /root/stale ${SCRATCH}/snapshot\nexec /usr/bin/etcdutl "$@"\n`,
      );
    }
    const { code, err } = await site.quorate(plain, "backup", "metadata");
    await onAll("rm /usr/local/bin/etcdutl");
    assert.deepEqual(
      [code, /the restored backup has revision \d+, and the member had/.test(err)],
      [1, true],
      err,
    );
    assert.deepEqual([backups().length, await onAll(`ls -d ${SCRATCH} 2>/dev/null || :`)], [1, ""]);
  });

  await test.step("the node cleans up after a manager that is killed during the verification", async () => {
    const run = site.start(
      site.config(members, { policy: { deadline: "8s" } }),
      "backup",
      "metadata",
      "-o",
      "json",
    );
    await run.says(/"stepStarted","step":\{"id":"verify"/, 90_000);
    run.kill("SIGKILL");
    assert.match(await onAll(`ls ${SCRATCH} 2>/dev/null || :`), /snapshot/);
    const traces =
      `ls -d ${SCRATCH} 2>/dev/null; systemctl list-units --no-legend 'quorate-backup*'; sleep 2`;
    await until("nothing is left", async () => await onAll(traces) === "", 120_000);
  });

  await test.step(
    "after a member dies during its defragmentation, it is repaired before the next one starts",
    async () => {
      const leader = await site.leader(members);
      for (const host of members.filter((one) => one !== leader)) {
        await lab.shadow(
          host,
          "etcdctl",
          '#!/bin/sh\ncase $* in *defrag*) systemctl stop etcd; exit 1 ;; esac\nexec /usr/bin/etcdctl "$@"\n',
        );
      }
      const { code, err } = await site.quorate(plain, "defrag", "metadata");
      await onAll("rm -f /usr/local/bin/etcdctl");
      assert.deepEqual([code, (await site.running()).length], [1, 2], err);
      const again = await site.quorate(plain, "defrag", "metadata", "-o", "json");
      const cases = [...again.out.matchAll(/"changeDone","case":"(\w+)"/g)].map(([, name]) => name);
      assert.deepEqual([again.code, cases], [0, ["repairCrashed", "task", "task", "task"]], again.out);
      assert.equal(await site.get("n1", "key"), "kept");
    },
  );
});
