/** A static quorum of Kafka 3.9 on real hosts is upgraded to 4.4 and made dynamic. */
import assert from "node:assert/strict";
import { cached } from "../hosts/later.ts";
import { laterKafka } from "../hosts/versions.ts";
import { Controllers } from "./kafka_kit.ts";
import { THREE } from "./managed.ts";
import { releaseTest } from "./scope.ts";

const CLUSTER = "staticClusterOfKafka0A";
const link = (release: string): string => `ln -sfn kafka-${release} /opt/kafka`;
const installCommands = { "3.9.2": link("3.9.2"), "4.4.0": link("4.4.0") };

/** Hosts with both releases, on which an operator has started a static quorum of 3.9. */
async function staticQuorum(site: Controllers): Promise<void> {
  const { lab, unit, data, properties } = site;
  const later = laterKafka("4.4") ?? assert.fail();
  await later.provide();
  const tar = new Deno.Command("tar", { args: ["-cC", `${cached(later.name)}/opt/kafka`, "."] });
  const stdin = (await tar.output()).stdout;
  const voters = THREE.map((host, at) => `300${at + 1}@${site.address(host)}:9093`).join();
  await Promise.all(THREE.map((host, at) =>
    lab.must(
      host,
      `set -e; mkdir /opt/kafka-4.4.0; tar -xC /opt/kafka-4.4.0; mv /opt/kafka /opt/kafka-3.9.2; ${
        link("3.9.2")
      }
      mkdir -p /etc/kafka ${data}
      printf '%s\\n' process.roles=controller node.id=300${
        at + 1
      } controller.listener.names=CONTROLLER log.dirs=${data} \\
        listeners=CONTROLLER://${site.address(host)}:9093 controller.quorum.voters=${voters} >${properties}
      printf '%s\\n' [Service] 'ExecStart=/opt/kafka/bin/kafka-server-start.sh ${properties}' SuccessExitStatus=143 \\
        [Install] WantedBy=multi-user.target >/etc/systemd/system/${unit}.service
      kafka-storage.sh format -t ${CLUSTER} -c ${properties}; systemctl enable --now ${unit}`,
      { stdin, timeoutMs: 180_000 },
    )
  ));
  await site.leader(THREE);
}

