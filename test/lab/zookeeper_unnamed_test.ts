/** An ensemble is adopted while one of its servers is down, and so cannot say whose data it has. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { Manager } from "../explore/manager.ts";
import { programAt } from "../explore/program.ts";
import { simplest } from "../explore/scenario.ts";
import type { Cluster } from "../explore/types.ts";
import { zookeeper } from "../explore/zookeeper.ts";
import { furtherTest } from "./scope.ts";

/** `fault` comes before the adoption, and `then` after it. */
function afterFault(
  name: string,
  { membership, hosts }: { readonly membership: string; readonly hosts: number },
  fault: (cluster: Cluster) => Promise<unknown>,
  then: (cluster: Cluster, manager: Manager) => Promise<void>,
): void {
  furtherTest(name, async () => {
    const cluster = await zookeeper.up({ name: "zk-unnamed", hosts }, {
      ...simplest("zookeeper").setUp,
      membership,
    });
    await using lab = cluster.lab;
    await cluster.start();
    await fault(cluster);
    using manager = new Manager(lab, await programAt(), cluster.name, console.log);
    await manager.run("init", "--from", "n1", ...cluster.initOptions);
    manager.set(["policy.stabilize", "0s"], ["policy.deadAfter", "2s"], ["ssh.connectTimeout", "4s"]);
    await then(cluster, manager);
  });
}

const serves = (cluster: Cluster, host: string) =>
  until(`${host} serves`, async () => await cluster.ask(host) !== undefined, 120_000);

async function replacesN3(cluster: Cluster, manager: Manager): Promise<void> {
  manager.set(["nodes.n4.host", cluster.address("n4")], ["members", ["n1", "n2", "n4"]]);
  assert.match((await manager.runOnce()).text, /^converged/);
  const voters = (await cluster.ask("n4"))?.members.filter((m) => m.voter).map((m) => m.host);
  assert.deepEqual(voters?.sort(), ["n1", "n2", "n4"]);
}

async function mustBeRetired(cluster: Cluster): Promise<void> {
  const [data] = cluster.dataDirs("n3");
  await cluster.lab.must("n3", `! pgrep -x java && ls ${data}.quorate-*-3/version-2/snapshot.*`);
}

afterFault(
  "a host that returns after init restores the quorum with its data",
  { membership: "static", hosts: 3 },
  async (cluster) => {
    const { lab } = cluster;
    await lab.kill("n3");
    await lab.each(["n1", "n2"], `systemctl stop ${cluster.unit("n1")}`);
    await lab.must("n2", `find ${cluster.dataDirs("n2").join(" ")} -mindepth 1 -delete`);
  },
  async (cluster, manager) => {
    assert.match((await manager.runOnce()).text, /^quorumLost: .*fix: bring server.3 back/);
    await cluster.lab.boot("n3");
    assert.match((await manager.runOnce()).text, /quorate rebuild zookeeper n2/);
    for (const host of ["n1", "n3"]) await serves(cluster, host);
  },
);

afterFault(
  "a dead host is replaced once its loss is confirmed, and is retired when it returns",
  { membership: "dynamic", hosts: 4 },
  async (cluster) => {
    await cluster.lab.kill("n3");
    await until(
      "n1 or n2 leads",
      async () => (await cluster.ask("n1"))?.leads === true || (await cluster.ask("n2"))?.leads === true,
      120_000,
    );
  },
  async (cluster, manager) => {
    // `init` has not seen the host's name, so the node is named after its server id.
    assert.match((await manager.runOnce()).text, /^refused: .*set options.goneServers: { server.3: "3" }/);
    manager.set(["options.goneServers", { "server.3": "3" }]);
    await replacesN3(cluster, manager);
    await cluster.lab.boot("n3");
    assert.match((await manager.runOnce()).text, /^converged/);
    await mustBeRetired(cluster);
  },
);

afterFault(
  "a stopped server of a static ensemble is replaced",
  { membership: "static", hosts: 4 },
  async (cluster) => {
    await cluster.lab.must("n3", `systemctl disable -q --now ${cluster.unit("n3")}`);
    await serves(cluster, "n1");
  },
  async (cluster, manager) => {
    await replacesN3(cluster, manager);
    await mustBeRetired(cluster);
  },
);
