/** The defaults of a cluster that Quorate creates, and of its later members. Only with `--long`. */
import assert from "node:assert/strict";
import { DATA, Site } from "./kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const FOUR = [...THREE, "n4"];
const REINSTALL = `systemctl stop etcd && rm -r ${DATA} /etc/default/etcd`;

/** The config has the hosts' names in place of their addresses. */
class NamedSite extends Site {
  override nodeEntry(host: string): object {
    return { host };
  }

  /** Makes the host resolve its own name to this address. */
  async resolveOwnName(host: string, address: string): Promise<void> {
    await this.lab.must(
      host,
      `sed 's/^${
        this.address(host)
      }\\s/${address} /' /etc/hosts >/root/hosts && mount --bind /root/hosts /etc/hosts`,
    );
  }

  /** The sockets of the host's member. `own` stands for the host's address in the lab. */
  async sockets(host: string): Promise<string> {
    const listed = await this.lab.must(host, `ss -ltnpH | grep '"etcd"' | awk '{ print $4 }'`);
    return listed.replaceAll(`${this.address(host)}:`, "own:").split("\n").sort().join(" ");
  }
}

furtherTest("a new etcd with host names listens only where its peers reach it", async (test) => {
  const plain = await Site.up("new-etcd", { hosts: 4, etcd: "3.5" });
  await using site = new NamedSite(plain.lab, plain.options);
  const { lab } = site;
  const narrow = "127.0.0.1:2379 own:2379 own:2380";
  const alsoByName = "127.0.0.1:2379 127.0.1.1:2379 own:2379 own:2380";
  const pids = () => Promise.all(THREE.map((host) => lab.must(host, "systemctl show -p MainPID etcd")));
  await lab.each(["n1", "n4"], "ip addr add 192.0.2.4/32 dev lo");
  await site.resolveOwnName("n2", "127.0.1.1");

  await test.step("a host whose name resolves to another machine, as behind NAT, is refused", async () => {
    await site.resolveOwnName("n3", "192.0.2.99");
    await site.refuses(site.config(THREE), "node", /listenAddress/);
    await lab.must("n3", "umount /etc/hosts");
  });

  await test.step("the founders, a later member and a reinstalled one", async () => {
    await site.formed(THREE);
    assert.ok(await site.note("n1", "kept"));
    site.forget();
    const config = await site.formed(FOUR);
    await lab.must("n2", REINSTALL);
    await site.applied(config);
    assert.deepEqual(await Promise.all(FOUR.map((host) => site.sockets(host))), [
      narrow,
      alsoByName,
      narrow,
      narrow,
    ]);
    await site.mustBeSteady(config);
  });

  await test.step("a member follows its name to a new address", async () => {
    await lab.renumber("n3");
    await site.applied(site.config(FOUR));
    assert.equal(await site.sockets("n3"), narrow);
    assert.ok((await site.noted("n3")).has("kept"));
  });

  await test.step("a cluster on all addresses, as 0.9.0 has created it, stays so without a restart", async () => {
    await site.reset();
    await site.formed(THREE, { options: { listenAddress: "0.0.0.0" } });
    const before = await pids();
    await site.mustBeSteady(site.config(THREE));
    await site.formed(FOUR);
    for (const host of FOUR) assert.equal(await site.sockets(host), "*:2379 *:2380", host);
    assert.deepEqual(await pids(), before);
  });
});

furtherTest("a new etcd with host names works with certificates that have only those names", async () => {
  const plain = await Site.up("new-etcd", { hosts: 3, etcd: "3.5" });
  await using site = new NamedSite(plain.lab, plain.options);
  const { lab } = site;
  const key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
  const ca = await lab.must("n1", `openssl req -x509 ${key} -days 365 -subj /CN=ca -keyout - 2>/dev/null`);
  for (const host of THREE) {
    await lab.must(
      host,
      `mkdir /etc/pki-etcd && cd /etc/pki-etcd && echo '${ca}' >/root/ca.pem && openssl x509 -in /root/ca.pem -out ca.crt &&
      printf '%s\\n' extendedKeyUsage=serverAuth,clientAuth subjectAltName=DNS:${host} >/root/names &&
      openssl req ${key} -subj /CN=${host} -keyout member.key |
      openssl x509 -req -days 90 -CA /root/ca.pem -extfile /root/names -out member.crt && chown etcd: *`,
    );
  }
  await site.resolveOwnName("n2", "127.0.1.1");
  const tls = {
    ca: "/etc/pki-etcd/ca.crt",
    cert: "/etc/pki-etcd/member.crt",
    key: "/etc/pki-etcd/member.key",
  };
  const config = await site.formed(THREE, { options: { tls } });
  await lab.must("n2", REINSTALL);
  await site.applied(config);
  await site.mustBeSteady(config);
  assert.equal(await site.sockets("n1"), "127.0.0.1:2379 own:2379 own:2380");
});

furtherTest("a new ZooKeeper purges its logs, and keeps its AdminServer on loopback", async (test) => {
  await using site = await Ensemble.up("new-zk", 4);
  const { lab, settingsFile, data } = site;
  const defaults = `grep -E '^(autopurge|admin)[.]' ${settingsFile} | sort | xargs`;
  const safe = "admin.serverAddress=127.0.0.1 autopurge.purgeInterval=1";
  const config = await site.formed(THREE);

  await test.step("a server deletes its old snapshots", async () => {
    await lab.must(
      "n1",
      `systemctl stop zookeeper; cd ${data}/version-2; newest=$(ls -t snapshot.* | head -n 1)
      for zxid in 1 2 3 4; do cp -p $newest snapshot.$zxid; done`,
    );
    await site.converges(config, ...THREE);
    assert.equal(await lab.must("n1", `find ${data} -name snapshot.1`), "");
    assert.doesNotMatch(await lab.must("n1", "ss -ltnH"), /(\*|0\.0\.0\.0|\[::\]):8080/);
  });

  await test.step("a later server gets both, also from a new state directory", async () => {
    site.forget();
    await site.reaches(site.config(FOUR), ...FOUR);
    for (const host of FOUR) assert.equal(await lab.must(host, defaults), safe, host);
  });

  await test.step("an ensemble without them, as 0.9.0 has created it, does not get them", async () => {
    await lab.each(FOUR, `sed -i -E '/^(autopurge|admin)[.]/d' ${settingsFile}`);
    const before = await site.revisions();
    await site.apply(site.config(FOUR));
    assert.equal(await site.revisions(), before);
    await lab.must("n4", `systemctl stop zookeeper; find ${data} -mindepth 1 -delete; rm ${settingsFile}*`);
    await site.converges(site.config(FOUR), ...FOUR);
    for (const host of FOUR) assert.equal(await lab.must(host, defaults), "", host);
  });
});
