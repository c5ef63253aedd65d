/** An installer has written the settings of a cluster, and writes them again with each run. */
import assert from "node:assert/strict";
import { SMALL_JVM, zkServe } from "../hosts/mod.ts";
import { TheirZooKeeper } from "./adopt_zookeeper.ts";
import { Controllers } from "./kafka_kit.ts";
import { DATA, Site } from "./kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

furtherTest("etcd: the installer's file is never edited, and never starts a wiped member", async (test) => {
  await using site = await Site.up("owner-etcd", { hosts: 3 });
  const { lab } = site;
  const file = "/etc/default/etcd";
  const drops = "/etc/systemd/system/etcd.service.d";
  const url = (host: string, port: number) => `http://${site.address(host)}:${port}`;
  const template = (host: string) =>
    `# Ansible managed
ETCD_NAME="kv-${host}"
ETCD_DATA_DIR=${DATA}/
ETCD_LISTEN_PEER_URLS="${url(host, 2380)}"
ETCD_LISTEN_CLIENT_URLS="http://127.0.0.1:2379,${url(host, 2379)}"
ETCD_ADVERTISE_CLIENT_URLS="${url(host, 2379)}"
ETCD_INITIAL_ADVERTISE_PEER_URLS="${url(host, 2380)}"
ETCD_INITIAL_CLUSTER=${THREE.map((one) => `kv-${one}=${url(one, 2380)}`).join(",")}
ETCD_INITIAL_CLUSTER_STATE=new
ETCD_ENABLE_PPROF=True
ETCD_MAX_WALS=6
`;
  const install = (host: string) => lab.must(host, `cat >${file}`, { stdin: template(host) });
  const stamps = () => lab.each(THREE, `stat -c '%n %i %y' ${file}*; cat ${file}`);
  await Promise.all(THREE.map(install));
  await lab.each(THREE, "systemctl enable -q --now etcd");
  await site.put("n1", "acked", "yes");
  const config = site.config(THREE, { options: { env: { ETCD_ENABLE_PPROF: "true", ETCD_MAX_WALS: "6" } } });
  const mustNotStart = async (host: string) => {
    assert.notEqual((await lab.on(host, "timeout 20 systemctl restart etcd")).code, 0);
    await lab.must(host, `systemctl stop etcd; ! ls ${DATA}/member/wal/*.wal`);
  };

  await test.step("adoption, a backup, a restart and a repair", async () => {
    const before = await stamps();
    await site.apply(config);
    await site.exits(config, 0, "backup metadata");
    await site.exits(config, 0, "restart metadata");
    await lab.must("n3", "systemctl stop etcd");
    await lab.wipe("n3", DATA);
    await mustNotStart("n3");
    await site.apply(config);
    assert.equal(await site.get("n3", "acked"), "yes");
    assert.deepEqual(await stamps(), before);
    assert.equal(await lab.must("n3", `ls ${drops}`), "zz-quorate-guard.conf");
    await site.mustBeSteady(config);
  });

  await test.step("a file that an earlier release sealed is restored, and stays so", async () => {
    await lab.must(
      "n2",
      `sed -i 's/=new$/=existing/; /^ETCD_INITIAL_CLUSTER=/s|=.*|=kv-n2=${url("n2", 2380)}|' ${file}`,
    );
    await site.mustBeSteady(config);
    await install("n2");
    await site.mustBeSteady(config);
  });

  await test.step("a setting that the installer reverts twice stays with the installer", async () => {
    const other = site.config(THREE, { options: { env: { ETCD_MAX_WALS: "7" } } });
    assert.match(await site.prints(other, 0, "plan"), /Ansible generates[^]*ETCD_MAX_WALS=7/);
    for (const _ of [1, 2]) {
      await site.apply(other);
      await install("n3");
      await lab.must("n3", "systemctl restart etcd");
    }
    await site.refuses(other, "S8", /reverted twice[^]*set\s+7,\s+and\s+the\s+node\s+has\s+6/);
    await site.apply(config);
  });

  await test.step("a repair seals the file of a member whose guard has no effect", async () => {
    const reset = `${drops}/zzz-site.conf`;
    const kept = site.config(THREE, { options: { configureMembers: false } });
    await lab.must(
      "n1",
      `printf '[Service]\\nExecStartPre=\\n' >${reset}; systemctl daemon-reload; systemctl stop etcd`,
    );
    await lab.wipe("n1", DATA);
    await site.apply(kept);
    assert.match(await lab.must("n1", `cat ${file}`), /^ETCD_INITIAL_CLUSTER_STATE="?existing/m);
    await lab.must("n1", `rm ${reset}; systemctl daemon-reload`);
    await install("n1");
  });

  await test.step("in the middle of a repair, a wiped member forms no cluster either", async () => {
    await lab.must("n3", "systemctl stop etcd");
    await lab.wipe("n3", DATA);
    // Make the first start hang after the start guard has been removed.
    const hold = `${drops}/hold.conf`;
    await lab.must(
      "n3",
      `printf '[Service]\\nExecStartPre=/bin/sh -c "[ ! -e ${drops}/zz-quorate-first.env ] || [ %%n != etcd.service ] || sleep 600"\\n' >${hold}; systemctl daemon-reload`,
    );
    const run = site.start(config, "apply");
    await lab.awaits("n3", `[ ! -e ${drops}/zz-quorate-guard.conf ] && pgrep -x sleep`, 480_000);
    run.kill("SIGKILL");
    await run.exited;
    await lab.each(THREE, `systemctl stop etcd; rm -f ${hold}; systemctl daemon-reload`);
    await install("n3");
    // With all other members stopped, n3 could not learn that its former id was removed. It still must not
    // start.
    await mustNotStart("n3");
    await site.applied(config, 300_000);
    assert.equal(await site.get("n3", "acked"), "yes");
    assert.equal(await lab.must("n3", `cat ${file}`), template("n3").trimEnd());
    assert.equal(await lab.must("n3", `ls ${drops}`), "zz-quorate-guard.conf");
  });
});

furtherTest(
  "static ZooKeeper: a repair edits nothing, and an empty server still has no vote",
  async (test) => {
    await using site = await TheirZooKeeper.up("owner-zk", 3);
    const { lab } = site;
    const file = "/etc/zk/zoo.cfg";
    const drops = "/etc/systemd/system/zk.service.d";
    const template = `# Ansible managed
dataDir = /srv/zk
clientPort=2181
${THREE.map((host, i) => `server.${i + 1}=${site.address(host)}:2888:3888`).join("\n")}
tickTime=2000
initLimit=30
syncLimit=30
preAllocSize=64
admin.enableServer=false
4lw.commands.whitelist=srvr, conf`;
    const java =
      `/usr/bin/java -Xmx96m ${SMALL_JVM} -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar ` +
      `org.apache.zookeeper.server.quorum.QuorumPeerMain ${file}`;
    await Promise.all(THREE.map((host, index) =>
      lab.must(
        host,
        `install -d -o zookeeper /srv/zk /etc/zk; echo ${index + 1} >/srv/zk/myid; cat >${file}
      printf '%s\\n' '[Service]' User=zookeeper 'ExecStart=${
          host === "n2" ? "/usr/bin/env -i " : ""
        }${java}' SuccessExitStatus=143 \\
        '[Install]' WantedBy=multi-user.target >/etc/systemd/system/zk.service
      systemctl daemon-reload; systemctl -q enable --now zk`,
        { stdin: template },
      )
    ));
    await zkServe(lab, ...THREE);
    assert.match(await site.shell("n1", 'create /kept "from the start"'), /Created/);
    const { err } = await site.exits(0, "init -v --from n1");
    const said = err.replace(/\s+/g, " ");
    assert.match(said, /Ansible generates .etc.zk.zoo.cfg on n1, n2, n3/);
    assert.match(said, /has spaces[^:]*: 4lw.commands.whitelist/);
    assert.match(await Deno.readTextFile(site.config), /configureMembers: false/);
    assert.match((await site.quorate("audit")).out, /Ansible generates/);
    await site.edit(...THREE);
    await site.apply();
    const sums = () => lab.each(THREE, `sha256sum ${file}`);
    const before = await sums();

    for (
      const [host, how] of [["n3", "a drop-in"], [
        "n2",
        "a line, where the unit passes no variables",
      ]] as const
    ) {
      await test.step(how, async () => {
        const stamp = await lab.must(host, `stat -c '%i %y' ${file}`);
        await lab.must(host, "systemctl stop zk; rm -r /srv/zk/*");
        await site.apply();
        await lab.must(host, "journalctl -u zk -o cat | grep -q 'empty data tree, setting zxid to -1'");
        assert.deepEqual(await sums(), before);
        assert.equal(await lab.must(host, `stat -c '%i %y' ${file}`) === stamp, host === "n3");
        assert.equal(await lab.must(host, `ls ${drops}`), "zz-quorate-guard.conf");
        assert.match(await site.shell(host, "get /kept"), /from the start/);
      });
    }
  },
);

furtherTest("Kafka: a repair edits nothing, a changed id is drift, and a later unit wins", async (test) => {
  await using site = await Controllers.up("owner-kafka", 3, "4.4");
  const { lab, properties, unit } = site;
  const config = await site.formed(THREE);
  // Write the file as a template would, with the lines and the voters in a different order.
  const servers = THREE.toReversed().map((host) => `${site.address(host)}:9093`).join(", ");
  await lab.each(
    THREE,
    `{ echo '# Maintained by Ansible'; sed 's/^\\(controller.quorum.bootstrap.servers\\)=.*/\\1=${servers}/' ${properties} | sort -r; } >/root/template
    cat /root/template >${properties}`,
  );
  const isUnchanged = () => lab.each(THREE, `cmp /root/template ${properties}`);

  await test.step("a repair", async () => {
    await lab.must("n3", `systemctl stop ${unit}`);
    await lab.wipe("n3", site.data);
    await site.converges(config, ...THREE);
    await isUnchanged();
  });

  await test.step("another node.id, before and after a restart", async () => {
    const renumber = `sed -i 's/^node.id=.*/node.id=3009/' ${properties}`;
    await lab.must("n3", renumber);
    assert.match(await site.prints(config, 0, "plan"), /node\.id: 3009 → 3003/);
    await site.apply(config);
    await isUnchanged();
    await lab.must("n3", `${renumber}; systemctl stop ${unit}`);
    await site.converges(config, ...THREE);
    await isUnchanged();
    await lab.must("n3", `${renumber}; systemctl stop ${unit}`);
    await site.refuses(config, "S8", /node\.id on n3 was reverted twice[^]*3003[^]*3009/);
  });

  await test.step("an installer's unit replaces Quorate's, wherever it is put", async () => {
    for (const folder of ["/lib", "/usr/local/lib", "/etc"]) {
      const shown = await lab.must(
        "n3",
        `mkdir -p ${folder}/systemd/system
        printf '[Unit]\\nDescription=from ${folder}\\n[Service]\\nExecStart=/bin/true\\n' >${folder}/systemd/system/${unit}.service
        systemctl daemon-reload; systemctl show -p Description --value ${unit}`,
      );
      assert.equal(shown, `from ${folder}`);
    }
  });
});
