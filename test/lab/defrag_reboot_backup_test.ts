/**
 * Defragmentation, a reboot, a backup and its restore in the default run, on one cluster. defrag_test.ts, maintain_test.ts and
 * backup_test.ts have the variations.
 */
import assert from "node:assert/strict";
import { Site } from "./kit.ts";
import { fill } from "./backup_defrag_kit.ts";
import { THREE } from "./managed.ts";

Deno.test("one etcd cluster is maintained, lost and restored", async (test) => {
  await using site = await Site.up("upkeep", { hosts: 3, etcd: "3.5" });
  const { lab } = site;
  const config = await site.formed(THREE);
  await site.put("n1", "early", "kept");

  await test.step("defrag frees the space of deleted values on each member", async () => {
    const sizes = async () => (await lab.each(THREE, `stat -c %s ${site.data}/member/snap/db`)).map(Number);
    assert.equal(await fill(site, "large/$i", 4), "");
    await site.etcdctl("n1", "del --prefix large/");
    const revision = /"revision":(\d+)/.exec((await site.etcdctl("n1", "put later x -w json")).out)?.[1];
    assert.equal((await site.etcdctl("n1", `compact --physical ${revision}`)).code, 0);
    assert.deepEqual((await sizes()).filter((bytes) => bytes < 4e6), []);
    await site.exits(config, 0, "defrag metadata");
    assert.deepEqual((await sizes()).filter((bytes) => bytes > 1e6), []);
  });

  await test.step("reboot takes only the host that needs it, although it leads", async () => {
    const boots = () => Promise.all(THREE.map((host) => site.bootId(host)));
    const [leader, before] = [await site.leader(THREE), await boots()];
    await lab.must(leader, "touch /run/reboot-required");
    await site.exits(config, 0, "reboot --if-needed");
    const after = await boots();
    assert.deepEqual(THREE.filter((_, at) => after[at] !== before[at]), [leader]);
    await site.mustBe(...THREE);
  });

  await test.step(
    "a scheduled backup is verified and copied, and its copy alone restores the data",
    async () => {
      const copies = `${lab.dir}/copies`;
      await Deno.mkdir(copies);
      await Deno.writeTextFile(`${copies}/.quorate-copies`, "");
      const policy = { deadAfter: "0s", backup: { every: "6h", copyTo: [copies] } };
      assert.match(
        (await site.apply(site.config(THREE, { policy }))).err,
        /verified: 2 keys at revision \d+/,
      );
      await site.put("n1", "late", "lost");

      await lab.each(THREE, `systemctl disable --now etcd; rm -rf ${site.data} /var/lib/quorate`);
      site.forget();
      const restored = await site.prints(
        site.config(["n2"], { policy }),
        0,
        "restore metadata --yes-lose-writes",
      );
      assert.ok(restored.includes(`using the copy ${copies}`), restored);
      await site.mustBe("n2");
      assert.deepEqual([await site.get("n2", "early"), await site.get("n2", "late")], ["kept", ""]);
    },
  );
});
