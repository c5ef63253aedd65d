/** Kafka's controllers with damaged data or without a majority, on real hosts, only with `--long`. */
import assert from "node:assert/strict";
import { type KafkaVersion, until } from "../hosts/mod.ts";
import { startBroker } from "../hosts/kafka/broker.ts";
import { Controllers } from "./kafka_kit.ts";
import { THREE } from "./managed.ts";
import { advisedIn, commandsOf } from "./procedures.ts";
import { furtherTest, rotating } from "./scope.ts";

for (const version of rotating(["3.9", "4.4"])) {
  furtherTest(
    `Kafka ${version}: damage is repaired, and a lost majority is explained`,
    (t) => play(t, version),
  );
  // These releases must match `VERIFIED` in recovery.ts.
  furtherTest(`Kafka ${version}: a broker keeps its topic through a recovery`, () => recovers(version));
  furtherTest(`Kafka ${version}: the log shows what cannot be recovered`, () => refuses(version));
}

async function play(test: Deno.TestContext, version: KafkaVersion): Promise<void> {
  await using site = await Controllers.up(`kafka-harm-${version[0]}`, 3, version);
  const { lab, unit, data } = site;
  const log = `${data}/__cluster_metadata-0`;
  const config = await site.formed(THREE);
  const leader = await site.leader(THREE);
  const [repaired = "", founder = ""] = THREE.filter((host) => host !== leader);
  await until("a write is acknowledged", () => site.note(leader, "kept"));
  const kill = `systemctl kill -s STOP ${unit}; systemctl stop --no-block ${unit}
    systemctl kill -s KILL ${unit}; systemctl stop ${unit}`;
  const zeroMeta = `${kill}; head -c 120 /dev/zero >${data}/meta.properties`;

  for (
    const [file, damage] of [
      ["quorum-state", `${kill}; printf '{"leaderId":' >${log}/quorum-state`],
      ["meta.properties", zeroMeta],
    ] as const
  ) {
    await test.step(`a controller with a garbled ${file} is repaired`, async () => {
      const before = await site.memberId(repaired);
      await lab.must(repaired, damage);
      await site.applied(config);
      assert.notEqual(await site.memberId(repaired), before);
      assert.ok((await site.noted(repaired)).has("kept"));
    });
  }

  await test.step("with two damaged disks, the log of the third is shown and nothing changes", async () => {
    await lab.must(repaired, zeroMeta);
    await lab.must(
      founder,
      `${kill}; for file in ${log}/*.checkpoint; do printf damage | dd of=$file bs=1 seek=64 conv=notrunc; done
      systemctl start ${unit}`,
    );
    await until(
      "its start fails",
      async () => (await lab.on(founder, `systemctl is-failed ${unit}`)).code === 0,
    );
    const before = await site.revisions();
    const said = (await site.prints(config, 3, "recover metadata --dry-run")).replace(/\s+/g, " ");
    assert.match(said, new RegExp(`the disk of ${leader}.*the data on ${repaired}, ${founder} is damaged`));
    assert.match(said, /no official recovery/);
    const dump = await lab.must(leader, `kafka-dump-log.sh --files ${log}/*.log | tail -n 1`);
    const [, offset, epoch] = /lastOffset: (\d+).*partitionLeaderEpoch: (\d+)/.exec(dump) ?? [];
    const end = new RegExp(`ends at epoch ${epoch}, offset ${Number(offset) + 1}\\b`);
    assert.match(said, end);
    const { out, err } = await site.quorate(config, "status");
    assert.match((out + err).replace(/\s+/g, " "), end);
    await site.exits(config, 3, "recover metadata --yes-lose-writes");
    assert.equal(await site.revisions(), before);
  });
}

