/** Ensembles whose servers have a wildcard in their own lines, on hosts whose own names resolve to 127.0.1.1. */
import assert from "node:assert/strict";
import { SMALL_JVM, until, zkServe, zkWord } from "../hosts/mod.ts";
import { beginZooKeeper, TheirZooKeeper } from "./adopt_zookeeper.ts";
import { furtherTest } from "./scope.ts";
import { THREE } from "./zookeeper_field_kit.ts";

const list = (own: string, wildcard: string): string =>
  THREE.map((host, i) => `server.${i + 1}=${host === own ? wildcard : host}:2888:3888`).join(" ");

/** Every host gets the unit; the first three get a zoo.cfg, which `finish` completes. */
async function build(site: TheirZooKeeper, finish: (host: string) => string, loopback = true): Promise<void> {
  await Promise.all(site.lab.hosts.map(({ name, address }, index) =>
    site.lab.must(
      name,
      `${
        loopback
          ? `sed 's/^${address} /127.0.1.1 /' /etc/hosts >/root/hosts; mount --bind /root/hosts /etc/hosts`
          : ""
      }
install -d -o zookeeper /srv/zk /etc/zk; echo digest super:x >/etc/zk/auth
printf '%s\\n' '[Service]' User=zookeeper 'ExecStart=/usr/bin/java -Xmx96m ${SMALL_JVM} -Dzookeeper.skipACL=yes -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar org.apache.zookeeper.server.quorum.QuorumPeerMain /etc/zk/zoo.cfg' \\
  SuccessExitStatus=143 '[Install]' WantedBy=multi-user.target >/etc/systemd/system/zookeeper.service
systemctl daemon-reload
[ ${index} -lt 3 ] || exit 0
echo ${index + 1} >/srv/zk/myid
printf '%s\\n' dataDir=/srv/zk clientPort=2181 tickTime=1000 initLimit=20 syncLimit=10 preAllocSize=64 \\
  admin.enableServer=false 4lw.commands.whitelist=srvr,conf,hash >/etc/zk/zoo.cfg
${finish(name)}
chown -R zookeeper /srv/zk /etc/zk`,
    )
  ));
  await beginZooKeeper(site, "zookeeper");
}

/**
 * Asserts that each server has the data and one line for each host, with a wildcard in no line but its own.
 */
async function areServing(site: TheirZooKeeper, hosts: readonly string[], wildcards: boolean): Promise<void> {
  for (const host of hosts) {
    assert.match(await site.shell(host, "sync /", "get /kept"), /^from the start$/m, host);
    const conf = await zkWord(site.lab, host, "conf");
    const lines = [...conf.matchAll(/^server\.(\d+)=(.*):2888:3888:participant/gm)];
    const own = /^serverId=(\d+)$/m.exec(conf)?.[1];
    assert.equal(lines.length, hosts.length, conf);
    assert.deepEqual(
      lines.filter(([, , at]) => /^[0.:[\]]+$/.test(at ?? "")).map(([, id]) => id),
      wildcards ? [own] : [],
      conf,
    );
  }
  assert.deepEqual(await site.quorate("apply"), { code: 0, out: "", err: "" });
}

async function adopt(site: TheirZooKeeper, ...more: readonly string[]): Promise<void> {
  await zkServe(site.lab, ...THREE);
  await site.exits(0, "init --from n1 --option auth=/etc/zk/auth", ...more);
  await site.edit(...THREE);
  await site.apply();
}

const editConfig = async ({ config }: TheirZooKeeper, edit: (text: string) => string): Promise<void> =>
  await Deno.writeTextFile(config, edit(await Deno.readTextFile(config)));

const wipe = (site: TheirZooKeeper, host: string): Promise<string> =>
  site.lab.must(host, "systemctl stop zookeeper; rm -r /srv/zk/* /etc/zk/zoo.cfg*");

