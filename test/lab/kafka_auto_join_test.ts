/** A quorum that was built by hand with `controller.quorum.auto.join.enable=true`, and whose retired hosts return. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../hosts/mod.ts";
import { Controllers, kafkaOptions } from "./kafka_kit.ts";
import { THREE } from "./managed.ts";
import { releaseTest } from "./scope.ts";

const AUTO_JOIN = "controller.quorum.auto.join.enable";

releaseTest("a retired Kafka controller with auto-join does not displace its successor", async (test) => {
  await using site = await Controllers.up("kafka-auto", 5, "4.4");
  const { lab, unit, properties } = site;
  /** Only the members are under `nodes:`, as after an operator has replaced a line. */
  const configOf = (members: readonly string[], ids: object = {}, nodes = members): string =>
    site.config(members, {
      nodes,
      policy: { deadAfter: "5s" },
      options: { ids: { ...idsOf(members), ...ids } },
    });
  const idsOf = (hosts: readonly string[]) =>
    Object.fromEntries(hosts.map((host) => [host, kafkaOptions.ids[host]]));
  const startOf = (host: string) => lab.must(host, `systemctl show -p InvocationID,ActiveState ${unit}`);
  const screenOf = async (config: string, command: string): Promise<string> => {
    const { out, err } = await site.quorate(config, command);
    return (out + err).replaceAll(/\s+/g, " ");
  };
  await site.buildByHand(THREE, [`${AUTO_JOIN}=true`]);

  await test.step("the adoption turns auto-join off for the next start, and restarts nothing", async () => {
    const starts = await Promise.all(THREE.map(startOf));
    await site.applied(configOf(THREE));
    assert.deepEqual(await Promise.all(THREE.map(startOf)), starts);
    for (const host of THREE) await lab.must(host, `grep -qx ${AUTO_JOIN}=false ${properties}`);
  });

  const MOVED = ["n1", "n3", "n4"];
  await test.step("the id of a silent host is refused while the others still run with auto-join", async () => {
    await lab.kill("n2");
    await site.leader(["n1", "n3"]);
    const sameId = configOf(MOVED, { n4: "3002" });
    await until(
      "the id is refused",
      async () => /node\.id 3002 of n2.*auto\.join\.enable/.test(await screenOf(sameId, "apply")),
    );
    assert.equal((await site.driver.voters("n1")).length, 3);
  });

  await test.step("a successor with its own id joins, and the retired host boots as an observer", async () => {
    // The joiner would otherwise vote before Quorate has checked it.
    await site.install("n4", [...site.ownProperties("n4", MOVED), `${AUTO_JOIN}=true`]);
    await site.converges(configOf(MOVED), ...MOVED);
    await lab.must("n4", `grep -qx ${AUTO_JOIN}=false ${properties}`);
    await lab.boot("n2");
    await until(
      "n2 follows the leader",
      async () => await site.driver.command("n2", "leader") !== undefined,
      120_000,
    );
    // Auto-join acts within two fetch timeouts.
    await sleep(8_000);
    await site.mustBe(...MOVED);
  });

  await test.step("a controller that runs with auto-join is restarted without it, and then replaced", async () => {
    const members = ["n1", "n2", "n4"];
    const { err } = await site.apply(configOf(members, {}, [...members, "n3"]));
    assert.match(err, /n3 runs without auto-join/);
    await site.mustBe(...members);
  });

  await test.step("a successor that a host from a partition has evicted is not fenced", async () => {
    // Only n1 still runs with auto-join, and nothing shows that once it is silent.
    const members = ["n2", "n4", "n5"];
    const config = configOf(members, { n5: "3001" });
    const retired = await site.memberId("n1");
    await lab.cut("n1");
    await site.leader(["n2", "n4"]);
    await site.applied(config);
    const start = await startOf("n5");
    await lab.heal();
    await until("n1 votes again", async () => (await site.driver.voters("n2")).includes(retired), 120_000);

    const screen = await screenOf(config, "apply");
    assert.match(screen, /n5 has lost its vote to n1.*auto\.join\.enable/);
    assert.equal(await startOf("n5"), start);

    await lab.must("n1", `systemctl disable --now ${unit}`);
    await site.converges(configOf(members, { n5: "3001" }, ["n1", ...members]), ...members);
  });
});
