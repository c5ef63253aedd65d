/** Kafka nodes that listen on other addresses than they advertise, on real hosts, only with `--long`. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { CombinedNodes } from "./kafka_combined_kit.ts";
import { Controllers } from "./kafka_kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

/** Gives n1 the host name `kafka-n1`, and so on, which no other host resolves. */
const givePrivateNames = (site: Controllers) =>
  Promise.all(THREE.map((host) =>
    site.lab.must(
      host,
      `hostname kafka-${host} && sed 's/^${site.address(host)} /&kafka-${host} /' /etc/hosts >/root/hosts &&
      mount --bind /root/hosts /etc/hosts`,
    )
  ));

/** The hosts that Kafka's own tool lists for the voters. */
async function recorded(site: Controllers): Promise<readonly string[]> {
  const leader = await site.leader(THREE);
  const said = await site.lab.must(
    leader,
    `kafka-metadata-quorum.sh --bootstrap-controller ${site.address(leader)}:9093 describe --status`,
  );
  const voters = /^CurrentVoters:.*/m.exec(said)?.[0] ?? "";
  return [...voters.matchAll(/CONTROLLER:\/\/([^:]+):9093/g)].map(([, host = ""]) => host).sort();
}

furtherTest("the voters of a static quorum keep their endpoints when it becomes dynamic", async (test) => {
  await using site = await Controllers.up("kafka-ends", 3, "4.4");
  const { lab, unit, data, properties } = site;
  const addresses = THREE.map((host) => site.address(host));
  const voters = addresses.map((address, at) => `300${at + 1}@${address}:9093`).join();
  await givePrivateNames(site);
  await Promise.all(["", "0.0.0.0", "kafka-n3"].map((bound, at) =>
    lab.must(
      `n${at + 1}`,
      `set -e; mkdir -p /etc/kafka ${data}
      printf '%s\\n' process.roles=controller node.id=300${at + 1} controller.listener.names=CONTROLLER \\
        log.dirs=${data} listeners=CONTROLLER://${bound}:9093 controller.quorum.voters=${voters} >${properties}
      printf '%s\\n' [Service] 'ExecStart=/opt/kafka/bin/kafka-server-start.sh ${properties}' SuccessExitStatus=143 \\
        [Install] WantedBy=multi-user.target >/etc/systemd/system/${unit}.service
      kafka-storage.sh format -t staticClusterOfKafka0A -c ${properties}; systemctl enable --now ${unit}`,
      { timeoutMs: 180_000 },
    )
  ));
  const config = site.config(THREE);
  const dynamic = site.config(THREE, { options: { convertStaticQuorum: true } });
  await site.applied(config);

  await test.step(
    "the conversion is refused while a process advertises a name that the others cannot resolve",
    async () => {
      assert.match(
        await site.prints(dynamic, 0, "plan"),
        /set advertised\.listeners=CONTROLLER:[^]*cannot be undone/,
      );
      assert.match(
        await site.prints(dynamic, 5, "apply"),
        /would be at kafka-n\d:9093, which n\d cannot reach \(unknown name\)/,
      );
      assert.match((await site.quorate(config, "audit", "-v")).out, /the quorum is static/);
      await site.exits(dynamic, 0, "restart metadata");
      await site.converges(dynamic, ...THREE);
    },
  );

  await test.step("the endpoints stay without controller.quorum.voters", async () => {
    for (const host of THREE) await lab.must(host, `sed -i /^controller.quorum.voters/d ${properties}`);
    await site.exits(dynamic, 0, "restart metadata");
    assert.deepEqual(await recorded(site), addresses);
    await site.mustBeSteady(dynamic, ...THREE);
  });

  await test.step("the leader is not stopped while its followers are recorded at such names", async () => {
    const leader = await site.leader(THREE);
    const followers = THREE.filter((host) => host !== leader);
    for (const host of followers) {
      await lab.must(host, `sed -i /^advertised.listeners/d ${properties}; systemctl restart ${unit}`);
      await until(`status reports the endpoint of ${host}`, async () => {
        const { out } = await site.quorate(config, "status");
        return out.includes(`${leader} cannot reach ${host} at kafka-${host}, peer port 9093 (unknown name)`);
      }, 120_000);
    }
    const before = await site.revisions();
    assert.match(await site.prints(config, 3, `maintain ${leader}`), /S28 .* would put the quorum at risk/);
    assert.equal(await site.revisions(), before);

    const { out } = await site.quorate(config, "status");
    assert.match(out, /3 of 3 voters healthy\. It tolerates no failure/);
    for (const host of followers) {
      const line = `advertised.listeners=CONTROLLER://${site.address(host)}:9093`;
      assert.ok(out.includes(`set ${line} in ${properties}`), out);
      assert.ok(out.includes(`quorate maintain ${host} -- true`), out);
      await lab.must(host, `echo ${line} >>${properties}`);
      await site.exits(config, 0, `maintain ${host} -- true`);
    }
    await until(
      "the warnings end",
      async () => !(await site.quorate(config, "status")).out.includes("kafka-n"),
    );
    await site.exits(config, 0, `maintain ${leader} -- true`);
    await site.mustBe(...THREE);
  });
});

