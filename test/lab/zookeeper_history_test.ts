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

releaseTest(
  "a leader that began as an observer sends complete data to a server that was behind",
  async () => {
    const FOUR = [...THREE, "n4"];
    await using site = await Ensemble.up("zh-observer", 4, "dynamic", "3.8", OPTIONS);
    const { lab } = site;
    await site.formed(THREE);
    const behind = await site.follower();
    await site.shell([behind], "create /early x");
    await lab.must(behind, `cp -a ${FILES} /root/earlier`);
    await site.shell([behind], "create /kept x");
    await site.reaches(site.config(FOUR), ...FOUR);
    await site.shell([behind], "create /late x");

    // An election among servers with the same data goes to the highest id.
    await until("n4 leads", async () => {
      const leader = await site.leader(FOUR);
      if (leader === "n4") return true;
      await systemctl(site, "restart", leader);
      await zkServe(lab, ...FOUR);
      return false;
    }, 180_000);

    await systemctl(site, "stop", behind);
    await lab.must(behind, `rm ${FILES}/log.* ${FILES}/snapshot.*; cp -a /root/earlier/[ls]* ${FILES}/`);
    await systemctl(site, "start", behind);
    await zkServe(lab, behind);
    assert.match(await site.shell([behind], "ls /"), /^\[early, kept, late, quorate, zookeeper\]$/m);
  },
);
