/** Kafka's combined nodes on real hosts, only with `--long`. n2 has a directory for the metadata, and two for topics. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { CombinedNodes } from "./kafka_combined_kit.ts";
import { THREE } from "./managed.ts";
import { advisedIn, commandsOf } from "./procedures.ts";
import { furtherTest } from "./scope.ts";

const ELECTION_TOOL = "kafka-run-class.sh org.apache.kafka.tools.LeaderElectionCommand";

furtherTest("combined nodes gain and lose their votes, and keep their topics", async (test) => {
  await using site = await CombinedNodes.up("kafka-comb", 3, "4.4");
  const { lab, unit, data } = site;
  await site.provision("n1", "replica.lag.time.max.ms=5000");
  await site.provision("n2", `metadata.log.dir=${data}`, "log.dirs=/var/lib/topics-a,/var/lib/topics-b");
  const config = await site.formed(THREE);
  await site.mustBe(...THREE);
  assert.ok(await site.note("n1", "kept"));
  const pid = (host: string) => lab.must(host, `systemctl show -p MainPID --value ${unit}`);

  await test.step("a stop that would take a partition offline or below its minimum is refused", async () => {
    await site.topic("single", 1, ["n3"]);
    await site.eventually("n3", "produce single only");
    await site.topic("tight", 2, ["n2", "n3"]);
    const before = await site.revisions();
    assert.match(await site.prints(config, 3, "maintain n3"), /would take single-0 offline/);
    assert.match(await site.prints(config, 3, "maintain n2"), /would take tight-0 below min.insync.replicas/);
    assert.match(await site.prints(config, 3, "rebuild metadata n3"), /n3 is also a broker/);
    assert.equal(await site.revisions(), before);
  });

  await test.step("a broker loses its vote and gets it back, in the same process", async () => {
    const before = await pid("n3");
    const two = site.config(["n1", "n2"]);
    await site.apply(two);
    await site.mustBeSteady(two, "n1", "n2");
    await lab.must("n3", `systemctl cat ${unit} | grep 'Quorate guards'`);
    await site.reaches(config, ...THREE);
    assert.equal(await pid("n3"), before);
  });

  await test.step(
    "a former voter that had voted for itself starts again, by hand or when it joins",
    async () => {
      const leader = await site.leader(THREE);
      const host = leader === "n3" ? "n2" : "n3";
      const [id, directory] = (await site.memberId(host)).split(":");
      const votesForItself =
        `sed -i -E 's/"votedId":[^,]*,"votedDirectoryId":"[^"]*"/"votedId":${id},"votedDirectoryId":"${directory}"/' ` +
        `${data}/__cluster_metadata-0/quorum-state`;
      await lab.must(host, votesForItself);
      await site.apply(site.config(THREE.filter((one) => one !== host)));
      await lab.must(host, `systemctl restart ${unit}`);
      await site.eventually(host, "synced notes", "3001 3002 3003");

      await lab.must(host, `systemctl stop ${unit} && ${votesForItself} && systemctl start ${unit}`);
      await until("Kafka fails", async () => await pid(host) === "0", 120_000);
      await lab.must(host, `journalctl -u ${unit} | grep 'must be in the set of voters'`);
      await lab.must(host, `systemctl -q disable ${unit}`);
      await site.refuses(config, "S22", /the broker on n. is stopped/);
      await lab.must(host, `systemctl -q enable ${unit}`);
      await site.reaches(config, ...THREE);
      assert.equal(await site.memberId(host), `${id}:${directory}`);
    },
  );

  await test.step("a node that has lost only its metadata log keeps its topics", async () => {
    const before = await site.memberId("n3");
    await lab.must("n3", `systemctl stop ${unit} && rm -r ${data}/__cluster_metadata-0`);
    await site.reaches(config, ...THREE);
    assert.notEqual(await site.memberId("n3"), before);
    // Kafka elects no leader if it unfences the broker before it learns the partition's new directory id.
    await until("the only replica leads", async () => {
      await lab.on(
        "n1",
        `${ELECTION_TOOL} --election-type preferred --topic single --partition 0 ` +
          `--bootstrap-server ${site.address("n1")}:9092`,
      );
      return await site.driver.command("n3", "consume single") === "only";
    }, 120_000);
  });

  await test.step("a node that has lost all its directories gets the topics from the others", async () => {
    await site.topic("tight", 2, ["n2", "n3"]);
    await lab.must("n2", `systemctl stop ${unit} && find ${data} /var/lib/topics-? -mindepth 1 -delete`);
    await site.reaches(config, ...THREE);
    await site.topic("notes", 2, THREE);
    assert.ok((await site.noted("n2")).has("kept"));
  });

  await test.step("a stop waits for a lagging replica, and is then made", async () => {
    await site.topic("lag", 1, THREE);
    const before = await pid("n1");
    const noFetches = "ipproto tcp dport 9092 blackhole";
    await lab.must("n3", `ip rule add ${noFetches}`);
    await site.eventually("n1", "produce lag ahead");
    await site.eventually("n1", "synced lag", "3001 3002");
    const impatient = site.config(THREE, { policy: { joinTimeout: "3s" } });
    assert.match(await site.prints(impatient, 1, "maintain n1"), /not all replicas of lag-0 are in sync/);
    assert.equal(await pid("n1"), before);

    await Promise.all([
      site.exits(config, 0, "maintain n1"),
      lab.must("n3", `sleep 6; ip rule del ${noFetches}`),
    ]);
    assert.equal(await pid("n1"), "0");
    assert.equal(await site.driver.command("n2", "synced lag"), "3002 3003");
    const read = `kafka-console-consumer.sh --bootstrap-server ${site.address("n2")}:9092 --topic notes`;
    assert.match(await lab.must("n2", `${read} --partition 0 --offset earliest --max-messages 2`), /^kept$/m);
  });

  await test.step("the steps that `rebuild` names bring the node back", async () => {
    await lab.must("n1", `mv ${data}/__cluster_metadata-0 /root`);
    await site.exits(config, 0, "maintain n1 --done");
    await site.mustBeSteady(config, ...THREE);
  });
});

furtherTest("the partitions decide when a combined node stops, and when it returns empty", async (test) => {
  await using site = await CombinedNodes.up("kafka-last", 4, "3.9");
  const { lab, unit, data } = site;
  const first = ["n1", "n2", "n4"];
  const former = await site.formed(first);
  const config = site.config(THREE);
  assert.ok(await site.note("n1", "kept"));

  await test.step("a rolling restart checks the replicas before each stop", async () => {
    const said = await site.prints(former, 0, "restart metadata -v");
    for (const host of first) assert.match(said, new RegExp(`the other work on ${host} allows a stop`));
    await site.topic("notes", 2, first);
  });

  await test.step("a new node replaces a voter, whose broker keeps running", async () => {
    await site.reaches(config, ...THREE);
    await site.topic("pair", 1, ["n3", "n4"]);
  });

  await test.step("a broker without a vote is not handed over while a partition needs it", async () => {
    await site.topic("voteless", 2, ["n1", "n4"]);
    assert.match(await site.prints(config, 3, "maintain n4 -- true"), /would take voteless-0 below/);
    await lab.must(
      "n1",
      `kafka-topics.sh --bootstrap-server ${site.address("n1")}:9092 --delete --topic voteless`,
    );
    await site.exits(config, 0, "maintain n4 -- true");
  });

  await test.step("a setting on which only the broker fails is taken back", async () => {
    const wrong = site.config(THREE, {
      options: { settings: { "replica.selector.class": "no.such.Class" } },
    });
    await site.exits(wrong, 1, "apply");
    site.forget();
    await site.reaches(config, ...THREE);
    for (const host of THREE) await lab.must(host, `! grep no.such.Class ${site.properties}`);
    await site.topic("notes", 2, first);
    await site.topic("pair", 1, ["n3", "n4"]);
  });

  await test.step("the last in-sync replica neither stops nor returns empty", async () => {
    await site.eventually("n3", "produce pair both");
    await lab.must("n4", `systemctl stop ${unit}`);
    await site.eventually("n3", "synced pair", "3003");
    assert.match(await site.prints(config, 3, "maintain n3"), /pair-0 offline .* other replicas are down/);
    await lab.must("n3", `systemctl stop ${unit} && find ${data} -mindepth 1 -delete`);
    await lab.must("n4", `systemctl start ${unit}`);
    await site.topic("notes", 2, first);
    await site.refuses(config, "S12", /n3 has lost pair-0, and no other in-sync replica leads/);
    const refusal = await site.prints(config, 3, "apply");
    advisedIn(refusal, "elect-unclean-leader", /with \/opt\/kafka\/bin\/kafka-leader-election\.sh/);
    // The test hosts have the tool's class, but not its script.
    const tool = "/root/elect";
    await lab.must("n4", `echo 'exec ${ELECTION_TOOL} "$@"' >${tool} && chmod +x ${tool}`);
    const [copy = "", elect = ""] = commandsOf("elect-unclean-leader", {
      topic: "pair",
      partition: "0",
      log_dir: data,
      copy: "/root/pair",
      tool,
      broker: `${site.address("n1")}:9092`,
    });
    await lab.must("n4", `${copy}grep -rqa both /root/pair`);
    await lab.must("n4", elect);
    await site.reaches(config, ...THREE);
    await site.topic("pair", 1, ["n3", "n4"]);
    assert.match(await site.eventually("n3", "consume pair"), /^both$/m);
    assert.ok((await site.noted("n3")).has("kept"));
  });
});

furtherTest("a broker with SASL and many partitions becomes a voter", async (test) => {
  await using site = await CombinedNodes.up("kafka-role", 3, "4.4");
  const { lab, unit, properties } = site;
  const login =
    'org.apache.kafka.common.security.plain.PlainLoginModule required username="test" password="test"';
  const listeners = (host: string, ...more: string[]) =>
    ["listeners", "advertised.listeners"].map((key) =>
      `${key}=${[`OUTER://${site.address(host)}:9094`, `INNER://${site.address(host)}:9092`, ...more]}`
    );
  for (const host of THREE) {
    await site.provision(
      host,
      ...listeners(host, `CONTROLLER://${site.address(host)}:9093`),
      "listener.security.protocol.map=OUTER:SASL_PLAINTEXT,INNER:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
      "inter.broker.listener.name=INNER",
      "sasl.enabled.mechanisms=PLAIN",
      "sasl.mechanism.inter.broker.protocol=PLAIN",
      `listener.name.inner.plain.sasl.jaas.config=${login} user_test="test";`,
      "listener.name.outer.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required;",
      "log.index.size.max.bytes=1024",
    );
  }
  const config = await site.formed(THREE);
  const two = await site.formed(["n1", "n2"]);
  await lab.must("n3", `cat >>${properties} && systemctl restart ${unit}`, {
    stdin: `${
      [
        "process.roles=broker",
        `controller.quorum.voters=3001@${site.address("n1")}:9093,3002@${site.address("n2")}:9093`,
        ...listeners("n3"),
      ].join("\n")
    }\n`,
  });
  await site.mustBeSteady(two);

  await test.step(
    "a broker that cannot start as a controller runs again with its former properties",
    async () => {
      const fails =
        `ExecStartPre=/bin/sh -c "! grep -qx process.roles=broker,controller ${properties} || grep -qx process.roles=broker ${properties}"`;
      const dropIn = `/etc/systemd/system/${unit}.service.d/fails.conf`;
      await lab.must("n3", `mkdir -p $(dirname ${dropIn}); cat >${dropIn}; systemctl daemon-reload`, {
        stdin: `[Service]\n${fails}\n`,
      });
      await site.killApplyAt(config, /"stepDone","step":{"id":"role:n3"/, 120_000);
      await lab.on("n3", `systemctl restart ${unit}`);
      assert.match(await site.prints(config, 1, "apply -v"), /kafka_take_back/);
      await lab.must(
        "n3",
        `grep -x process.roles=broker ${properties} && systemctl is-active ${unit} && rm ${dropIn} && systemctl daemon-reload`,
      );
      site.forget();
    },
  );

  await test.step("it gets its vote, and keeps its directory", async () => {
    const id = await site.memberId("n3");
    await site.apply(config);
    const table = await lab.must(
      "n1",
      `kafka-metadata-quorum.sh --bootstrap-controller ${site.address("n1")}:9093 describe --replication`,
    );
    assert.match(table, new RegExp(`^${id.replace(":", "\\s+")}\\s.*(Leader|Follower)`, "m"));
    await site.mustBeSteady(config);
  });

  await test.step("a stop is judged by all partitions", async () => {
    await lab.must(
      "n1",
      `cat >/root/client && kafka-topics.sh --bootstrap-server ${
        site.address("n1")
      }:9092 --command-config /root/client ` +
        "--create --topic many --partitions 2400 --replication-factor 1",
      { stdin: `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=${login};\n` },
    );
    await until(
      "n1 has its partitions",
      async () => await lab.must("n1", `ls ${site.data} | grep -c ^many- || :`) === "800",
      120_000,
    );
    assert.match(await site.prints(config, 3, "maintain n1"), /would take many-\d+, .* and 792 more offline/);
  });
});

furtherTest(
  "a wiped node's directory for topics is not formatted while its disk is not mounted",
  async () => {
    await using site = await CombinedNodes.up("kafka-disk", 3, "4.4");
    const { lab, unit, data } = site;
    // As with a systemd mount or a ZFS dataset, fstab has no line for it.
    const mount = "mount --bind /srv/disk /var/lib/topics";
    await lab.must("n2", `mkdir -p /srv/disk /var/lib/topics && ${mount}`);
    await site.provision("n2", `metadata.log.dir=${data}`, "log.dirs=/var/lib/topics");
    const config = await site.formed(THREE);
    await site.topic("single", 1, ["n2"]);
    await site.eventually("n2", "produce single only");

    await lab.must(
      "n2",
      `systemctl stop ${unit} && umount /var/lib/topics && find ${data} -mindepth 1 -delete`,
    );
    await site.leader(["n1", "n3"]);
    site.forget();
    await site.refuses(config, "S3", /a disk at\s+\/var\/lib\/topics,\s+which\s+is\s+not\s+mounted/);
    assert.equal(await lab.must("n2", "ls -A /var/lib/topics"), "");

    await lab.must("n2", mount);
    await site.converges(config, ...THREE);
    await lab.must("n2", "grep -q only /var/lib/topics/single-0/*.log");
  },
);
