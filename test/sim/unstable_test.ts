/** S30 for each simulated plugin: elections and exits between two checks are found, and planned work causes no false alarm. */
import assert from "node:assert/strict";
import type { Adapter } from "../conformance/adapter.ts";
import { simulatedAdapters } from "../conformance/adapters/simulated.ts";
import { staticZooKeeper } from "../conformance/adapters/zookeeper.ts";
import { Simulator } from "../conformance/simulator.ts";

const THREE = ["n1", "n2", "n3"];
const policy = { stabilize: "5s", deadAfter: "0s" };

class Cluster extends Simulator {
  static async formed(
    adapter: Adapter,
    version = adapter.simulator.versions.at(-1),
    members = THREE,
  ): Promise<Cluster> {
    const cluster = new Cluster(adapter, version);
    await cluster.reset();
    cluster.configure(members, { policy });
    await cluster.exits(0, "apply");
    return cluster;
  }
  async exits(expected: number, line: string): Promise<string> {
    const { code, text } = await this.run(line.split(" "));
    assert.equal(code, expected, `${line}: ${text}`);
    return text;
  }
  async staysStable(line: string): Promise<void> {
    assert.doesNotMatch(await this.exits(0, line) + await this.exits(0, "status"), /unstable/);
  }
  async stallLeader(): Promise<void> {
    const leader = await this.leader(this.hosts);
    await this.cause("frozen", leader);
    await this.leader(this.hosts);
    await this.end("frozen", leader);
  }
}

for (const adapter of simulatedAdapters) {
  const { name, lacks, simulator: { versions } } = adapter;

  Deno.test(`${name}: elections between two checks hold up planned work, but no repair`, async () => {
    const cluster = await Cluster.formed(adapter);
    for (let stalls = 0; stalls < 4; stalls++) await cluster.stallLeader();
    assert.match(await cluster.exits(3, "status --check"), /unstable: [48] elections/);
    assert.match(await cluster.exits(3, "restart"), /"rule":"S30","name":"instability"/);
    await cluster.exits(3, "maintain n2");
    await cluster.cause("crashed", "n3");
    assert.match(await cluster.exits(0, "apply"), /repairCrashed/);
    await cluster.exits(3, "restart");
    // Each command lets 20 s pass.
    for (let checks = 0; checks < 45; checks++) await cluster.exits(0, "apply");
    await cluster.staysStable("restart");
  });

  Deno.test(`${name}: the third crash of a member makes the service unstable`, async () => {
    const cluster = await Cluster.formed(adapter);
    for (const isUnstable of [false, false, true]) {
      await cluster.cause("crashed", "n3");
      assert.equal(/unstable: [^"]*3 exits of n3/.test(await cluster.exits(0, "apply")), isUnstable);
    }
  });

  Deno.test(`${name}: restarts, maintenance, one crash, an upgrade and a recovery cause no alarm`, async () => {
    const cluster = await Cluster.formed(adapter, versions[0]);
    await cluster.cause("crashed", await cluster.leader(THREE));
    await cluster.staysStable("apply");
    for (let round = 0; round < 4; round++) await cluster.staysStable("restart");
    for (let round = 0; round < 4; round++) {
      const leader = await cluster.leader(THREE);
      await cluster.staysStable(`maintain ${leader}`);
      await cluster.staysStable(`maintain ${leader} --done`);
    }
    for (let round = 0; round < 4; round++) {
      const leader = await cluster.leader(THREE);
      await cluster.cause("stopped", leader);
      await cluster.leader(THREE);
      await cluster.cause("startedByHand", leader);
      await cluster.staysStable("apply");
    }
    for (const version of lacks.upgrade ? [] : versions.slice(1)) {
      cluster.configure(THREE, { policy, version });
      await cluster.staysStable("apply");
    }
    if (lacks.recover) return;
    for (const node of ["n2", "n3"]) await cluster.cause("wiped", node);
    await cluster.staysStable("recover simulated --yes");
    await cluster.staysStable("apply");
  });
}

Deno.test("a static ensemble finishes the removal of a dead server while it is unstable", async () => {
  const staying = ["n1", "n2", "n4", "n5"];
  const cluster = await Cluster.formed(staticZooKeeper, undefined, [...staying, "n3"]);
  for (let stalls = 0; stalls < 4; stalls++) {
    await cluster.stallLeader();
    await cluster.exits(0, "apply");
  }
  assert.match(await cluster.exits(3, "status --check"), /unstable/);
  await cluster.cause("poweredOff", "n3");
  cluster.configure(staying, { policy });
  await cluster.killAfter("remove:n3");
  assert.match(await cluster.exits(0, "apply"), /repairConfig/);
  await cluster.mustBe(staying);
  cluster.configure(staying, { policy, options: { settings: { tickTime: "3000" } } });
  assert.match(await cluster.exits(3, "apply"), /"rule":"S30","name":"instability"/);
});
