/**
 * A member that has lost its disk must never start automatically. Under its former id it would vote for any
 * candidate, and writes that only it and one other member had would be lost. etcd does exactly that if its
 * settings list all members.
 */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { DATA, Site } from "./kit.ts";
import { releaseTest } from "./scope.ts";

Deno.test("after a wipe and an outage, the member with the last write starts, and the empty one rejoins", async () => {
  await using site = await Site.up("empty-disk", { hosts: 3 });
  const { lab } = site;
  const config = site.config(["n1", "n2", "n3"]);
  const kill = "systemctl kill -s KILL etcd; systemctl stop etcd";
  await site.apply(config);

  await lab.must("n1", kill);
  await until("n2 and n3 take a write", async () => (await site.etcdctl("n2", "put acked yes")).code === 0);
  await lab.each(["n2", "n3"], kill);
  await lab.wipe("n3", DATA);
  // n2, which has the write, stays down.
  await lab.must("n1", "systemctl start --no-block etcd");
  await lab.awaits("n1", "ss -Hlnt 'sport = 2380' | grep -q .");
  const { code } = await lab.on("n3", "systemctl start etcd");
  assert.notEqual(code, 0, "etcd finds nobody to ask, and ends");
  assert.notEqual((await site.etcdctl("n1", "get acked")).code, 0, "nobody serves");

  const { err } = await site.apply(config);
  assert.match(err, /restart n2[^]*repairWiped n3/);
  await site.mustBe("n1", "n2", "n3");
  for (const host of ["n1", "n2", "n3"]) {
    assert.match((await site.etcdctl(host, "get acked")).out, /^acked\nyes\n/);
  }
});

releaseTest(
  "an empty cluster with the real ids is not taken for the real one, even if the real disk is mounted over it",
  async () => {
    await using site = await Site.up("empty-disk", { hosts: 3 });
    const { lab } = site;
    await site.formed(["n1"]);
    const founder = await lab.must("n1", "cat /etc/default/etcd");
    const config = await site.formed(["n1", "n2", "n3"]);
    await site.put("n1", "acked", "yes");
    await lab.each(["n1", "n2", "n3"], "systemctl stop etcd");
    // n1 has the settings of a first member whose cluster an operator has grown since. The start guard is
    // removed, because it would prevent this start.
    await lab.must(
      "n1",
      "rm /etc/systemd/system/etcd.service.d/zz-quorate-guard.conf; systemctl daemon-reload",
    );
    await lab.must(
      "n1",
      `mv ${DATA} ${DATA}.real; install -d -o etcd -g etcd -m 700 ${DATA}
    printf '%s\\n' '${founder.replace("=existing", "=new")}' >/etc/default/etcd; systemctl start etcd
    mount --bind ${DATA}.real ${DATA}`,
    );
    await site.refuses(config, "S3", { kind: "twoClusters", nodes: ["n1", "n2", "n3"] });

    await lab.must("n1", "systemctl stop etcd");
    await site.converges(config, "n1", "n2", "n3");
    assert.equal(await site.get("n1", "acked"), "yes");
  },
);
