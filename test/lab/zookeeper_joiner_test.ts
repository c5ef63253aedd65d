/** A new server of an ensemble that was built by hand keeps every write and every znode, also when it leads after a power cut. */
import assert from "node:assert/strict";
import { SMALL_JVM, until, zkMode, zkShellWith } from "../hosts/mod.ts";
import { THREE } from "./adopt_kit.ts";
import { TheirZooKeeper } from "./adopt_zookeeper.ts";
import { furtherTest, releaseTest } from "./scope.ts";

const FOLDER = "/etc/zookeeper/own";
const DATA = "/var/lib/zookeeper/data";
const AUTH = "/etc/zookeeper/login";
const TTL = "-Dzookeeper.extendedTypesEnabled=true";
const LARGE_ZNODES = "-Djute.maxbuffer=4194304";
const DYNAMIC = ["reconfigEnabled=true", "standaloneEnabled=false", "skipACL=yes", "syncEnabled=false"];

/** A unit that takes further flags from an argument file. */
const writeUnit = (site: TheirZooKeeper, host: string, flags = ""): Promise<string> =>
  site.lab.must(
    host,
    `echo '${flags}' >/etc/zookeeper/flags
cat >/etc/systemd/system/zookeeper.service <<'END'
[Service]
User=zookeeper
ExecStart=/usr/bin/java -Xmx96m ${SMALL_JVM} @/etc/zookeeper/flags \\
  -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar \\
  org.apache.zookeeper.server.quorum.QuorumPeerMain ${FOLDER}/zoo.cfg
[Install]
WantedBy=multi-user.target
END
systemctl daemon-reload`,
  );

const serverLine = (site: TheirZooKeeper, host: string, role = "participant"): string =>
  `server.${host.slice(1)}=${site.address(host)}:2888:3888:${role};2181`;

async function build(
  site: TheirZooKeeper,
  host: string,
  lines: readonly string[],
  flags = "",
): Promise<void> {
  await writeUnit(site, host, flags);
  await site.lab.must(
    host,
    `install -d -o zookeeper ${FOLDER} ${DATA} && echo ${host.slice(1)} >${DATA}/myid
printf '%s\\n' tickTime=2000 initLimit=10 syncLimit=5 dataDir=${DATA} admin.enableServer=false \\
  4lw.commands.whitelist=srvr,conf,hash '${lines.join("' '")}' >${FOLDER}/zoo.cfg
chown -R zookeeper ${FOLDER} ${DATA} && systemctl enable -q --now zookeeper`,
  );
}

async function serve(site: TheirZooKeeper, hosts: readonly string[]): Promise<void> {
  for (const host of hosts) {
    await until(`${host} serves`, async () => await zkMode(site.lab, host) !== undefined, 120_000);
  }
}

async function adopt(site: TheirZooKeeper, hosts: readonly string[], keys: readonly string[], flags = "") {
  const servers = hosts.map((host) => serverLine(site, host));
  await Promise.all(hosts.map((host) => build(site, host, [...keys, ...servers], flags)));
  await serve(site, hosts);
  await site.shell("n1", 'create /kept "from the start"');
  // With skipACL, any login may change the members.
  const all = site.lab.hosts.map(({ name }) => name);
  await site.lab.each(all, `umask 077 && echo 'digest quorate:any' >${AUTH}`);
  await site.exits(0, `init --from ${site.address("n1")} --option auth=${AUTH}`);
  await site.edit(...hosts);
  await site.apply();
}

/** The operator turns on znodes with a TTL, and large znodes, after the adoption and only in the units. */
async function enableByFlags(site: TheirZooKeeper): Promise<void> {
  await site.lab.each(
    THREE,
    `echo '${TTL} ${LARGE_ZNODES}' >/etc/zookeeper/flags && systemctl restart zookeeper`,
  );
  await serve(site, THREE);
  await zkShellWith(TTL, site.lab, [site.driver.server("n1")], "create -t 864000000 /lease kept");
  assert.equal(await site.driver.get("n1", "/lease"), "kept");
}