async function recovers(version: KafkaVersion): Promise<void> {
  await using site = await Controllers.up(`kafka-lost-${version[0]}`, 4, version);
  const { lab, unit, data } = site;
  const log = `${data}/__cluster_metadata-0`;
  const nodes = THREE;
  const succeeds = (what: string, host: string, command: string) =>
    until(what, async () => {
      if ((await lab.on(host, command)).code === 0) return true;
      await new Promise((resolve) => setTimeout(resolve, 1_000));
      return false;
    }, 120_000);
  const broker = (command: string) => site.driver.eventually("n4", command);
  const note = (host: string, key: string) => until(`${key} is written`, () => site.note(host, key), 120_000);

  const often = "metadata.log.max.record.bytes.between.snapshots=4096";
  for (const host of THREE) await lab.must(host, `mkdir -p /etc/kafka && echo ${often} >${site.properties}`);
  await site.formed(THREE, { nodes });
  await startBroker(lab, "n4", {
    id: 1,
    cluster: await site.meta("n1", "cluster.id"),
    controllers: THREE.map((host) => `${site.address(host)}:9093`),
  });
  await broker("create kept 1 1");
  await broker("produce kept before");
  await note("n1", "before");
  await site.noted("n1");
  await succeeds("n1 has a snapshot", "n1", `ls ${log}/*[1-9]*.checkpoint`);

  // n1 falls behind the broker.
  await lab.must("n1", `systemctl stop ${unit}`);
  await broker("create later 1 1");
  await broker("produce later before");
  await lab.must("n2", `systemctl stop ${unit}`);
  await lab.must("n3", `systemctl stop ${unit} && cp -a ${data} /root/given-up && sync`);
  await lab.kill("n3");
  const three = site.config(THREE, { nodes });
  assert.match(
    (await site.quorate(three, "status")).out,
    /^Loses +No acknowledged write[^]*newest first: n2 ends at epoch \d+, offset \d+; n1 ends at .*\n(?!.*at risk)/m,
  );
  await lab.kill("n2");

  const line = "recover metadata --yes-lose-writes --gone n2 --gone n3";
  const more = { nodes, policy: { deadAfter: "1s" }, options: { unofficialRecovery: true } };
  assert.match(await site.prints(site.config(["n1"], { nodes }), 3, line), /unofficialRecovery/);
  const alone = site.config(["n1"], more);
  const refusal = async (config: string) => (await site.prints(config, 3, line)).replace(/\s+/g, " ");
  assert.match(await refusal(alone), /broker 1 has it up to offset/);
  // A frozen broker gives no answer, but its disk can be read once its host is in the config.
  await lab.must("n4", "systemctl kill -s STOP broker");
  const withBroker = site.config(["n1"], { ...more, nodes: [...nodes, "n4"] });
  const advice = await refusal(withBroker);
  assert.match(advice, /broker 1 has it up to epoch/);
  assert.deepEqual(advisedIn(advice, "use-broker-log", /for (\S+) on n1, with n4:\/root\/topics/), [log]);
  await lab.must("n4", "systemctl kill -s CONT broker");

  // The operator follows the advice. The copy gets a torn batch at its end.
  await lab.must("n1", "mkdir /root/broker-log && base64 -d | tar -xzC /root/broker-log", {
    stdin: await lab.must("n4", "tar -czSC /root/topics/__cluster_metadata-0 . | base64"),
  });
  const values = { unit, log, broker_log: "/root/broker-log", copy: "/root/controller-log" };
  for (const commands of commandsOf("use-broker-log", values)) await lab.must("n1", commands);
  await lab.must("n1", "ls /root/controller-log/data/*.log");
  await lab.must("n1", `set -e; cd ${log}; head -c 40 *0.log >/root/torn; cat /root/torn >>$(ls *.log)`);
  const original = await lab.must("n1", `cat ${log}/*.log | sha256sum`);
  const killed = site.start(alone, "recover", ...line.split(" ").slice(1), "-o", "json");
  await killed.says(/"fence:n1"[^]*"ready:n1"/, 300_000);
  killed.kill("SIGKILL");
  await killed.exited;
  // This mount makes the next run fail after it has written the new latch.
  await lab.must("n1", `mkdir ${data}.quorate-new && mount -t tmpfs none ${data}.quorate-new`);
  const failed = await site.quorate(alone, "recover", ...line.split(" ").slice(1));
  assert.match(await lab.must("n1", "cat /var/lib/quorate/metadata/latch"), /^former=/m, failed.err);
  assert.match(failed.err + failed.out, /not\s+behind\s+broker\s+1/);
  await lab.must("n1", `umount ${data}.quorate-new`);
  await site.exits(alone, 0, line);
  await site.mustBe("n1");
  assert.equal(
    await lab.must("n1", `cat ${data}.quorate-2*/__cluster_metadata-0/*.log | sha256sum`),
    original,
  );
  await note("n1", "after");

  await broker("create new 1 1");
  await broker("produce kept after");
  await broker("consume kept | xargs | grep -E '^(before )+after'");
  await broker("consume later | grep before");
  await lab.must("n4", "systemctl stop broker");

  // One abandoned voter follows the new leader, but gets no vote and is not mistaken for a member.
  await lab.boot("n3");
  const epoch = await lab.must("n1", `cat ${log}/quorate-recovery`);
  await succeeds(
    "n3 has learned the new epoch",
    "n3",
    `grep -Eq 'Epoch":[0-9]{${epoch.length}}' ${log}/quorum-state`,
  );
  await site.mustBe("n1");
  assert.match((await site.quorate(site.config(["n1"], more), "plan")).out, /retire n3[^]*fence n3/);

  // If they cannot reach the new quorum, the abandoned voters elect their own leader again.
  await lab.must("n1", `systemctl stop ${unit}`);
  await lab.must(
    "n3",
    `systemctl stop ${unit} && rm -r ${log} && cp -a /root/given-up/. ${data} && systemctl restart ${unit}`,
  );
  await lab.boot("n2");
  await note("n2", "given-up");
  const all = site.config(THREE, more);
  await site.applied(all);
  await site.mustBeSteady(all, ...THREE);
  const noted = await site.noted("n2");
  assert.deepEqual(["before", "after", "given-up"].map((key) => noted.has(key)), [true, true, false]);

  // The mark of the recovery is lost with the log.
  const before = await site.memberId("n3");
  await lab.must("n3", `systemctl stop ${unit} && rm -r ${log}`);
  await site.applied(all);
  await site.mustBe(...THREE);
  assert.notEqual(await site.memberId("n3"), before);
}

