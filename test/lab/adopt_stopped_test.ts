/** A cluster is adopted while one of its members is not running. Source: https://github.com/etcd-io/etcd/issues/2780 */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { Manager } from "../explore/manager.ts";
import { programAt } from "../explore/program.ts";
import { simplest } from "../explore/scenario.ts";
import { services } from "../explore/services.ts";
import { furtherTest } from "./scope.ts";

for (const [name, service] of Object.entries(services)) {
  furtherTest(`${name}: a stopped member is adopted, and starts again with its data`, async () => {
    const cluster = await service.up({ name: "adopt-stopped", hosts: 3 }, simplest(name).setUp);
    await using lab = cluster.lab;
    await cluster.start();
    const data = () => lab.must("n3", `stat -c %i ${cluster.dataDirs("n3").join(" ")}`);
    const serves = (host: string) =>
      until(`${host} serves`, async () => await cluster.ask(host) !== undefined, 120_000);
    const before = await data();
    await lab.must("n3", `systemctl stop ${cluster.unit("n3")}`);
    await serves("n1");

    using manager = new Manager(lab, await programAt(), cluster.name, console.log);
    await lab.must("n3", `systemctl -q disable ${cluster.unit("n3")}`);
    await manager.run("init", "--from", "n1", ...cluster.initOptions);
    assert.match(
      Deno.readTextFileSync(manager.config),
      /n3: .*NOT RUNNING, so its options come from its unit/,
    );
    manager.set(["policy.stabilize", "0s"]);
    // A disabled unit may be a leftover with an old copy of the data, which must not vote.
    assert.match((await manager.runOnce()).text, /n3 is stopped and disabled/);
    await lab.must("n3", `systemctl -q enable ${cluster.unit("n3")}`);
    let end = await manager.runOnce();
    for (let runs = 1; runs < 4 && !["converged", "steady"].includes(end.outcome); runs++) {
      end = await manager.runOnce();
    }
    assert.match(end.text, /^(converged|steady)/);
    await serves("n3");
    assert.equal(await data(), before, "the data was not set aside");
  });
}