releaseTest("a static quorum is kept, upgraded and made dynamic", async (test) => {
  await using site = await Controllers.up("kafka-static", 3, "3.9");
  const { lab, unit, data, properties } = site;
  const TWO = ["n1", "n2"];
  const onAll = (command: string) => Promise.all(THREE.map((host) => lab.must(host, command)));
  const releases = () => onAll("grep -aoP 'kafka-clients-\\K[0-9.]+(?=.jar)' /proc/$(pgrep -x java)/cmdline");
  const latches = () => onAll("sed -n 's/^memberId=//p' /var/lib/quorate/metadata/latch");
  const ids = () => Promise.all(THREE.map((host) => site.memberId(host)));
  await staticQuorum(site);
  const config = site.config(THREE);
  const options = { installCommands };
  const upgraded = site.config(THREE, { version: "4.4", options });

  await test.step("status, audit, and latches with the ids of the disks", async () => {
    await site.applied(config);
    assert.ok(await site.note("n1", "kept"));
    assert.deepEqual(await latches(), await ids());
    assert.match(await site.prints(config, 0, "status --check"), /3 of 3 voters healthy/);
    assert.match((await site.quorate(config, "audit", "-v")).out, /the quorum is static/);
    await site.mustBeSteady(config);
  });

  await test.step("a crashed leader is started again, and maintenance stops and starts a voter", async () => {
    await lab.must(await site.leader(THREE), `systemctl kill -s KILL ${unit}`);
    await site.applied(config);
    await site.exits(config, 0, "maintain n2");
    assert.equal((await site.running()).length, 2);
    await site.exits(config, 0, "maintain n2 --done");
    assert.ok((await site.noted("n2")).has("kept"));
  });

  await test.step("a removal is refused, and so is a conversion on 3.9", async () => {
    await site.refuses(site.config(TWO), "S22", /the quorum is static[^]*convertStaticQuorum/);
    await site.refuses(
      site.config(THREE, { options: { convertStaticQuorum: true } }),
      "S22",
      /runs Kafka 3\.9/,
    );
  });

  await test.step(
    "a wiped voter is refused, does not start if it is only formatted, and returns on a copy of the log",
    async () => {
      const leader = await site.leader(THREE);
      const host = await site.follower();
      await lab.must(host, `systemctl stop ${unit} && find ${data} -mindepth 1 -delete`);
      await site.refuses(config, "S22", new RegExp(`rebuild metadata ${host} --yes`));
      await lab.must(
        host,
        `kafka-storage.sh format --ignore-formatted --cluster-id=${CLUSTER} -c ${properties}`,
      );
      assert.notEqual((await lab.on(host, `systemctl start ${unit}`)).code, 0);
      await site.refuses(config, "S22", /vote as \d+ with an empty log/);
      const log = await lab.must(
        leader,
        `tar -czC ${data} --exclude quorum-state __cluster_metadata-0 | base64`,
      );
      await lab.must(host, `base64 -d | tar -xzC ${data}`, { stdin: log });
      await site.applied(config);
      assert.deepEqual(await latches(), await ids());
      assert.ok((await site.noted(host)).has("kept"));
    },
  );

  await test.step("a release that does not start is rolled back, and not tried again", async () => {
    const broken = `cp -a /opt/kafka-4.4.0 /opt/kafka-broken; rm /opt/kafka-broken/libs/kafka-raft-*; ${
      link("broken")
    }`;
    const bad = site.config(THREE, {
      version: "4.4",
      options: { installCommands: { ...installCommands, "4.4.0": broken } },
    });
    await site.apply(bad, 1);
    await site.applied(config);
    assert.deepEqual(await releases(), ["3.9.2", "3.9.2", "3.9.2"]);
    await site.refuses(bad, "S22", /Kafka 4\.4\.0 did not work/);
    site.forget();
  });

  await test.step("an interrupted upgrade can be given up", async () => {
    await site.killApplyAt(upgraded, /"stepDone"[^\n]*"wait-all"/);
    assert.deepEqual((await releases()).sort(), ["3.9.2", "3.9.2", "4.4.0"]);
    await site.applied(
      site.config(THREE, { version: "3.9", options, policy: { upgrade: { downgrade: true } } }),
    );
    assert.deepEqual(await releases(), ["3.9.2", "3.9.2", "3.9.2"]);
  });

  await test.step("an upgrade resumes after an installation, and leaves metadata.version alone", async () => {
    await site.killApplyAt(upgraded, /"stepDone"[^\n]*"install:/);
    await site.applied(upgraded, 400_000);
    assert.deepEqual(await releases(), ["4.4.0", "4.4.0", "4.4.0"]);
    assert.match(await site.prints(upgraded, 0, "status"), /metadata\.version is at level 21/);
    const back = site.config(THREE, { version: "3.9", options, policy: { upgrade: { downgrade: true } } });
    await site.refuses(back, "S22", /does not downgrade Kafka/);
    await site.mustBeSteady(upgraded);
  });

  await test.step("an interrupted rise of kraft.version is finished, with the same ids and processes", async () => {
    const dynamic = site.config(THREE, { options: { convertStaticQuorum: true } });
    const before = [await latches(), await onAll("pgrep -x java")];
    assert.match((await site.quorate(dynamic, "plan")).out, /cannot be undone/);
    await site.killApplyAt(dynamic, /"stepDone"[^\n]*"convert"/);
    await site.converges(dynamic, ...THREE);
    assert.deepEqual([await latches(), await onAll("pgrep -x java")], before);
    assert.deepEqual(await onAll(`grep -c '^controller.quorum.bootstrap.servers=.' ${properties}`), [
      "1",
      "1",
      "1",
    ]);
    await site.mustBeSteady(dynamic);
  });

  await test.step(
    "a wiped voter returns although its file lists voters, and a removed one is reported",
    async () => {
      await site.exits(config, 0, "restart metadata");
      await lab.must("n2", `systemctl stop ${unit} && find ${data} -mindepth 1 -delete`);
      await site.converges(config, ...THREE);
      const two = site.config(TWO);
      await site.reaches(two, ...TWO);
      assert.ok((await site.noted("n2")).has("kept"));
      assert.match(
        await site.prints(two, 0, "status"),
        /controller 3003 is no voter, but is still registered/,
      );
    },
  );
});
