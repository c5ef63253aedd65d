/** Kafka's controllers on real hosts, only with `--long`. test/conformance/kafka_test.ts has the changes and the faults. */
import assert from "node:assert/strict";
import { Controllers } from "./kafka_kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

furtherTest(
  "Kafka's own tool lists a wiped controller as a voter again, with a new directory id",
  async () => {
    await using site = await Controllers.up("kafka-wiped", 3, "4.4");
    const config = await site.formed(THREE);
    const leader = await site.leader(THREE);
    const before = await site.memberId(leader);
    assert.ok(await site.note(leader, "kept"));
    await site.lab.must(leader, `systemctl stop ${site.unit} && find ${site.data} -mindepth 1 -delete`);
    await site.converges(config, ...THREE);
    assert.notEqual(await site.memberId(leader), before);
    assert.ok((await site.noted(leader)).has("kept"));
    const table = await site.lab.must(
      "n1",
      `kafka-metadata-quorum.sh --bootstrap-controller ${site.address("n1")}:9093 describe --replication`,
    );
    const voters = [...table.matchAll(/^(\d+)\s+(\S+)\s.*(?:Leader|Follower)/gm)].map(([, id, dir]) =>
      `${id}:${dir}`
    );
    assert.deepEqual(voters.toSorted(), await Promise.all(THREE.map((host) => site.memberId(host))));
    await site.mustBeSteady(config);
  },
);

furtherTest("a cluster that the options do not describe is refused", async () => {
  await using site = await Controllers.up("kafka-other", 1, "4.4");
  await site.formed(["n1"]);
  await site.lab.must("n1", "rm -r /var/lib/quorate");
  site.forget();
  const options = { unit: "other.service", config: "/etc/other.properties", dataDir: "/var/lib/other" };
  const { err } = await site.apply(site.config(["n1"], { options }), 3);
  assert.match(err, /port 9093 is in use, but not by other\.service/);
});
