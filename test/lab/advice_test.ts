/** Advice and repairs on clusters that others have built, and whose hosts do not behave as the advice assumes. */
import assert from "node:assert/strict";
import { SMALL_JVM, zkServe } from "../hosts/mod.ts";
import { TheirZooKeeper } from "./adopt_zookeeper.ts";
import { withSignals } from "./backup_defrag_kit.ts";
import { adopt, ENV_FILE, usualSettings, writeVariables } from "./etcd_by_hand.ts";
import { DATA, Site } from "./kit.ts";
import { editConfig, THREE } from "./managed.ts";
import { furtherTest, releaseTest } from "./scope.ts";
import { startAndFail } from "./zookeeper_field_kit.ts";

const UNIT = "store.service";

releaseTest("the advice fits an etcd whose binary has another name", async (test) => {
  await using site = await Site.up(`advice${Deno.pid}`, { hosts: 3, etcd: "3.5" });
  const { lab } = site;
  const stdin = `[Unit]\nDescription=etcd\n[Service]\nUser=etcd\nEnvironmentFile=${ENV_FILE}\n` +
    "ExecStart=/usr/local/bin/kvstore\nRestart=on-failure\nRestartSec=3\n[Install]\nWantedBy=multi-user.target\n";
  for (const host of THREE) {
    await writeVariables(site, host, usualSettings(site, host));
    await lab.must(host, `cp /usr/bin/etcd /usr/local/bin/kvstore; cat >/etc/systemd/system/${UNIT}`, {
      stdin,
    });
  }
  await lab.each(THREE, `systemctl daemon-reload; systemctl enable -q --now ${UNIT}`);
  await site.serving("n1");
  await site.put("n1", "witness", "kept");
  await adopt(site);
  const config = site.config(THREE, { policy: { alertAfter: "1h" } });

  await test.step("init adopts the unit that serves, and not the idle one of the package", async () => {
    assert.match(await Deno.readTextFile(config), new RegExp(UNIT));
  });

  await test.step("the edit of an empty member that keeps restarting begins with a stop", async () => {
    await lab.must(
      "n3",
      `systemctl stop ${UNIT}; rm -r ${DATA}/member; echo ETCD_DISCOVERY_SRV=lab.test >>${ENV_FILE}; systemctl start ${UNIT}`,
    );
    await lab.awaits("n3", `[ "$(systemctl show -p NRestarts --value ${UNIT})" -ge 2 ]`, 60_000);
    const { err } = await site.quorate(config, "rebuild", "metadata", "n3", "--yes");
    assert.match(
      err,
      /fix +before any edit on n3, stop the unit with `systemctl stop store.service`.*remove/,
    );
    await lab.must("n3", `systemctl stop ${UNIT}; sed -i /DISCOVERY/d ${ENV_FILE}`);
    await site.exits(config, 0, "rebuild metadata n3 --yes");
    await site.serving("n3");
  });

  await test.step("a maintenance starts a voter again that has left `members:`", async () => {
    await site.exits(site.config(["n1", "n2"]), 0, "maintain n3 -- true");
    await site.serving("n3");
  });

  await test.step("a member that was started by hand counts, although its unit is idle", async () => {
    await lab.must(
      "n2",
      `systemctl stop ${UNIT}; systemd-run -q -u by-hand -p User=etcd -p EnvironmentFile=${ENV_FILE} /usr/local/bin/kvstore`,
    );
    await site.serving("n2");
    const { out } = await site.quorate(site.config(THREE), "status");
    assert.match(out, /3 of 3 voters healthy/);
    await lab.must("n2", `systemctl stop by-hand; systemctl start ${UNIT}`);
    await site.serving("n2");
  });

  await test.step("a new host key is the problem, and is alerted at once", async () => {
    const watched = editConfig(site.config(THREE), ({ policy }) => policy.alertAfter = "1h");
    const newAlerts = withSignals(watched);
    await lab.must(
      "n3",
      `systemctl disable -q --now ${UNIT}; rm /etc/ssh/ssh_host_*; ssh-keygen -A; systemctl restart ssh`,
    );
    const { err } = await site.apply(watched, 3);
    const alerts = JSON.stringify(newAlerts());
    assert.match(err, /ssh-keygen -R/);
    assert.match(alerts, /n3/);
    assert.doesNotMatch(err + alerts, /bring n3 back/i);
  });
});

furtherTest("a ZooKeeper server that exits without a log has its data tested", async (test) => {
  await using site = await TheirZooKeeper.up(`silent${Deno.pid}`, 3);
  const { lab } = site;
  const data = "/var/lib/zookeeper";
  const servers = THREE.map((host, index) => `server.${index + 1}=${site.address(host)}:2888:3888`);
  await Promise.all(THREE.map((host, index) =>
    lab.must(
      host,
      `install -d -o zookeeper -g zookeeper ${data} /var/log/zookeeper; echo ${index + 1} >${data}/myid
printf '%s\\n' tickTime=2000 initLimit=10 syncLimit=5 dataDir=${data} clientPort=2181 ${
        servers.join(" ")
      } >/etc/zookeeper/conf/zoo.cfg
printf '%s\\n' '[Install]' WantedBy=multi-user.target '[Service]' User=zookeeper 'Environment="JVMFLAGS=${SMALL_JVM}"' \\
  'ExecStart=/usr/share/zookeeper/bin/zkServer.sh start-foreground' >/etc/systemd/system/zookeeper.service
systemctl daemon-reload; systemctl -q enable --now zookeeper`,
    )
  ));
  for (const host of THREE) await zkServe(lab, host);
  await site.shell("n1", "create /witness kept");
  await site.exits(0, `init ${site.config} --from ${site.address("n2")}`);
  await site.apply();
  const asides = () => lab.must("n1", `find ${data}* -maxdepth 1 -name '*.quorate-2*' | wc -l`);

  await test.step("intact data stays, and the run reports the failed start", async () => {
    await lab.must(
      "n1",
      "systemctl stop zookeeper; cp /etc/zookeeper/conf/zoo.cfg /root; echo tickTime=x >>/etc/zookeeper/conf/zoo.cfg",
    );
    await startAndFail(lab, "n1");
    const { err } = await site.exits(1, `apply -c ${site.config}`);
    assert.match(err, /the data on n1 stays in place/);
    assert.equal(Number(await asides()), 0);
  });

  await test.step("an epoch that is older than the last transaction is repaired by one apply", async () => {
    await lab.must("n1", `cp /root/zoo.cfg /etc/zookeeper/conf; printf 0 >${data}/version-2/currentEpoch`);
    await startAndFail(lab, "n1");
    await site.exits(0, `apply --retry -c ${site.config}`);
    assert.match(await site.shell("n1", "get /witness"), /^kept$/m);
    assert.equal(Number(await asides()), 1);
  });
});
