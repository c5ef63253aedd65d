/** The predictions of `quorate audit` for a lost disk and a lost host come true for ZooKeeper and Ceph. */
import { setUpCeph } from "../fleets/ceph.ts";
import { filled, readFleet } from "../fleets/files.ts";
import { setUpZooKeeper } from "../fleets/zookeeper.ts";
import { Audited } from "./audit_kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

for (const [name, setUp] of [["zookeeper-bound", setUpZooKeeper], ["ceph-manual", setUpCeph]] as const) {
  furtherTest(`the audit of ${name} predicts what a lost disk and a lost host do`, async (test) => {
    const fleet = readFleet(name);
    const { site: theirs, begin, adoption } = await setUp(name, fleet, 4);
    await using site = theirs;
    const { lab } = site;
    const audited = new Audited(site, adoption.more);
    const [unit, data] = [filled(fleet.unit, "n3", lab), filled(fleet.dataDir, "n3", lab)];
    await begin();

    await test.step("unmanaged: a wiped member stays down", async () => {
      await audited.predicts({ diskLoss: ["unprotected", /stays down/], hostLoss: "unprotected" });
      await lab.must("n3", `systemctl stop ${unit}; cp -a ${data} /var/tmp/data`);
      await lab.wipe("n3", data);
      await lab.on("n3", `systemctl start ${unit}`);
      await lab.awaits("n3", `systemctl show -p Result ${unit} | grep -q exit-code`);
      await lab.must("n3", `systemctl stop ${unit}`);
      await lab.wipe("n3", data);
      await lab.must(
        "n3",
        `cp -a /var/tmp/data/. ${data}/; systemctl reset-failed ${unit}; systemctl start ${unit}`,
      );
      await audited.serves(...THREE);
    });
    await test.step("managed: a wiped member rejoins", async () => {
      await audited.adopt();
      audited.watch();
      await audited.predicts({ diskLoss: "handled", hostLoss: "alertOnly" });
      await lab.must("n3", `find ${data}/ -mindepth 1 -delete; systemctl kill -s KILL ${unit}`);
      await audited.serves(...THREE);
    });
    await test.step("a lost host is reported without a spare, and replaced with one", async () => {
      await audited.predicts({ hostLoss: "alertOnly" });
      await audited.alerts(/n3/, () => lab.kill("n3"));
      await lab.boot("n3");
      audited.addSpare("n4");
      await audited.predicts({ hostLoss: "handled" });
      await lab.kill("n3");
      await audited.serves("n1", "n2", "n4");
    });
  });
}
