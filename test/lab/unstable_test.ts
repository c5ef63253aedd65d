/** S30 on real hosts: elections and exits between two checks are found, and planned work causes no false alarm. */
import assert from "node:assert/strict";
import { etcdArchive, until } from "../hosts/mod.ts";
import { cephAdapter } from "../conformance/adapters/ceph.ts";
import { etcdAdapter } from "../conformance/adapters/etcd.ts";
import { kafkaAdapter } from "../conformance/adapters/kafka.ts";
import { metadAdapter } from "../conformance/adapters/metad.ts";
import { dynamicZooKeeper } from "../conformance/adapters/zookeeper.ts";
import { Site } from "./kit.ts";
import { editConfig, type Managed, THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

const signal = (site: Managed, host: string, name: string): Promise<string> =>
  site.lab.must(host, `systemctl kill --kill-who=main -s ${name} ${site.unitOn(host)}`);

const serves = (site: Managed, host: string): Promise<unknown> =>
  until(`${host} serves`, () => site.note(host, crypto.randomUUID()), 120_000);

async function stallLeader(site: Managed): Promise<void> {
  const leader = await site.leader(THREE);
  await signal(site, leader, "STOP");
  const others = THREE.filter((host) => host !== leader);
  await until("another member leads", async () => await site.leader(others) !== leader, 120_000);
  await signal(site, leader, "CONT");
  await serves(site, leader);
}

/** Runs a command with an empty state directory. */
async function asOtherManager(site: Managed, config: string, line: string): Promise<string> {
  await Deno.rename(site.state, `${site.state}.kept`);
  const output = await site.prints(config, 0, line);
  await site.lab.exec(["rm", "-rf", site.state]);
  await Deno.rename(`${site.state}.kept`, site.state);
  return output;
}

/** The elections that the history has, after one more check. */
async function elections(site: Managed, config: string): Promise<number> {
  await site.applied(config);
  const journal = await site.prints(config, 0, "journal");
  assert.doesNotMatch(journal, /is\sunstable/);
  return [...journal.matchAll(/ (\d+) election/g)].reduce((sum, [, count]) => sum + Number(count), 0);
}

/** The Java services of the test hosts log only warnings. From their next start on, they log elections as usual. */
function logElections(site: Managed): Promise<unknown> {
  const flags = ["kafka.raft.QuorumState", "zookeeper.server.quorum.Leader"]
    .map((logger) => `-Dorg.slf4j.simpleLogger.log.org.apache.${logger}=info`);
  return site.lab.each(THREE, `systemctl set-environment JAVA_TOOL_OPTIONS='${flags.join(" ")}'`);
}

// A new manager ignores the elections right after the restart and the crash, so fast services need more
// stalls.
const services = [
  { adapter: etcdAdapter({ etcd: "3.4" }), stalls: 16, hasLogs: true, test: furtherTest },
  { adapter: cephAdapter(), stalls: 4, hasLogs: true, test: furtherTest },
  { adapter: dynamicZooKeeper, stalls: 6, hasLogs: true, test: furtherTest },
  { adapter: kafkaAdapter("3.9"), stalls: 9, hasLogs: true, test: furtherTest },
  { adapter: metadAdapter, stalls: 4, hasLogs: false, test: furtherTest },
];

for (const { adapter, stalls, hasLogs, test } of services) {
  test(`${adapter.name}: stalls of the leader make it unstable, but a rolling restart and a crash do not`, async () => {
    await using site = await adapter.up(3);
    await logElections(site);
    const config = await site.formed(THREE);
    await asOtherManager(site, config, `restart ${site.service}`);
    assert.equal(await elections(site, config), 0);
    const leader = await site.leader(THREE);
    await signal(site, leader, "KILL");
    await site.leader(THREE);
    await elections(site, config);
    assert.match(await site.prints(config, 0, "journal"), /1 exit of n\d \(killed with SIGKILL\)/);

    for (let done = 0; done < stalls; done++) await stallLeader(site);
    await site.applied(config);
    assert.match(await site.prints(config, 3, "status --check"), /unstable: .*\d+\selections/s);
    assert.match(await site.prints(config, 0, "journal"), /^Incident .*: unstable$/m);
    editConfig(config, (service) => service.policy.stabilize = "5s");
    assert.match(await site.prints(config, 3, `restart ${site.service}`), /--accept\sS30/);
    if (hasLogs) assert.match(await asOtherManager(site, config, "status"), /unstable: .*\d+\selections/s);
  });
}

furtherTest(
  "a cut-off etcd 3.4 member, an upgrade and a recovery send no alert, and repeated exits send one",
  async () => {
    await using site = await Site.up("unstable", { hosts: 3, etcd: "3.4" });
    const { lab } = site;
    const config = await site.formed(THREE, { policy: { deadAfter: "0s" } });
    const follower = await site.follower();
    await lab.cut(follower);
    await lab.awaits(follower, `[ $(journalctl -u ${site.unit} | grep -c 'became candidate') -ge 10 ]`);
    await lab.heal(follower);
    await serves(site, follower);
    const afterCut = await elections(site, config);
    assert.ok(afterCut > 0);

    const archives = { "3.5.33": await etcdArchive("3.5.33", lab.dir) };
    await site.applied(site.config(THREE, { version: "3.5.33", options: { archives } }));

    for (const host of ["n2", "n3"]) {
      await lab.must(
        host,
        `systemctl stop ${site.unit}; rm -r ${site.data}/member`,
      );
    }
    await site.exits(config, 0, `recover ${site.service} --yes-lose-writes`);
    assert.equal(await elections(site, config), afterCut);

    const [alerts, metrics] = [`${lab.dir}/alerts`, `${lab.dir}/quorate.prom`];
    editConfig(config, (_, all) =>
      Object.assign(all, {
        alerts: { command: ["/usr/bin/tee", "-a", alerts] },
        metrics: { textfile: metrics },
      }));
    for (const crashes of [3, 1]) {
      for (let done = 0; done < crashes; done++) {
        await signal(site, "n3", "KILL");
        await serves(site, "n3");
      }
      await site.applied(config);
    }
    await site.exits(
      editConfig(config, (service) => service.policy.stabilize = "5s"),
      3,
      `restart ${site.service}`,
    );
    assert.match(
      JSON.parse(Deno.readTextFileSync(alerts)).text,
      /3 exits of n3 \(the last: killed with SIGKILL\)/,
    );
    assert.match(Deno.readTextFileSync(metrics), /^quorate_unstable\S+ 1$/m);
    assert.match(await site.prints(config, 0, "status -o html"), /class="sign exit"/);
  },
);