furtherTest(
  "combined nodes are repaired and promoted although their certificates have only advertised names",
  async (test) => {
    await using site = await CombinedNodes.up("kafka-names", 3, "4.4");
    const { lab, unit, data, properties } = site;
    const addresses = THREE.map((host) => site.address(host));
    await givePrivateNames(site);
    const pem = await lab.must(
      "n1",
      "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=broker -addext subjectAltName=DNS:n1,DNS:n2,DNS:n3 " +
        "-keyout /root/key -out /root/crt && cat /root/key /root/crt",
    );
    const provision = (host: string) =>
      site.provision(
        host,
        `listeners=INNER://${site.address(host)}:9092,CONTROLLER://:9093`,
        `advertised.listeners=INNER://${host}:9092`,
        "listener.security.protocol.map=INNER:SSL,CONTROLLER:PLAINTEXT",
        "inter.broker.listener.name=INNER",
        ...["keystore", "truststore"].flatMap((
          store,
        ) => [`ssl.${store}.type=PEM`, `ssl.${store}.location=/etc/kafka/own.pem`]),
      );
    for (const host of THREE) {
      await provision(host);
      await lab.must(host, "cat >/etc/kafka/own.pem", { stdin: `${pem}\n` });
    }
    const config = await site.formed(THREE);

    await test.step("a wiped one returns, and advertises its address for the controller", async () => {
      const host = await site.follower();
      const before = await site.memberId(host);
      await lab.must(host, `systemctl stop ${unit} && find ${data} -mindepth 1 -delete`);
      await provision(host);
      // The file has this key twice, and only the later line counts.
      await lab.must(host, `sed -i /^advertised.listeners=PLAINTEXT/d ${properties}`);
      await site.apply(config);
      assert.notEqual(await site.memberId(host), before);
      assert.equal(
        await lab.must(host, `grep ^advertised.listeners ${properties}`),
        `advertised.listeners=INNER://${host}:9092,CONTROLLER://${site.address(host)}:9093`,
      );
      assert.deepEqual(await recorded(site), addresses);
    });

    await test.step("a broker that was migrated from ZooKeeper gets a vote", async () => {
      const host = await site.follower();
      const id = await site.memberId(host);
      await site.formed(THREE.filter((one) => one !== host));
      await lab.must(
        host,
        `systemctl stop ${unit} && sed -i 's/^version=1/version=0/; s/^node.id/broker.id/' ${data}/meta.properties &&
      systemctl start ${unit}`,
      );
      await site.applied(config, 240_000);
      assert.equal(`${await site.meta(host, "broker.id")}:${await site.meta(host, "directory.id")}`, id);
      assert.deepEqual(await recorded(site), addresses);
      await site.mustBeSteady(config);
    });
  },
);
