/**
 * A member takes longer to start than its unit and a run allow. The next run must wait for the same start.
 */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { Site } from "./kit.ts";
import { furtherTest } from "./scope.ts";

furtherTest("a start outlives systemd's limit and the run that began it", async () => {
  await using site = await Site.up("slow-start", { hosts: 2 });
  const { lab } = site;
  await site.formed(["n1"], { nodes: ["n1", "n2"] });
  await lab.must(
    "n2",
    `mkdir -p /etc/systemd/system/etcd.service.d
    printf '%s\\n' '[Service]' 'ExecStartPre=/bin/sleep 15' TimeoutStartSec=6 >/etc/systemd/system/etcd.service.d/slow.conf
    systemctl daemon-reload`,
  );
  const short = site.config(["n1", "n2"], { policy: { deadline: "8s" } });
  await site.apply(short, 5);
  const joins = (await site.members("n1")).find((m) => m.learner);
  assert.ok(joins, "the learner stays");
  const start = () => lab.must("n2", "systemctl show -p InvocationID -p NRestarts etcd");
  const began = await start();

  await site.formed(["n1", "n2"]);
  assert.equal(await start(), began, "it is the same start");
  await site.mustBe("n1", "n2");
  assert.ok((await site.members("n1")).some((m) => m.id === joins.id), "it is the same member");
  await lab.must("n2", "! ls /run/systemd/system/etcd.service.d/zz-quorate-start.conf");
});

furtherTest(
  "a member that loads for longer than systemd's default limit is left alone while it loads",
  async () => {
    // systemd's own default is 90 s. The process reads all the time, because an idle one would count as stalled.
    const [limit, loads] = ["90s", 120];
    await using site = await Site.up("slow-load", { hosts: 3 });
    const { lab } = site;
    const config = await site.formed(["n1", "n2", "n3"]);
    await lab.must(
      "n2",
      `mkdir -p /etc/systemd/system.conf.d /etc/systemd/system/etcd.service.d /opt/slow
    printf '%s\\n' '[Manager]' DefaultTimeoutStartSec=${limit} >/etc/systemd/system.conf.d/limit.conf
    cp /bin/bash /opt/slow/etcd
    echo 'while ((SECONDS < ${loads})); do head -c 2M /dev/zero >/dev/null; sleep 1; done' >/opt/slow/load
    printf '%s\\n' '[Service]' 'ExecStartPre=/opt/slow/etcd /opt/slow/load' >/etc/systemd/system/etcd.service.d/slow.conf
    systemctl daemon-reload && systemctl --no-block restart etcd`,
    );
    // systemd makes this start without Quorate, as after a boot, and would kill it at its timeout again and
    // again.
    const start = () => lab.must("n2", "systemctl show -p InvocationID --value etcd");
    await until(
      "a start by systemd",
      async () => /start-pre/.test(await lab.must("n2", "systemctl show -p SubState etcd")),
    );
    const began = await start();
    await site.apply(config);
    assert.equal(await start(), began, "one start, from its begin to its end");
    await site.mustBe("n1", "n2", "n3");
    const [now = "", own = ""] = (await lab.must(
      "n2",
      "systemctl show -p TimeoutStartUSec --value etcd; systemctl show -p DefaultTimeoutStartUSec --value",
    )).split("\n");
    assert.equal(now, own, "the unit has its own limit again");
  },
);
