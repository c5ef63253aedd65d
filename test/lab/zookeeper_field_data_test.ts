/**
 * Tests ZooKeeper servers with damaged or diverged data, and a new host behind a firewall. ZooKeeper's own
 * shell verifies the results.
 */
import assert from "node:assert/strict";
import { until, zkServe } from "../hosts/mod.ts";
import { furtherStep, furtherTest } from "./scope.ts";
import { editLog, OPTIONS, startAndFail, THREE, writer } from "./zookeeper_field_kit.ts";
import { DATA, Ensemble } from "./zookeeper_kit.ts";

const asides = async ({ lab }: Ensemble, host: string, dir = DATA): Promise<number> =>
  Number(await lab.must(host, `find ${dir}.quorate-2* -maxdepth 0 2>/dev/null | wc -l`));

/**
 * Asserts that the change is refused with the server's name, and that `rebuild` then gives that server the
 * data of the others.
 */
async function isRebuilt(
  site: Ensemble,
  config: string,
  change: string,
  host: string,
  by: RegExp,
): Promise<void> {
  const { err } = await site.apply(change, 3);
  assert.match(err, new RegExp(`S27 +the data of [^\\n]*${host}[^\\n]* has diverged from the majority`));
  assert.match(err, by);
  await site.exits(config, 0, "rebuild coordination", host);
}

furtherTest("a ZooKeeper server with damaged or diverged data gets the data of the others", async (test) => {
  await using site = await Ensemble.up("zfdata", 3, "dynamic", "3.8", OPTIONS);
  const { lab } = site;
  const config = await site.formed(THREE);
  await site.shell(["n1"], "create /value before", "create /later x");

  await test.step(
    "a znode with other contents is found by the digest before a healthy server is removed",
    async () => {
      const host = await site.follower();
      await editLog(lab, host, "alter", "/value");
      await lab.must(host, "systemctl start zookeeper");
      await zkServe(lab, host);
      const fewer = site.config([host, await site.leader(THREE)]);
      const { err } = await site.apply(fewer, 3);
      assert.match(err, new RegExp(`S27 +the data of [^\\n]*${host}[^\\n]* has diverged[^]*digest`));
      assert.match(err, new RegExp(`quorate rebuild coordination ${host}`));

      // The same server then gets a bad checksum, which needs no operator.
      await editLog(lab, host, "flip", "/later");
      await startAndFail(lab, host);
      assert.match((await site.apply(config)).err, new RegExp(`rebuild ${host}[^]*repairWiped ${host}`));
      assert.equal(await asides(site, host), 1);
      assert.match(await site.shell([host], "get /value"), /^before$/m);
    },
  );

  await furtherStep(test, "wrong permissions are no damage", async () => {
    const host = await site.follower();
    const before = await asides(site, host);
    await lab.must(host, `systemctl stop zookeeper; chmod 0 ${DATA}/version-2/snapshot.*`);
    await startAndFail(lab, host);
    const { out, err } = await site.quorate(config, "plan");
    assert.match(out + err, /repairCrashed/);
    await lab.must(host, `chmod 644 ${DATA}/version-2/snapshot.*`);
    await site.apply(config);
    assert.equal(await asides(site, host), before);
  });

  for (
    const [what, damage] of [
      ["snapshots that are cut off", "truncate -s 100 version-2/snapshot.*"],
      ["snapshots with other bytes", "sed -i s/before/BEFORE/ version-2/snapshot.*"],
      ["an empty epoch file", ": >version-2/currentEpoch"],
      ["a myid that is no number", "echo x >myid"],
    ] as const
  ) {
    await furtherStep(test, `${what}: the server is repaired automatically`, async () => {
      const repaired = await Promise.all(THREE.map((host) => asides(site, host)));
      const host = THREE[repaired.findIndex((count) => count > 0)] ?? assert.fail();
      await lab.must(host, `systemctl stop zookeeper; cd ${DATA}; ${damage}`);
      await startAndFail(lab, host);
      site.forget();
      assert.match((await site.apply(config)).err, new RegExp(`rebuild ${host}[^]*repairWiped ${host}`));
      await site.mustBe(...THREE);
    });
  }
});