/** Of servers with the same data, the one with the highest id wins an election. */
async function makeLeader(site: TheirZooKeeper, host: string, hosts: readonly string[]): Promise<void> {
  await until(`${host} leads`, async () => {
    await serve(site, hosts);
    const leader = await site.driver.findLeader(hosts);
    if (leader !== undefined && leader !== host) await site.lab.must(leader, "systemctl restart zookeeper");
    return leader === host;
  }, 180_000);
}

async function cutPower(site: TheirZooKeeper, hosts: readonly string[]): Promise<void> {
  await Promise.all(hosts.map((host) => site.lab.kill(host)));
  await Promise.all(hosts.map((host) => site.lab.boot(host)));
  await serve(site, hosts);
}

/** Changes the members while a client writes, and then cuts the power. Each server must have all acknowledged writes. */
async function keepsAllWrites(site: TheirZooKeeper, hosts: readonly string[], change: () => Promise<void>) {
  const writer = await site.driver.writer();
  await writer.goesOn("before the change");
  await change();
  await writer.goesOn("after the change");
  await cutPower(site, hosts);
  await writer.judged(hosts);
}

releaseTest(
  "a server that joins despite syncEnabled=false loses no write, and no znode with a TTL",
  async () => {
    await using site = await TheirZooKeeper.up("zk-joiner", 4);
    const four = [...THREE, "n4"];
    await adopt(site, THREE, DYNAMIC);
    await enableByFlags(site);

    await writeUnit(site, "n4", "-Dzookeeper.observer.syncEnabled=false");
    await site.edit(...four);
    const { err } = await site.exits(3, "apply");
    assert.match(err.replace(/\s+/g, " "), /jute\.maxbuffer is not set in zookeeper\.service on n4/);
    await site.mustBe(...THREE);

    await site.lab.must("n4", `echo ${LARGE_ZNODES} >>/etc/zookeeper/flags`);
    await keepsAllWrites(site, four, async () => {
      await site.becomes(...four);
      const before = await site.lab.each(four, "systemctl show -p MainPID zookeeper");
      await site.exits(0, "apply");
      assert.deepEqual(await site.lab.each(four, "systemctl show -p MainPID zookeeper"), before);
    });
    await makeLeader(site, "n4", four);
    assert.equal(await site.driver.get("n4", "/lease"), "kept");
  },
);

releaseTest(
  "the successor of a static server gets the settings of its peers before its first start",
  async () => {
    await using site = await TheirZooKeeper.up("zk-successor", 4);
    const hosts = ["n1", "n2", "n4"];
    await adopt(site, THREE, []);
    await enableByFlags(site);
    await site.lab.must("n3", "systemctl stop zookeeper");
    await site.becomes(...hosts);
    await site.lab.must("n4", `systemctl show -p ExecStart zookeeper | grep -F -e ${LARGE_ZNODES}`);
    await makeLeader(site, "n4", hosts);
    assert.equal(await site.driver.get("n4", "/lease"), "kept");

    await site.exits(0, "rebuild zookeeper n1");
    await site.mustBe(...hosts);
    await site.lab.must("n1", `! grep -e maxbuffer ${FOLDER}/zoo.cfg`);
  },
);

furtherTest(
  "one server with observerMasterPort grows, and an observer without a log becomes a voter",
  async () => {
    await using site = await TheirZooKeeper.up("zk-observer", 3);
    await adopt(
      site,
      ["n1"],
      [...DYNAMIC, "observerMasterPort=2191"],
      "-Dzookeeper.observer.election.DelayMs=600000",
    );
    await site.edit("n1", "n2");
    // The port returns with a restart, which two voters cannot afford.
    assert.match((await site.exits(5, "apply")).err, /n2 needs a restart to apply observerMasterPort/);
    await site.mustBe("n1", "n2");

    const observer = serverLine(site, "n3", "observer");
    await site.shell("n1", `reconfig -add ${observer}`);
    await build(site, "n3", [...DYNAMIC, serverLine(site, "n1"), serverLine(site, "n2"), observer]);
    await serve(site, ["n3"]);
    await keepsAllWrites(site, THREE, () => site.becomes(...THREE));
    await site.lab.each(THREE, `grep -x observerMasterPort=2191 ${FOLDER}/zoo.cfg`);
  },
);
