/** A broker of Kafka 3.9 that has lost the leader for good. Source: https://issues.apache.org/jira/browse/KAFKA-19354. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { CombinedNodes } from "./kafka_combined_kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

furtherTest(
  "a broker that fetches only from its bootstrap servers is restarted to get its vote",
  async () => {
    await using site = await CombinedNodes.up("kafka-obs", 3, "3.9");
    const { lab, unit } = site;
    const config = await site.formed(THREE);
    assert.ok(await site.note("n1", "kept"));
    const leader = await site.leader(THREE);
    const [follower = "", host = ""] = THREE.filter((one) => one !== leader);
    await site.apply(site.config([leader, follower]));
    await lab.must(
      host,
      `echo controller.quorum.bootstrap.servers=${
        site.address(follower)
      }:9093 >>${site.properties} && systemctl restart ${unit}`,
    );
    await site.eventually(host, "synced notes", "3001 3002 3003");

    const pid = `$(systemctl show -p MainPID --value ${unit})`;
    const before = await lab.must(host, `echo ${pid}`);
    await lab.must(host, `kill -STOP ${pid}; sleep 7; kill -CONT ${pid}`);
    const size = `cat ${site.data}/__cluster_metadata-0/*.log | wc -c`;
    const isStuck = `a=$(${size}); sleep 5; [ $a = $(${size}) ] && [ $(ps -o etimes= -p ${pid}) -gt 60 ]`;
    await until("the log has stopped growing", async () => (await lab.on(host, isStuck)).code === 0, 120_000);

    await site.reaches(config, ...THREE);
    assert.notEqual(await lab.must(host, `echo ${pid}`), before);
    assert.ok((await site.noted(host)).has("kept"));
  },
);
