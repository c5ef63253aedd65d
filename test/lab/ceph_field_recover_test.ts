/** Ceph monitors that cannot form a quorum although their disks are there. Each release on which `recover` is allowed is played. */
import assert from "node:assert/strict";
import { ceph, dataOf } from "../hosts/ceph/witness.ts";
import { THREE } from "./adopt_kit.ts";
import { FieldMonitors, RELEASES } from "./ceph_field_kit.ts";
import { furtherTest, rotating } from "./scope.ts";

const STORAGE = { n1: "172.29.7.11", n2: "172.29.7.12", n3: "172.29.7.13" };

for (const [release, options] of rotating(Object.entries(RELEASES))) {
  furtherTest(`Ceph ${release}: recover rebuilds three monitors from one intact disk`, async (test) => {
    await using site = await FieldMonitors.field("ceph-lost", 3, options);
    const { lab } = site;
    for (const [host, address] of Object.entries(STORAGE)) await site.link("add", host, address);
    await site.takeOver({
      addresses: STORAGE,
      conf: ["public_network = 172.29.7.0/24"],
      oldKeys: release === "20.2",
    });
    const keyTypes = async () => (await ceph(lab, "n1", "mon dump")).stdout.match(/^auth_.*cipher.*/gm);
    const before = await keyTypes();
    assert.equal(before?.length, release === "20.2" ? 3 : undefined);
    const operatorLogsIn = async () => {
      await lab.must("n1", `timeout 30 ceph -m ${site.address("n1")} config-key get witness`);
      assert.deepEqual(await keyTypes(), before);
    };

    await test.step("all addresses change at once", async () => {
      await site.unit("stop", ...THREE);
      for (const [host, address] of Object.entries(STORAGE)) {
        await site.link("delete", host, address);
        await site.set(["nodes", host, "address"], site.address(host));
      }
      await site.unit("start", ...THREE);
      await site.recovers(/172\.29\.7\.1\d, which its host no longer has/);
      await operatorLogsIn();
    });

    await test.step("two stores are damaged", async () => {
      await Promise.all([
        site.damage("n1", "a table has a corrupt block"),
        site.damage("n3", "a table is missing"),
      ]);
      await site.recovers(/n1 is damaged.*n3 is damaged/);
      await operatorLogsIn();
    });

    await test.step(
      "an operator has removed a monitor since the last run, and then one of the other two is wiped",
      async () => {
        assert.equal((await ceph(lab, "n1", "mon remove n3")).code, 0);
        await site.mustBe("n1", "n2");
        await site.unit("stop", "n2");
        await lab.wipe("n2", dataOf("n2"));
        await site.recovers(/n2 has lost its data/);
      },
    );

    await test.step(
      "an operator has added a monitor that does not exist, and one of the others is wiped",
      async () => {
        assert.equal((await ceph(lab, "n1", "mon add ghost 127.0.0.9")).code, 0);
        await site.unit("stop", "n3");
        await lab.wipe("n3", dataOf("n3"));
        await site.says(4, /quorate recover/, "apply", "-v");
        await site.says(3, /--gone ghost/, "recover", "ceph-mon", "--dry-run");
        await site.beginsAgain("recover", "--gone", "ghost");
      },
    );

    await test.step("all stores are damaged, and a snapshot is left", async () => {
      await Promise.all(THREE.map((host) => site.damage(host, "MANIFEST is empty")));
      await site.says(3, /quorate restore/, "recover", "ceph-mon", "--dry-run");
      await site.beginsAgain("restore");
      await operatorLogsIn();
    });
  });
}

// https://docs.ceph.com/en/latest/rados/troubleshooting/troubleshooting-mon/#recovery-using-osds
furtherTest(
  "Ceph: OSDs on hosts outside the config forbid a restore, also from a snapshot without a count",
  async () => {
    await using site = await FieldMonitors.field("ceph-osds", 3);
    const { lab } = site;
    await site.takeOver();
    assert.equal((await ceph(lab, "n1", `osd new ${crypto.randomUUID()}`)).code, 0);
    await site.exits(0, "backup", "ceph-mon");
    const { out, err } = await site.says(0, /3 of 3 voters healthy/, "status", "--check");
    assert.doesNotMatch(out + err, /would be refused/);
    assert.match((await site.quorate("audit", "-o", "json")).out, /the cluster has OSDs/);

    await site.unit("stop", ...THREE);
    await lab.must(
      "n1",
      `cd "$(mktemp -d)" && cp -a ${dataOf("n1")} store && echo version=1 >quorate-snapshot &&
    tar -czf /root/old.tgz quorate-snapshot store`,
    );
    await site.says(3, /cluster had 1 OSD/, "restore", "ceph-mon", "--dry-run");
    const old = ["--snapshot", "n1:/root/old.tgz", "--foreign"];
    await site.says(1, /OSD map lists OSDs/, "restore", "ceph-mon", "--yes-lose-writes", ...old);
    await site.set(["services", "ceph-mon", "options", "restoreBesideOsds"], true);
    await site.beginsAgain("restore", ...old);
  },
);
