/** The properties of Kafka's controllers on real hosts, only with `--long`. */
import assert from "node:assert/strict";
import { Controllers } from "./kafka_kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

furtherTest("the properties of controllers follow the config", async (test) => {
  await using site = await Controllers.up("kafka-drift", 3, "4.4");
  const { lab, properties, unit } = site;
  const KEY = "num.io.threads";
  const TWO = ["n1", "n2"];
  const on = (hosts: readonly string[], command: string) =>
    Promise.all(hosts.map((host) => lab.must(host, command)));
  const values = (key: string, hosts = THREE) => on(hosts, `sed -n 's/^${key}=//p' ${properties}`);
  const pids = (hosts = THREE) => on(hosts, `systemctl show -p MainPID --value ${unit}`);
  const withValue = (value: string, members = THREE) =>
    site.config(members, { options: { settings: { [KEY]: value } } });
  await site.formed(THREE);

  await test.step("a new value restarts each controller", async () => {
    const before = await pids();
    const config = withValue("3");
    await site.apply(config);
    assert.deepEqual(await values(KEY), ["3", "3", "3"]);
    assert.ok((await pids()).every((pid, at) => pid !== before[at]));
    await site.mustBeSteady(config);
  });

  await test.step("a value with which a controller does not start is taken back", async () => {
    await site.apply(
      site.config(THREE, { options: { settings: { [KEY]: "many" } }, policy: { startCheck: false } }),
      1,
    );
    assert.deepEqual(await values(KEY), ["3", "3", "3"]);
    site.forget();
    await site.converges(withValue("3"), ...THREE);
  });

  await test.step("the bootstrap servers follow the voters without a restart", async () => {
    const before = await pids(TWO);
    const servers = TWO.map((host) => `${site.address(host)}:9093`).join();
    await site.reaches(withValue("3", TWO), ...TWO);
    assert.deepEqual(await values("controller.quorum.bootstrap.servers", TWO), [servers, servers]);
    assert.deepEqual(await pids(TWO), before);
  });

  await test.step("the removed controller is no longer registered", async () => {
    const list = `kafka-cluster.sh list-endpoints --bootstrap-controller ${site.address("n1")}:9093`;
    assert.deepEqual((await lab.must("n1", list)).match(/^300\d/gm)?.sort(), ["3001", "3002"]);
  });
});
