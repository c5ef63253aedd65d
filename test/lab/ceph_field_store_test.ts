/** Stores of Ceph monitors that are damaged, deleted or different from the others, while the quorum is held. */
import assert from "node:assert/strict";
import { dataOf, keysIn } from "../hosts/ceph/witness.ts";
import { THREE } from "./adopt_kit.ts";
import { DAMAGE, FieldMonitors, RELEASES } from "./ceph_field_kit.ts";
import { furtherTest, rotating } from "./scope.ts";

for (const release of rotating(["20.2", "16.2"])) {
  furtherTest(`Ceph ${release}: a monitor with a bad store gets a new one`, async (test) => {
    // Without `netAdmin`, the systemd of Ceph 20's hosts gives the test start of a rebuild no private network.
    await using site = await FieldMonitors.field("ceph-store", 3, { ...RELEASES[release], netAdmin: true });
    const { lab } = site;
    // Use old keys, as in a cluster that was upgraded to Ceph 20.
    await site.takeOver({ oldKeys: release === "20.2" }, "touch done systemd");
    const aside = (host: string) => lab.must(host, `ls -d ${dataOf(host)}.quorate-*/store.db | tail -n 1`);

    await test.step("only the store was deleted: marks of tools stay, and another file is named", async () => {
      await site.unit("stop", "n3");
      await lab.must("n3", `cd ${dataOf("n3")} && rm -r store.db && touch external_log_to notes.txt`);
      await site.says(3, /files that are not Ceph's: notes\.txt/, "apply");
      await lab.must("n3", `rm ${dataOf("n3")}/notes.txt`);
      await site.heals(...THREE);
      await lab.must("n3", `cd ${dataOf("n3")} && ls done systemd`);
    });

    for (const [i, how] of (Object.keys(DAMAGE) as (keyof typeof DAMAGE)[]).entries()) {
      await test.step(how, async () => {
        const host = THREE[i % 3] ?? "";
        const before = await aside(host);
        await site.damage(host, how);
        const { out, err } = await site.says(0, new RegExp(`rebuild ${host}`), "plan");
        assert.doesNotMatch(out + err, /\/run\/quorate-ceph/);
        await site.heals(...THREE);
        assert.notEqual(await aside(host), before, "the damaged store was renamed");
      });
    }

    await test.step("a table that the monitor may not read is no damage", async () => {
      const before = await aside("n2");
      const tables = `${dataOf("n2")}/store.db/*.sst`;
      await site.unit("stop", "n2");
      await site.editStore("n2", "compact");
      await lab.must("n2", `chown root: ${tables} && chmod 600 ${tables}`);
      await site.unit("start", "n2");
      await site.says(0, /repairCrashed n2/, "plan", "-v");
      await lab.must("n2", `chown ceph: ${tables}`);
      await site.heals(...THREE);
      assert.equal(await aside("n2"), before);
    });

    await test.step(
      "a monitor with a damaged store is removed, and added again while a client writes",
      async () => {
        await site.damage("n3", "a table is missing");
        await site.setMembers("n1", "n2");
        await site.heals("n1", "n2");
        assert.equal(await lab.must("n3", `ls ${dataOf("n3")}`), "");
        await using writes = await site.driver.writer(50);
        await site.setMembers(...THREE);
        await site.heals(...THREE);
        for (let round = 0; round < 3; round++) {
          const { out, err } = await site.quorate("status");
          assert.doesNotMatch(out + err, /diverged|different data/);
        }
        await writes.judged(THREE);
      },
    );

    await test.step("the leader lacks a key: no other monitor is removed, and rebuild repairs it", async () => {
      await site.unit("stop", "n1");
      await site.editStore("n1", "rm mon_config_key witness");
      await site.unit("start", "n1");
      await site.mustBe(...THREE);
      await site.setMembers("n1", "n2");
      await site.says(3, /the data of n1 has diverged .* `quorate rebuild ceph-mon n1`/, "apply", "-v");
      await site.mustBe(...THREE);
      await site.setMembers(...THREE);
      await site.exits(0, "rebuild ceph-mon n1");
      assert.ok((await keysIn(lab, "n1")).has("witness"));
      await site.heals(...THREE);
    });
  });
}
