/** Joins and repairs of a dynamic quorum, on hosts with their own files and units. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { SAMPLES } from "../unit/kafka-kraft/samples.ts";
import { Controllers } from "./kafka_kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

const FOUR = [...THREE, "n4"];

const writeFile = ({ lab, properties }: Controllers, host: string, text: string) =>
  lab.must(host, `mkdir -p /etc/kafka; cat >${properties}`, { stdin: text });

/** Writes and enables a unit, and does not start it. */
function writeUnit({ lab, unit, properties }: Controllers, host: string, flags = "", before = "") {
  const text = `[Service]\n${before && `ExecStartPre=${before}\n`}SuccessExitStatus=143
ExecStart=/opt/kafka/bin/kafka-server-start.sh ${properties} ${flags}\n[Install]\nWantedBy=multi-user.target\n`;
  const script =
    `cat >/etc/systemd/system/${unit}.service; systemctl daemon-reload; systemctl enable ${unit}`;
  return lab.must(host, script, { stdin: text });
}

furtherTest(
  "a host with Kafka's sample properties joins, and a former member is unregistered",
  async (test) => {
    await using site = await Controllers.up("kafka-sample", 4, "4.4");
    const { lab, unit, properties } = site;
    for (const host of THREE) await writeFile(site, host, SAMPLES.controller);
    const config = await site.formed(THREE, { nodes: THREE });
    await until("a write is acknowledged", () => site.note("n1", "kept"));

    await test.step("a new cluster keeps the other lines, and a copy of each sample", async () => {
      assert.equal(await lab.must("n1", `cat ${properties}.quorate-*`), SAMPLES.controller.trim());
      assert.doesNotMatch(await lab.must("n1", `cat ${properties}`), /localhost|\/tmp/);
      assert.match(await lab.must("n1", `cat ${properties}`), /^log.retention.hours=168$/m);
      assert.doesNotMatch(await site.prints(config, 0, "status"), /recover/);
    });

    await test.step("a reinstalled host returns, unless its sample has been used", async () => {
      await lab.freshDisk("n2");
      await writeFile(site, "n2", SAMPLES.server);
      await writeUnit(site, "n2");
      await lab.must("n2", "mkdir /tmp/kraft-combined-logs; touch /tmp/kraft-combined-logs/meta.properties");
      await site.leader(["n1", "n3"]);
      await until(
        "n2 is dead",
        async () => /uses \/tmp\/kraft-combined-logs/.test((await site.quorate(config, "apply")).err),
      );
      assert.doesNotMatch(await site.prints(config, 3, "apply"), /nodeOptions/);
      await lab.must("n2", "rm /tmp/kraft-combined-logs/*");
      await site.converges(config, ...THREE);
      assert.match(await lab.must("n2", `cat ${properties}`), /^process.roles=controller$/m);
    });

    await test.step("a voter whose file is the sample again starts on its own data", async () => {
      const before = await site.memberId("n3");
      await lab.must("n3", `systemctl stop ${unit}`);
      await writeFile(site, "n3", SAMPLES.forZooKeeper);
      await site.converges(config, ...THREE);
      assert.equal(await site.memberId("n3"), before);
    });

    const MOVED = ["n1", "n2", "n4"];
    const moved = site.config(MOVED, { nodes: MOVED, policy: { deadAfter: "5s" } });
    await test.step("a new host replaces a dead one", async () => {
      await lab.kill("n3");
      await writeFile(site, "n4", SAMPLES.staticServer);
      await site.converges(moved, ...MOVED);
      assert.ok((await site.noted("n4")).has("kept"));
    });

    await test.step("the dead host is no client when it returns, and does not stay registered", async () => {
      const registered = async () =>
        (await lab.must(
          "n1",
          `kafka-cluster.sh list-endpoints --bootstrap-controller ${site.address("n1")}:9093`,
        ))
          .match(/^300\d/gm)?.sort();
      await lab.boot("n3");
      await until("n3 has registered", async () => (await registered())?.includes("3003") === true, 120_000);
      assert.ok(!(await site.prints(moved, 0, "status -v")).includes(site.address("n3")));
      await site.applied(moved);
      assert.deepEqual(await registered(), ["3001", "3002", "3004"]);
    });
  },
);

