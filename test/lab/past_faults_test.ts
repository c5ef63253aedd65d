/** Faults from bug reports that have no detector of their own: the proof of health and the diagnosis find them. Only with `--long`. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { mustNotCountCrashLoop } from "./crash_loop.ts";
import { Controllers } from "./kafka_kit.ts";
import { Site } from "./kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";
import { DATA, Ensemble } from "./zookeeper_kit.ts";

const DROP_INS = "/etc/systemd/system/etcd.service.d";

furtherTest("etcd: a crash loop and the certificates of another host are detected", async (test) => {
  await using site = await Site.up("past-faults", { hosts: 3, tls: true });
  const { lab } = site;
  const config = await site.formed(THREE);
  const status = async (): Promise<string> => (await site.quorate(config, "status")).out;

  // https://github.com/bitnami/containers/issues/80381
  await test.step("a member that serves for a moment between its crashes never counts", async () => {
    assert.match(await status(), /tolerates 1 failure/);
    const host = await site.follower();
    await lab.must(
      host,
      `mkdir -p ${DROP_INS}; printf '%s\\n' [Unit] StartLimitIntervalSec=0 [Service] Restart=always RestartSec=0 \\
        'ExecStartPost=/bin/sh -c "sleep 0.8; kill -9 $MAINPID"' >${DROP_INS}/crash.conf
      systemctl daemon-reload; systemctl kill -s KILL etcd`,
    );
    for (let checks = 0; checks < 6; checks++) assert.match(await status(), /tolerates no failure/);
    await lab.must(host, `rm ${DROP_INS}/crash.conf; systemctl daemon-reload; systemctl restart etcd`);
    await until("it counts again", async () => /tolerates 1 failure/.test(await status()), 60_000);
  });

  // https://github.com/kubernetes/kubernetes/issues/118216
  await test.step("copied certificates are named although no member is healthy", async () => {
    const copies = await lab.must("n1", "tar -C /etc/etcd/tls -c peer.crt peer.key | base64 -w 0");
    await lab.each(["n2", "n3"], `echo ${copies} | base64 -d | tar -C /etc/etcd/tls -x`);
    await lab.each(THREE, "systemctl kill -s KILL etcd; systemctl restart --no-block etcd");
    const shown = await status();
    assert.match(shown, /^Cause .*certificate is for n1,.* not for the address of that peer/m);
  });
});

const LOG = "/srv/txnlog";

furtherTest(
  "ZooKeeper: a crash loop, a chown, a loopback name and a full log disk are detected",
  async (test) => {
    await using site = await Ensemble.up("past-faults", 3, "static", "3.8", { dataLogDir: LOG });
    const { lab } = site;
    await lab.each(THREE, `mkdir -p ${LOG} && mount -t tmpfs -o size=16m,mode=755 log ${LOG}`);
    const config = await site.formed(THREE);
    const counts = (): Promise<void> =>
      until(
        "all voters count",
        async () => /tolerates 1/.test((await site.quorate(config, "status")).out),
        120_000,
      );
    /** Asserts that `status` reports no fault tolerance, and that no run stops the leader. */
    const mustNotCount = async (checks: number): Promise<void> => {
      for (let i = 0; i < checks; i++) {
        assert.doesNotMatch((await site.quorate(config, "status")).out, /tolerates 1 failure/);
      }
      const leader = await site.leader(THREE);
      await site.exits(config, 3, "maintain", leader);
      assert.ok(await site.note(leader, crypto.randomUUID()), "writes continue");
    };

    // https://issues.apache.org/jira/browse/ZOOKEEPER-2561
    await test.step(
      "a server that serves for a moment between its crashes never counts",
      () =>
        mustNotCountCrashLoop(
          site,
          config,
          "(exec 3<>/dev/tcp/127.0.0.1/2181; echo srvr >&3; grep -q ^Mode <&3)",
        ),
    );

    // https://github.com/TOSIT-IO/tdp-collection/issues/754
    await test.step("a server that writes only through its open files does not count", async () => {
      const host = await site.follower();
      await lab.must(host, `chown -R root: ${DATA} ${LOG}`);
      await mustNotCount(1).finally(() => lab.must(host, `chown -R zookeeper: ${DATA} ${LOG}`));
      await counts();
    });

    await test.step("a server whose directory is read-only does not count", async () => {
      const host = await site.follower();
      const epochs = `${DATA}/version-2`;
      const inUnit = "nsenter -m -t $(systemctl show -p MainPID --value zookeeper)";
      await lab.must(host, `${inUnit} mount --bind -o ro ${epochs} ${epochs}`);
      await mustNotCount(1).finally(() => lab.must(host, `${inUnit} umount -l ${epochs}`));
      await counts();
    });

    // https://github.com/confluentinc/cp-ansible/issues/263
    await test.step("a server that listens on its loopback name", async () => {
      const host = await site.follower();
      const address = site.address(host);
      await lab.must(
        host,
        `sed 's/^${address} /127.0.1.1 /' /etc/hosts >/root/hosts; mount --bind /root/hosts /etc/hosts
    sed -i 's/=${address}:/=${host}:/' /etc/zookeeper/quorate/zoo.cfg`,
      );
      assert.match(await site.prints(config, 3, "maintain", host), /resolves its own name n\d to a loopback/);
      await lab.must(host, "systemctl restart zookeeper");
      await lab.awaits(host, "ss -Hltn | grep -q '127.0.1.1]\\?:3888'");
      assert.match(
        (await site.quorate(config, "explain", host)).out,
        /refuses connections to port 3888 .* listens on .*127\.0\.1\.1:3888/,
      );
      await lab.must(host, "umount /etc/hosts; systemctl restart zookeeper");
      await counts();
    });

    // https://github.com/soabase/exhibitor/issues/131
    await test.step("a server whose log disk is full does not count", async () => {
      const host = await site.follower();
      const others = THREE.filter((name) => name !== host);
      await lab.on(host, `cat /dev/zero >${LOG}/filler`);
      await site.shell(others, ...Array<string>(5).fill(`create -s /load ${"0".repeat(20_000)}`));
      await mustNotCount(4);
      assert.match(
        (await site.quorate(config, "explain", host)).out,
        new RegExp(`space for ${LOG}\\S* is used up`),
      );
    });
  },
);

// https://github.com/bitnami/containers/issues/80381
furtherTest("Kafka: a controller that follows for a moment between its crashes never counts", async () => {
  await using site = await Controllers.up("past-faults", 3, "4.4");
  const follows = "ss -Htn state established dport = :9093 | grep -q . && ss -Hltn sport = :9093 | grep -q .";
  await mustNotCountCrashLoop(site, await site.formed(THREE), follows);
});
