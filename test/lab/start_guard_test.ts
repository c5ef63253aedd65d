/**
 * A latched member does not start on an empty disk, wherever it gets its member list. Source of the case with discovery:
 * etcd-io/etcd#8585.
 */
import assert from "node:assert/strict";
import { DATA, Site } from "./kit.ts";

const ALL = ["n1", "n2", "n3"];

Deno.test("a wiped etcd member does not start although its unit lists all members", async (test) => {
  await using site = await Site.up("start-guard", { hosts: 3 });
  const { lab } = site;
  const config = await site.formed(ALL);
  await site.put("n1", "acked", "yes");
  const list = lab.hosts.map((h) => `${h.name}=http://${h.address}:2380`).join(",");
  const drops = "/etc/systemd/system/etcd.service.d";

  await test.step(
    "status reports a member that an earlier release left open, and apply corrects it",
    async () => {
      await lab.must(
        "n3",
        `rm -f ${drops}/zz-quorate-guard.conf; mkdir -p ${drops}; sed -i /^ETCD_INITIAL_CLUSTER=/d /etc/default/etcd
      printf '%s\\n' '[Service]' Environment=ETCD_INITIAL_CLUSTER=${list} ExecStartPre= >${drops}/override.conf
      systemctl daemon-reload; systemctl restart etcd`,
      );
      assert.match((await site.quorate(config, "status")).out, /n3.*could start\s+empty and vote/s);
      const pid = await lab.must("n3", "systemctl show -p MainPID etcd");
      const file = await lab.must("n3", "cat /etc/default/etcd");
      await site.apply(config);
      assert.equal(await lab.must("n3", "systemctl show -p MainPID etcd"), pid, "no restart");
      assert.equal(await lab.must("n3", "cat /etc/default/etcd"), file, "the guard needs no edit");
      assert.doesNotMatch((await site.quorate(config, "status")).out, /start\s+empty/);
    },
  );

  await test.step("the guard holds whatever the settings say, and the repair passes it", async () => {
    await lab.must(
      "n3",
      "systemctl restart etcd; systemctl stop etcd; grep -q =existing /etc/default/etcd",
    );
    await lab.wipe("n3", DATA);
    assert.notEqual((await lab.on("n3", "systemctl start etcd")).code, 0);
    assert.equal((await lab.on("n3", `test -e ${DATA}/member`)).code, 1, "etcd never ran");
    assert.match(await lab.must("n3", "journalctl -u etcd -n 20 -o cat"), /has no data.*quorate apply/);
    await site.reaches(config, ...ALL);
    assert.equal(await site.get("n3", "acked"), "yes");
    await lab.must("n3", `test -e ${drops}/zz-quorate-guard.conf`);
  });
});
