/** A server's files and its cache of transactions must never replace what the ensemble has committed. */
import assert from "node:assert/strict";
import { until, zkServe, zkWord } from "../hosts/mod.ts";
import { log, record } from "../unit/zookeeper/data_files.ts";
import { releaseTest } from "./scope.ts";
import { editLog, OPTIONS, THREE } from "./zookeeper_field_kit.ts";
import { DATA, Ensemble } from "./zookeeper_kit.ts";

const FILES = `${DATA}/version-2`;

async function systemctl(site: Ensemble, verb: string, ...hosts: readonly string[]): Promise<void> {
  await Promise.all(hosts.map((host) => site.lab.must(host, `systemctl ${verb} zookeeper`)));
}

/** The output of a command that ends with a refusal, perhaps after it has restarted other servers. */
async function refusalOf(
  site: Ensemble,
  config: string,
  command: string,
  ...args: string[]
): Promise<string> {
  const { code, out, err } = await site.quorate(config, command, ...args);
  assert.ok(code === 3 || code === 5, out + err);
  return out + err;
}

/**
 * Leaves the files of a leader n3 that has logged a write just before a power cut, and boots the servers in staggered order. n1 then
 * leads with a later epoch, but without a later write. Returns the znode of that write, which was never committed.
 */
async function bootWithUncommittedWrite(site: Ensemble): Promise<string> {
  const { lab } = site;
  const zxid = BigInt(/^Zxid: (\S+)/m.exec(await zkWord(lab, "n3", "srvr"))?.[1] ?? "") + 1n;
  await systemctl(site, "stop", ...THREE);
  const file = `${FILES}/log.${zxid.toString(16)}`;
  await lab.must("n3", `echo ${log(record(zxid)).toBase64()} | base64 -d >${file}; chown zookeeper ${file}`);
  await systemctl(site, "start", "n1", "n2");
  await zkServe(lab, "n1", "n2");
  await systemctl(site, "stop", "n2");
  await systemctl(site, "start", "n3");
  await zkServe(lab, "n1", "n3");
  await systemctl(site, "start", "n2");
  await zkServe(lab, ...THREE);
  assert.equal(await site.leader(THREE), "n1");
  return zxid.toString(16);
}

releaseTest(
  "with Quorate's units, a write that was never committed does not return after a restart",
  async () => {
    await using site = await Ensemble.up("zh-units", 3, "dynamic", "3.9", OPTIONS);
    await site.formed(THREE);
    const uncommitted = await bootWithUncommittedWrite(site);
    await site.shell(["n3"], "create /acknowledged x");

    await systemctl(site, "stop", ...THREE);
    await systemctl(site, "start", ...THREE);
    await zkServe(site.lab, ...THREE);
    const tree = await site.shell(["n3"], "ls /");
    assert.match(tree, /^\[acknowledged, quorate, zookeeper\]$/m, `without /${uncommitted}`);
  },
);

