/** A joining Ceph monitor gets the settings that must be equal, although Quorate does not write ceph.conf. */
import assert from "node:assert/strict";
import { ceph, dataOf, nameOn, quorumOf } from "../hosts/ceph/witness.ts";
import { THREE } from "./adopt_kit.ts";
import { FieldMonitors } from "./ceph_field_kit.ts";
import { mustHaveRefusal } from "./refusals.ts";
import { releaseTest } from "./scope.ts";

const DROP_INS = "/etc/systemd/system/ceph-mon@*.service.d";

releaseTest("a joining Ceph monitor runs with the settings of its peers", async (test) => {
  await using site = await FieldMonitors.field("ceph-like", 4);
  const { lab } = site;
  // A removal has only 5 s with this lease.
  await site.takeOver({
    conf: [
      "mon_lease = 2",
      "mon_election_timeout = 3",
      "ms_mon_cluster_mode = secure",
      "mon_allow_pool_delete = true",
    ],
  });
  assert.equal((await ceph(lab, "n1", "config set mon mon_osd_down_out_interval 900")).code, 0);
  const valuesOn = (host: string, ...names: readonly string[]) =>
    Promise.all(
      names.map(async (name) =>
        JSON.parse(
          await lab.must(host, `ceph -c /dev/null daemon mon.${nameOn(host)} config get ${name}`),
        )[name]
      ),
    );
  const mustBeLikePeers = async (host: string): Promise<void> => {
    assert.deepEqual(
      await valuesOn(
        host,
        "mon_lease",
        "ms_mon_cluster_mode",
        "mon_osd_down_out_interval",
        "mon_allow_pool_delete",
      ),
      ["2.000000", "secure", "900", "false"],
    );
    assert.equal(
      await lab.must(host, `sed -n s/^Environment=//p ${DROP_INS}/zz-quorate-settings.conf`),
      '"CEPH_ARGS=--default-mon-election-timeout=3 --default-mon-lease=2 --default-ms-mon-cluster-mode=secure"',
    );
  };

  await test.step("a reinstalled host without ceph.conf needs no operator, and keeps them when it is repaired", async () => {
    await lab.freshDisk("n3");
    await site.says(0, /^/, "apply");
    await site.heals(...THREE);
    await mustBeLikePeers("n3");
    await lab.must(
      "n3",
      `test ! -e /etc/ceph/ceph.conf && systemctl stop ceph-mon@n3_gen2 && rm -r ${
        dataOf("n3_gen2")
      }/store.db`,
    );
    await site.says(0, /^/, "apply");
    await site.heals(...THREE);
    await mustBeLikePeers("n3");
  });

  await site.set(["nodes", "n4"], { host: site.address("n4") });
  await site.setMembers("n1", "n3", "n4");

  await test.step("another value in the new host's ceph.conf is refused before the first step", async () => {
    await lab.must("n4", "printf '[mon]\\nmon lease = 5\\n' >/etc/ceph/ceph.conf");
    const refused = await site.says(3, /mon_lease is 5 in \/etc\/ceph\/ceph\.conf/, "apply", "-o", "json");
    mustHaveRefusal(refused, "S12", { kind: "unsupported", what: "unequalSetting", setting: "mon_lease" });
    await lab.must("n4", `test ! -e ${dataOf("n4")}`);
    assert.equal((await quorumOf(lab, "n1"))?.members.length, 3);
  });

  await test.step("the successor of a dead monitor gets them, also in its test start", async () => {
    await lab.must("n4", "printf '[mon]\\nmon cluster log to file = false\\n' >/etc/ceph/ceph.conf");
    await lab.kill("n2");
    await site.says(0, /^/, "apply");
    await site.heals("n1", "n3", "n4");
    await mustBeLikePeers("n4");
  });

  await test.step("a later entry in the config database overrides the drop-in, and the difference is reported", async () => {
    assert.equal((await ceph(lab, "n1", "config set mon.n4 mon_election_timeout 4")).code, 0);
    await site.says(0, /the members disagree on mon_election_timeout \(3 on n1, n3; 4 on n4\)/, "status");
  });
});