furtherTest("a joiner's own settings and unit give it no vote, and no cluster", async (test) => {
  await using site = await Controllers.up("kafka-joins", 4, "4.4");
  const { lab, unit, data, properties } = site;
  await site.formed(THREE);
  await until("a write is acknowledged", () => site.note("n1", "kept"));
  const four = site.config(FOUR);
  const own = `${site.address("n4")}:9093`;
  const cluster = await site.meta("n1", "cluster.id");
  const writeOwn = (...more: readonly string[]) =>
    writeFile(
      site,
      "n4",
      [
        "process.roles=controller",
        "node.id=3004",
        "controller.listener.names=CONTROLLER",
        `listeners=CONTROLLER://${own}`,
        `log.dirs=${data}`,
        `controller.quorum.bootstrap.servers=${own}`,
        ...more,
        "",
      ].join("\n"),
    );
  const ALONE = `controller.quorum.voters=3004@${own}`;
  const AUTO_JOIN = "controller.quorum.auto.join.enable=true";

  await test.step("a setting that Quorate cannot replace is named before any change", async () => {
    await writeOwn(ALONE, AUTO_JOIN);
    await writeUnit(site, "n4", `--override ${ALONE}`);
    await site.refuses(four, "S22", /--override\s+controller.quorum.voters/);
    await writeUnit(site, "n4", `--override ${AUTO_JOIN}`);
    await site.refuses(four, "S22", /--override\s+controller.quorum.auto.join.enable/);
    await writeUnit(site, "n4");
    await writeOwn("metadata.log.dir=/srv/metadata", `advertised.listeners=CONTROLLER://${own}`);
    await site.refuses(four, "S3", /\/srv\/metadata/);
  });

  /** Interrupts a join before and after the directory is in place, and boots the joiner each time. */
  async function joinWithBoots(formatFlag: string): Promise<void> {
    await writeOwn(ALONE, AUTO_JOIN);
    const format =
      `/opt/kafka/bin/kafka-storage.sh format --ignore-formatted -t ${cluster} -c /etc/kafka/format`;
    await lab.must("n4", `grep -v quorum.voters ${properties} >/etc/kafka/format`);
    await writeUnit(site, "n4", "", `${format} ${formatFlag}`);

    // The properties cannot be written, so the run ends right after `stage`.
    await lab.must("n4", `mkdir ${properties}.quorate-new`);
    assert.match((await site.quorate(four, "apply", "-o", "json")).out, /"stepDone"[^\n]*"stage:/);
    await lab.reboot("n4");
    await lab.on("n4", "systemctl is-system-running --wait");
    assert.equal(await lab.must("n4", `rmdir ${properties}.quorate-new; ls -A ${data}`), "");

    site.forget();
    await site.killApplyAt(four, /"stepDone"[^\n]*"configure:/);
    await lab.reboot("n4");
    await site.converges(four, ...FOUR);
    assert.ok((await site.noted("n4")).has("kept"));
    assert.match(await lab.must("n4", `cat ${properties}`), /^controller.quorum.voters=\n.*enable=false$/m);
  }

  await test.step("a new node joins with a list of itself, auto-join, and `format --standalone`", async () => {
    await joinWithBoots("--standalone");
  });

  await test.step("a wiped voter returns with them, and with `format --initial-controllers`", async () => {
    const before = await site.memberId("n4");
    await lab.must("n4", `systemctl stop ${unit} && find ${data} -mindepth 1 -delete`);
    await site.leader(THREE);
    await joinWithBoots(`--initial-controllers ${before.replace(":", `@${own}:`)}`);
    assert.notEqual(await site.memberId("n4"), before);
  });

  await test.step("a node gets no vote while it advertises a name that the voters cannot reach", async () => {
    await lab.must("n4", `systemctl stop ${unit} && find ${data} -mindepth 1 -delete`);
    await writeOwn("advertised.listeners=CONTROLLER://unknown.invalid:9093");
    await site.leader(THREE);
    const { code, err } = await site.quorate(four, "apply");
    assert.notEqual(code, 0);
    assert.match(
      err.replaceAll(/\s+/g, " "),
      /controller at unknown.invalid:9093 for its vote.*advertised.listeners/,
    );
    assert.equal((await site.driver.voters("n1")).length, 3);

    await lab.must(
      "n4",
      `sed -i s/unknown.invalid:9093/${own}/ ${properties}; systemctl try-restart ${unit}`,
    );
    site.forget();
    await site.converges(four, ...FOUR);
  });
});