releaseTest(
  "a planned restart replays no stale record and no gap, and a rebuild cures both",
  async (test) => {
    const forced = { jvm: `${OPTIONS.jvm} -Dzookeeper.forceSnapshotSync=true` };
    await using site = await Ensemble.up("zh-forced", 3, "dynamic", "3.8", forced);
    const before = await site.formed(THREE);
    const config = site.config(THREE, { options: { settings: { forceSnapshotSync: "false" } } });

    await test.step("servers with forceSnapshotSync reach the safe state, and lose no write", async () => {
      const uncommitted = await bootWithUncommittedWrite(site);
      const client = await site.client();
      assert.match(await site.prints(before, 0, "status"), /set\s+forceSnapshotSync:\s+"false"/);
      const started = await site.lab.must("n3", "systemctl show -P MainPID zookeeper");
      assert.match(
        await refusalOf(site, config, "apply"),
        new RegExp(`${uncommitted}[^]*quorate\\s+rebuild\\s+coordination\\s+n3`),
      );
      assert.equal(await site.lab.must("n3", "systemctl show -P MainPID zookeeper"), started);

      await site.exits(config, 0, "rebuild coordination n3 --yes");
      await site.converges(config, ...THREE);
      assert.doesNotMatch(await site.prints(config, 0, "status"), /forceSnapshotSync/);
      await client.judged(THREE);
      for (const host of THREE) {
        assert.doesNotMatch(
          await site.shell([host], "ls /"),
          new RegExp(uncommitted),
        );
      }
    });

    await test.step("a server whose log lacks a write is not restarted", async () => {
      const host = await site.follower();
      await site.shell([host], "create /missing x", "create /later x");
      await editLog(site.lab, host, "drop", "/missing", DATA, "keepRunning");
      const refusal = await refusalOf(site, config, "restart", "coordination");
      assert.match(refusal, new RegExp(`has\\s+a\\s+gap[^]*quorate\\s+rebuild\\s+coordination\\s+${host}`));
      await site.exits(config, 0, `rebuild coordination ${host} --yes`);
      await site.exits(config, 0, "restart coordination");
      assert.equal(await site.driver.get(host, "/missing"), "x");
    });
  },
);

releaseTest("a leader that began as an observer sends complete data", async (test) => {
  /** With the default of 500, the writes of Quorate's other checks could hide the fault. */
  const CACHED = 1_500;
  const jvm = `${OPTIONS.jvm} -Dzookeeper.commitLogCount=${CACHED}`;
  const FOUR = [...THREE, "n4"];
  await using site = await Ensemble.up("zh-observer", 4, "dynamic", "3.8", { jvm });
  const { lab } = site;
  await site.formed(THREE);
  const other = await site.follower();
  const config = site.config(FOUR);

  /** An election among servers with the same data goes to the highest id. */
  const letNewServerLead = () =>
    until("n4 leads", async () => {
      const leader = await site.leader(FOUR);
      if (leader === "n4") return true;
      await systemctl(site, "restart", leader);
      await zkServe(lab, ...FOUR);
      return false;
    }, 180_000);

  await test.step("to a server that returns with data from before the promotion", async () => {
    await site.shell([other], "create /early x");
    await lab.must(other, `cp -a ${FILES} /root/earlier`);
    await site.shell([other], "create /kept x");
    await site.reaches(config, ...FOUR);
    await site.shell([other], "create /late x");
    await letNewServerLead();

    await lab.must(
      other,
      `systemctl stop zookeeper; rm ${FILES}/log.* ${FILES}/snapshot.*; cp -a /root/earlier/[ls]* ${FILES}/`,
    );
    await systemctl(site, "start", other);
    await zkServe(lab, other);
    assert.match(await site.shell([other], "ls /"), /^\[early, kept, late, quorate, zookeeper\]$/m);
  });

  await test.step("to a wiped server, after an operator has promoted it", async () => {
    const login = `addauth ${await lab.must(other, "cat /var/lib/quorate/coordination/super")}`;
    const becomes = async (role: string, mode: string) => {
      const server = `server.4=${site.address("n4")}:2888:3888:${role};0.0.0.0:2181`;
      await site.shell([other], login, `reconfig -add ${server}`);
      await until(`n4 is ${mode}`, async () => await site.mode("n4") === mode);
    };
    const write = (count: number) => site.shell([other], ...Array<string>(count).fill("set /early x"));
    await becomes("observer", "observer");
    // A snapshot empties the cache. The observer then caches what it has missed under the zxid -1, which is that of an empty server.
    for (const missed of [CACHED + 100, 20]) {
      await systemctl(site, "stop", "n4");
      await write(missed);
      await systemctl(site, "start", "n4");
      await until("n4 is observer", async () => await site.mode("n4") === "observer");
    }
    await becomes("participant", "follower");
    await write(2);
    await letNewServerLead();

    await lab.must(other, `systemctl stop zookeeper; rm -r ${DATA}`);
    await site.reaches(config, ...FOUR);
    assert.equal(await site.driver.get(other, "/kept"), "x");
  });
});
