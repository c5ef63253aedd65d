/** A joining controller gets the values that its peers run with now, on the settings that only the leader applies. */
import assert from "node:assert/strict";
import { CombinedNodes } from "./kafka_combined_kit.ts";
import { Controllers, kafkaOptions } from "./kafka_kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest, releaseTest, rotating } from "./scope.ts";

const FOUR = [...THREE, "n4"];
const SESSION = "broker.session.timeout.ms";

/** Runs kafka-configs against a host's controller. */
const configs = (site: Controllers, host: string, flags: string): Promise<string> =>
  site.lab.must(
    host,
    `kafka-configs.sh --bootstrap-controller ${site.address(host)}:9093 --entity-type brokers ${flags}`,
    {
      timeoutMs: 120_000,
    },
  );

async function restartWith(site: Controllers, host: string, lines: readonly string[]): Promise<void> {
  const script = `cat >>${site.properties} && systemctl restart ${site.unit}`;
  await site.lab.must(host, script, { stdin: `${lines.join("\n")}\n` });
}

for (const release of rotating(["3.9", "4.4"])) {
  releaseTest(
    `a new controller of Kafka ${release} gets its peers' present settings before it votes`,
    async (test) => {
      await using site = await Controllers.up("kafka-peers", 4, release);
      const { lab, properties } = site;
      await site.buildByHand(THREE, []);
      const three = site.config(THREE);
      await site.applied(three);
      const four = site.config(FOUR);
      const CHANGED = [`${SESSION}=018000`, "unclean.leader.election.enable=TRUE", "own.setting=1"];

      await test.step("a join is refused while the running peers disagree", async () => {
        await restartWith(site, "n1", CHANGED);
        await site.mustBe(...THREE);
        await site.refuses(
          four,
          "S12",
          /broker\.session\.timeout\.ms\s+\(018000\s+on\s+n1;\s+not\s+set\s+on\s+n2,\s+n3\)/,
        );
      });

      await site.install("n3", site.ownProperties("n3", THREE), `--override ${SESSION}=18000`);
      await restartWith(site, "n3", CHANGED.slice(1));
      await restartWith(site, "n2", CHANGED);
      await site.mustBe(...THREE);
      // No process has loaded this line, so it is not what the peers run with.
      await lab.each(THREE, `echo delete.topic.enable=false >>${properties}`);

      await test.step("only the setting without a row is named as unknown", async () => {
        const screen = (await site.quorate(three, "audit", "-v")).out.replaceAll(/\s+/g, " ");
        assert.match(screen, /does not compare: own\.setting\b(?!,)/);
      });

      await test.step("a dynamic setting that overrides the config's is reported", async () => {
        await configs(site, "n1", "--entity-default --alter --add-config min.insync.replicas=2");
        await lab.each(THREE, `echo min.insync.replicas=3 >>${properties}`);
        const config = site.config(THREE, { options: { settings: { "min.insync.replicas": "3" } } });
        const { out, err } = await site.quorate(config, "status");
        assert.match(
          (out + err).replaceAll(/\s+/g, " "),
          /is 3 in the config.* has 2 from the cluster's dynamic/,
        );
      });

      await test.step("a joiner whose command line has another value is refused", async () => {
        await site.install("n4", site.ownProperties("n4", THREE), `--override ${SESSION}=6000`);
        await site.refuses(four, "S12", { what: "unequalSetting", node: "n4", setting: SESSION });
      });

      await test.step("a joiner without a file runs with the peers' values while it is still an observer", async () => {
        await site.install("n4", []);
        await lab.must("n4", `rm ${properties}`);
        await site.killApplyAt(four, /"stepDone"[^\n]*"start-existing/);
        await site.driver.eventually("n4", "leader");
        const running = await configs(site, "n4", `--entity-name ${kafkaOptions.ids.n4} --describe --all`);
        assert.equal((await site.driver.voters("n1")).length, 3);
        assert.match(running, /^ *broker\.session\.timeout\.ms=18000 /m);
        assert.match(running, /^ *unclean\.leader\.election\.enable=true /m);
        assert.match(running, /^ *delete\.topic\.enable=true /m);
        assert.doesNotMatch(await lab.must("n4", `cat ${properties}`), /own\.setting|min\.insync/);
        await site.converges(four, ...FOUR);
      });
    },
  );
}

furtherTest(
  "a broker that has lost its vote is restarted with its peers' settings before it votes again",
  async () => {
    await using site = await CombinedNodes.up("kafka-peers", 3, "4.4");
    const { lab, properties } = site;
    const TWO = ["n1", "n2"];
    await site.provision("n3", "controlled.shutdown.enable=false");
    const three = await site.formed(THREE);
    assert.match((await site.quorate(three, "status")).out, /controlled\.shutdown\.enable is false/);
    await site.converges(site.config(TWO), ...TWO);
    await Promise.all(TWO.map((host) => restartWith(site, host, [`${SESSION}=18000`])));
    await site.mustBe(...TWO);

    await site.converges(three, ...THREE);
    assert.match(
      await configs(site, "n3", "--entity-name 3003 --describe --all"),
      /^ *broker\.session\.timeout\.ms=18000 /m,
    );
    await lab.must("n3", `grep -qx ${SESSION}=18000 ${properties}`);
    await site.mustBeSteady(three);
  },
);
