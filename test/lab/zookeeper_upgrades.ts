/**
 * Upgrades ZooKeeper from 3.8 to 3.9 by packages, on real hosts while a client writes. Then a version that
 * does not start must be rolled back. Finally it upgrades to 3.10, after one server has been downgraded from
 * 3.10. Run it with `deno task upgrades --service zookeeper`, or `--service static` for static ensembles.
 *
 * @module
 */
import assert from "node:assert/strict";
import { cached, debianPackages, laterZooKeeper, repacked, until } from "../hosts/mod.ts";
import { ZooKeeperDriver } from "../drivers/zookeeper.ts";
import { setup } from "../hosts/setup.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const ELECTIONS = 7;
const JARS = "usr/share/java";
/** Puts the jars of a later Debian in place of a package's own. */
const later = (layer: string): string =>
  `if [ -e ${JARS}/zookeeper.jar ]; then rm ${JARS}/zookeeper*; cp -RP ${cached(layer)}/* ${JARS}/; fi`;
/** Jars that have the name of a version, and no classes. */
const broken = `if [ -e ${JARS}/zookeeper.jar ]; then
  rm ${JARS}/zookeeper*; echo none >${JARS}/zookeeper-3.9.99.jar; ln -s zookeeper-3.9.99.jar ${JARS}/zookeeper.jar
fi`;

export async function zookeeperUpgrades(membership: "dynamic" | "static"): Promise<void> {
  await using site = await Ensemble.up(`zkup-${membership}`, 3, membership);
  const hosts = site.lab.hosts.map((h) => h.name);
  const { dir } = site.lab;
  const from = `${dir}/debian`;
  await laterZooKeeper("3.9")?.provide();
  await setup("3.4", "3.10");
  const archives = {
    "3.8.0": await debianPackages(from, "zookeeper", "libzookeeper-java"),
    "3.9.6": await repacked(from, `${dir}/next`, "3.9.6", later("zookeeper-3.9")),
    "3.10.0": await repacked(from, `${dir}/newest`, "3.10.0", later("zookeeper-3.10.0")),
    "3.9.99": await repacked(from, `${dir}/bad`, "3.9.99", broken),
  };
  const config = (version?: string, policy = {}) =>
    site.config(hosts, {
      policy,
      version,
      options: {
        archives,
        classPath:
          `/etc/zookeeper/conf:/usr/share/java/zookeeper-jute.jar:/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar`,
      },
    });
  const versions = () => Promise.all(hosts.map(async (host) => (await site.version(host)).split("-")[0]));
  const all = (version: string) => hosts.map(() => version);

  const applied = (wanted: string) => site.applied(wanted, 300_000);

  /**
   * A run is killed after the installation on the first host, and the operator asks for the former version
   * again.
   */
  const givenUp = async () => {
    await site.killApplyAt(config("3.9.6"), /"event":"stepDone"[^\n]*"install:n\d/, 300_000);
    // Allow a downgrade, because the restart may already have begun.
    await applied(config("3.8.0", { upgrade: { downgrade: true } }));
    for (const host of hosts) {
      const left = await site.lab.must(host, `ls -R /${JARS} /var/lib/quorate`);
      assert.doesNotMatch(left, /zookeeper-3\.9\.6|former/, "nothing of the upgrade is left");
    }
    assert.deepEqual(await versions(), all("3.8.0"));
    console.log("an upgrade that was given up after its first installation has left nothing");
  };

  await applied(config());
  assert.deepEqual(await versions(), all("3.8.0"));
  const driver = new ZooKeeperDriver(site.lab, { answerMs: 1_000 });
  /** Measures how long no write is acknowledged when the leader is killed. */
  const election = async (): Promise<number> => {
    await using writes = await driver.writer(20);
    await writes.goesOn("at first");
    const leader = await site.leader(hosts);
    await site.lab.must(leader, "systemctl kill -s KILL zookeeper");
    await writes.goesOn("after an election");
    const { stallMs } = await writes.judged([hosts.find((host) => host !== leader) ?? leader]);
    await applied(config());
    return stallMs;
  };
  const elections: number[] = [];
  while (elections.length < ELECTIONS) elections.push(await election());
  await givenUp();
  await using writer = await driver.writer(20);
  await writer.goesOn("before the upgrade");
  await applied(config("3.9.6"));
  assert.deepEqual(await versions(), all("3.9.6"));
  for (const host of hosts) {
    assert.doesNotMatch(await site.lab.must(host, "ls -R /var/lib/quorate"), /former|zookeeper-3/);
  }
  await writer.goesOn("after the upgrade");
  const { acknowledged, stallMs } = await writer.judged(["n1"]);
  const one = elections.reduce((sum, ms) => sum + ms, 0) / elections.length;
  console.log(
    `${acknowledged} writes acknowledged, none lost, longest stall ${stallMs} ms: ${
      (stallMs / one).toFixed(2)
    } times ` +
      `the mean of the elections before (${elections.join(", ")} ms)`,
  );
  await site.mustBe(...hosts);
  console.log(`3 servers of a ${membership} ensemble run 3.9.6`);
  const { err } = await site.apply(config("3.9.99"), 1);
  assert.match(err, /undid restart:n\d: n\d: .*zk_put_back/);
  // systemd reports a server as active before it listens.
  await until("all serve again", () => site.mustBe(...hosts).then(() => true, () => false), 120_000);
  assert.deepEqual(await versions(), all("3.9.6"));
  const again = await site.apply(config("3.9.99"), 3);
  assert.match(again.err, /ZooKeeper 3\.9\.99 did not work on n\d/);
  console.log("one server could not start 3.9.99, and runs 3.9.6 again");

  await using lastWriter = await driver.writer(20);
  await lastWriter.goesOn("before 3.10");
  await site.killApplyAt(config("3.10"), /"event":"stepDone"[^\n]*"works:n\d/, 300_000);
  assert.ok((await versions()).includes("3.10.0"));
  await lastWriter.goesOn("with two versions");
  await applied(config("3.9.6", { upgrade: { downgrade: true } }));
  assert.deepEqual(await versions(), all("3.9.6"));
  await applied(config("3.10"));
  assert.deepEqual(await versions(), all("3.10.0"));
  await lastWriter.goesOn("on 3.10");
  const result = await lastWriter.judged(["n1"]);
  console.log(`3 servers run 3.10.0: ${result.acknowledged} writes acknowledged, none lost`);
}