for (const wildcard of ["0.0.0.0", "[::]"]) {
  furtherTest(
    `a static ensemble with ${wildcard} in its own lines is adopted, repaired, changed and recovered`,
    async (test) => {
      await using site = await TheirZooKeeper.up("zfown", 4);
      await build(site, (host) => `set -f; printf '%s\\n' ${list(host, wildcard)} >>/etc/zk/zoo.cfg`);
      await zkServe(site.lab, ...THREE);

      await test.step("init asks the other servers before it reports a lost quorum", async () => {
        await site.lab.isolate("n1");
        await until(
          "n1 is out",
          async () => (await zkWord(site.lab, "n1", "srvr")).includes("not currently"),
          60_000,
        );
        await zkServe(site.lab, "n2", "n3");
        const out = await site.quorate("init", "-v", "--from", "n1", "-");
        assert.match(out.err, /the other members hold the quorum[^]*n1: ZooKeeper finds no majority/);
        assert.match(out.out, /members: \[n1, n2, n3\]/);
        await site.lab.must("n3", "systemctl stop zookeeper");
        await until(
          "n2 is out",
          async () => (await zkWord(site.lab, "n2", "srvr")).includes("not currently"),
          60_000,
        );
        // A start of n3 restores the quorum, so a change is pending.
        const lost = await site.exits(2, "init --from n1 -");
        assert.match(lost.err, /the quorum is lost[^]*This starts n3 with the existing data/);
        await site.lab.heal();
        await site.lab.must("n3", "systemctl start zookeeper");
      });

      await test.step("a host that has lost its data and zoo.cfg gets a wildcard again", async () => {
        await adopt(site);
        await wipe(site, "n1");
        await site.apply();
        await areServing(site, THREE, true);
      });

      await test.step("a new host takes the place of a healthy one", async () => {
        await site.edit("n1", "n2", "n4");
        await editConfig(site, (text) => text.replace(site.address("n4"), "n4"));
        await site.apply();
        await areServing(site, ["n1", "n2", "n4"], true);
      });

      await test.step("recover starts from the last disk", async () => {
        await site.lab.must("n1", "systemctl stop zookeeper");
        for (const host of ["n2", "n4"]) await wipe(site, host);
        await editConfig(site, (text) => text.replace("deadline: 2m", "deadline: 4m, deadAfter: 0s"));
        await site.exits(0, "recover zookeeper --yes-lose-writes");
        await areServing(site, ["n1", "n2", "n4"], true);
      });
    },
  );
}

const dynamic = (servers: string): string =>
  `printf '%s;2181\\n' ${servers} >/etc/zk/zoo.cfg.dynamic.100000000
printf '%s\\n' reconfigEnabled=true standaloneEnabled=false dynamicConfigFile=/etc/zk/zoo.cfg.dynamic.100000000 >>/etc/zk/zoo.cfg`;

furtherTest(
  "a dynamic ensemble keeps its wildcards in a repair, and gets addresses before its members change",
  async (test) => {
    await using site = await TheirZooKeeper.up("zfowndyn", 4);
    await build(site, (host) => dynamic(list(host, "0.0.0.0")));
    await adopt(site);

    await test.step("a wiped server does not take over the leader's wildcard", async () => {
      await wipe(site, "n1");
      await site.apply();
      await areServing(site, THREE, true);
    });

    await test.step("names that resolve to 127.0.1.1 are not written; the advice works", async () => {
      await site.edit("n1", "n2", "n4");
      const { err } = await site.exits(3, "apply");
      assert.match(err, /loopback address[^]*nodes\.n1\.address,\s+nodes\.n2\.address,\s+nodes\.n3\.address/);
      await editConfig(
        site,
        (text) => text.replaceAll(/host: (n\d) /g, (_, n) => `host: ${n}, address: ${site.address(n)} `),
      );
      await site.apply();
      await areServing(site, ["n1", "n2", "n4"], false);
    });

    await test.step("recover starts from the last disk", async () => {
      await site.lab.must("n1", "systemctl stop zookeeper");
      for (const host of ["n2", "n4"]) await wipe(site, host);
      await editConfig(site, (text) => text.replace("deadline: 2m", "deadline: 4m, deadAfter: 0s"));
      await site.exits(0, "recover zookeeper --yes-lose-writes");
      await areServing(site, ["n1", "n2", "n4"], false);
    });
  },
);

furtherTest(
  "a wildcard that ZooKeeper has copied into every list is adopted, and replaced by the address",
  async () => {
    await using site = await TheirZooKeeper.up("zfownall", 4);
    await build(site, () => dynamic(list("n3", "0.0.0.0")), false);
    await zkServe(site.lab, ...THREE);
    assert.match(
      (await site.quorate("init", "--from", "n1")).err,
      /server\.3 cannot be found[^]*--from HOST/,
    );
    await adopt(site, "--from", "n3");
    await site.edit("n1", "n3", "n4");
    await site.apply();
    await areServing(site, ["n1", "n3", "n4"], false);
  },
);