/** The properties of the survivor show neither a lost combined node nor a static quorum. */
async function refuses(version: KafkaVersion): Promise<void> {
  await using site = await Controllers.up(`kafka-mixed-${version[0]}`, 2, version);
  const { lab, unit, data, properties } = site;
  const n2 = site.address("n2");
  await lab.must("n2", `mkdir -p /etc/kafka && cat >${properties}`, {
    stdin: [
      "process.roles=broker,controller",
      "controller.listener.names=CONTROLLER",
      `listeners=PLAINTEXT://${n2}:9092,CONTROLLER://${n2}:9093`,
      `log.dirs=${data}`,
      "log.cleaner.dedupe.buffer.size=4194304\n",
    ].join("\n"),
  });
  await site.formed(["n1", "n2"]);
  const inLog = (text: string) =>
    until(`the log of n1 has ${text}`, async () => {
      await new Promise((resolve) => setTimeout(resolve, 500));
      return (await lab.on("n1", `grep -qa ${text} ${data}/__cluster_metadata-0/*.log`)).code === 0;
    }, 120_000);
  await inLog("PLAINTEXT");
  await lab.kill("n2");
  const alone = site.config(["n1"], { policy: { deadAfter: "1s" }, options: { unofficialRecovery: true } });
  const refused = async (why: RegExp) => {
    await until(
      "the quorum is lost",
      async () => (await site.quorate(alone, "status", "--check")).code === 4,
    );
    const said = await site.prints(alone, 1, "recover metadata --yes-lose-writes --gone n2");
    assert.match(said.replace(/\s+/g, " "), why);
    await lab.must("n1", `systemctl is-enabled ${unit} && test ! -e ${data}.quorate-next`);
  };
  await refused(/voter 3002 is also a broker/);

  const cluster = await site.meta("n1", "cluster.id");
  await lab.must(
    "n1",
    `set -e; systemctl stop ${unit}; mv ${data}/meta.properties /root; rm -r ${data}/*
    echo controller.quorum.voters=3001@${site.address("n1")}:9093 | cat ${properties} - >/root/static
    kafka-storage.sh format -c /root/static --cluster-id=${cluster}; mv /root/meta.properties ${data}
    systemd-run -q --unit static /opt/kafka/bin/kafka-server-start.sh /root/static`,
  );
  await inLog("metadata.version");
  await lab.must("n1", `systemctl stop static; chown -R --reference=${data} ${data}`);
  await refused(/the quorum is static/);
}