furtherTest(
  "damage and divergence are found in a static ensemble that does not allow `hash`",
  async (test) => {
    const logs = "/srv/txnlog";
    await using site = await Ensemble.up("zfstatic", 4, "static", "3.8", {
      jvm: `${OPTIONS.jvm} -Dorg.slf4j.simpleLogger.logFile=/var/lib/zookeeper/server.log`,
      dataLogDir: logs,
      settings: { "4lw.commands.whitelist": "srvr,conf" },
    });
    const { lab } = site;
    const config = site.config(THREE);
    const four = site.config([...THREE, "n4"]);
    for (const host of THREE) await lab.must(host, "install -d -o zookeeper /var/lib/zookeeper");
    await site.apply(config);
    await site.shell(["n1"], "create /lost x", "create /later x");

    await test.step(
      "damage that only the log file shows is repaired; placeholders are no obstacle",
      async () => {
        const host = await site.follower();
        await editLog(lab, host, "flip", "/later", logs);
        await lab.must(host, `touch ${DATA}/.keep ${DATA}/zookeeper.out`);
        await startAndFail(lab, host);
        assert.match((await site.apply(config)).err, new RegExp(`rebuild ${host}[^]*repairWiped ${host}`));
        assert.deepEqual([await asides(site, host), await asides(site, host, logs)], [1, 1]);
      },
    );

    await test.step("under load, equal data is never reported as different", async () => {
      await using _writer = await writer(lab, "n1");
      for (let run = 0; run < 5; run++) {
        const { out, err } = await site.quorate(four, "plan");
        assert.doesNotMatch(out + err, /S27|could not be compared/);
        assert.match(out + err, /add n4/);
        assert.deepEqual(await site.quorate(config, "apply"), { code: 0, out: "", err: "" });
      }
      assert.match(await site.shell(["n2"], "getAllChildrenNumber /"), /^\d{3,}$/m);
    });

    await test.step("a missing znode is found by the count, also under load", async () => {
      await site.shell(["n1"], "create /missing x", "create /after x");
      const host = await site.follower();
      await editLog(lab, host, "drop", "/missing", logs);
      await lab.must(host, "systemctl start zookeeper");
      await zkServe(lab, host);
      await until(
        "a run without changes finds it",
        async () => (await site.quorate(config, "apply")).code === 3,
        120_000,
      );
      site.forget();
      await using _writer = await writer(lab, await site.leader(THREE));
      await isRebuilt(site, config, four, host, /\d+ znodes/);
      assert.match(await site.shell([host], "get /missing"), /^x$/m);
    });

    await test.step("a host that accepts no connection on the election port gets no vote", async () => {
      const rules = THREE.map((to) => `ip rule add to ${site.address(to)} ipproto tcp sport 3888 blackhole`);
      await lab.must("n4", rules.join("\n"));
      assert.match((await site.apply(four, 3)).err, /S28 +n4 cannot get a vote: [^]*3888/);
      await site.mustBe(...THREE);
    });
  },
);

furtherTest(
  "the digests of healthy servers agree under load, after a repair, and between 3.8 and 3.9",
  async () => {
    await using site = await Ensemble.up("zfdigest", 3, "dynamic", "3.8", OPTIONS);
    await site.lab.add("n4", { zookeeper: "3.9" });
    await site.formed(THREE);
    await using _writer = await writer(site.lab, "n2");
    await site.lab.must("n1", `systemctl stop zookeeper; rm -r ${DATA}/version-2`);
    for (const hosts of [THREE, ["n1", "n2", "n4"], ["n2", "n3", "n4"]]) {
      assert.doesNotMatch((await site.apply(site.config(hosts))).err, /could not be compared/);
      await site.mustBe(...hosts);
    }
  },
);

furtherTest(
  "a diverged leader is rebuilt; a unit that requires a leader runs again after its restart",
  async () => {
    await using site = await Ensemble.up("zflead", 3, "dynamic", "3.8", OPTIONS);
    const { lab } = site;
    const config = await site.formed(THREE);
    await site.shell(["n1"], "create /missing x", "create /later x");
    // Of servers with the same zxid, the one with the highest id is elected.
    await editLog(lab, "n3", "drop", "/missing");
    await lab.must("n3", "systemctl start zookeeper");
    await zkServe(lab, "n3");
    await until("n3 leads", async () => {
      const leader = await site.leader(THREE);
      if (leader !== "n3") await lab.must(leader, "systemctl restart zookeeper");
      await zkServe(lab, ...THREE);
      return leader === "n3";
    }, 120_000);
    assert.match((await site.apply(site.config(["n2", "n3"]), 3)).err, /S27 +the data of n3 /);
    await site.exits(config, 0, "rebuild coordination n3");
    for (const host of THREE) assert.match(await site.shell([host], "get /missing"), /^x$/m, host);

    const leader = await site.leader(THREE);
    await lab.must(
      leader,
      `printf '%s\\n' '[Unit]' Requires=zookeeper.service '[Service]' 'ExecStart=/bin/sleep infinity' >/etc/systemd/system/client.service
systemctl daemon-reload; systemctl start client`,
    );
    await site.formed(THREE, { options: { settings: { maxClientCnxns: "70" } } });
    assert.equal(await lab.must(leader, "systemctl is-active client"), "active");
  },
);
