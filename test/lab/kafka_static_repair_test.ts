/** Wiped and lost voters of a static quorum are repaired by a confirmed command, on real hosts, only with `--long`. */
import assert from "node:assert/strict";
import { SAMPLES } from "../unit/kafka-kraft/samples.ts";
import { Controllers } from "./kafka_kit.ts";
import { THREE } from "./managed.ts";
import { furtherTest } from "./scope.ts";

const CLUSTER = "staticClusterOfKafka0A";

furtherTest("a static voter is repaired after a confirmation", async (test) => {
  await using site = await Controllers.up("kafka-repair", 4, "3.9");
  const { lab, unit, data, properties } = site;
  const MOVED = ["n1", "n2", "n4"];
  const list = (hosts: readonly string[]) =>
    hosts.map((host, at) => `300${at + 1}@${site.address(host)}:9093`).join();
  const file = (host: string) => lab.must(host, `cat ${properties}`);
  await Promise.all(THREE.map((host, at) =>
    lab.must(
      host,
      `set -e; mkdir -p /etc/kafka ${data}
      printf '%s\\n' process.roles=controller node.id=300${
        at + 1
      } controller.listener.names=CONTROLLER log.dirs=${data} \\
        listeners=CONTROLLER://${site.address(host)}:9093 controller.quorum.voters=${
        list(THREE)
      } >${properties}
      printf '%s\\n' [Service] 'ExecStart=/opt/kafka/bin/kafka-server-start.sh ${properties}' SuccessExitStatus=143 \\
        [Install] WantedBy=multi-user.target >/etc/systemd/system/${unit}.service
      kafka-storage.sh format -t ${CLUSTER} -c ${properties}; systemctl enable --now ${unit}`,
      { timeoutMs: 180_000 },
    )
  ));
  await site.leader(THREE);
  const config = site.config(THREE);
  await site.applied(config);
  assert.ok(await site.note("n1", "kept"));

  await test.step("a wiped leader waits for the confirmation, and keeps its file", async () => {
    const host = await site.leader(THREE);
    const before = await file(host);
    await lab.must(host, `systemctl stop ${unit} && find ${data} -mindepth 1 -delete`);
    await site.leader(THREE.filter((one) => one !== host));
    await site.refuses(config, "S22", new RegExp(`quorate rebuild metadata ${host} --yes`));
    await site.exits(config, 3, `rebuild metadata ${host}`);
    assert.match(await site.prints(config, 0, `rebuild metadata ${host} --yes --dry-run`), /after data loss/);
    assert.equal(await lab.must(host, `ls -A ${data}`), "");
    await site.exits(config, 0, `rebuild metadata ${host} --yes`);
    assert.ok((await site.noted(host)).has("kept"));
    assert.equal(await file(host), before);
    await site.mustBeSteady(config);
  });

  const setList = (host: string, voters: string) =>
    lab.must(
      host,
      `sed -i 's/^controller.quorum.voters=.*/controller.quorum.voters=${voters}/' ${properties}`,
    );
  const itself = (host: string): string => `300${host[1]}@${site.address(host)}:9093`;

  await test.step("a voter with a shorter list is reported, and no other voter is stopped", async () => {
    const leader = await site.leader(THREE);
    const [short = "", other = ""] = THREE.filter((host) => host !== leader);
    await setList(short, `${itself(short)},${itself(leader)}`);
    await lab.must(short, `systemctl restart ${unit}`);
    await site.driver.replicate(THREE);
    const status = await site.prints(config, 3, "status --check");
    assert.doesNotMatch(status, /do not restart/);
    assert.match(status, new RegExp(`${short}: .*lists the voters 300., 300., but the leader counts`));
    assert.match(
      await site.prints(config, 3, `maintain ${other}`),
      /controller.quorum.voters has the voters/,
    );
    await setList(short, list(THREE));
    await site.exits(config, 0, "restart metadata");
  });

  await test.step("a voter that lists only itself is not started, and gets the leader's list after a wipe", async () => {
    const host = await site.follower();
    await lab.must(host, `systemctl stop ${unit}`);
    await setList(host, itself(host));
    await site.refuses(config, "S22", /could\s+give\s+two\s+leaders/);
    await lab.must(host, `find ${data} -mindepth 1 -delete`);
    await site.exits(config, 0, `rebuild metadata ${host} --yes`);
    assert.ok((await file(host)).includes(`voters=${list(THREE)}`));
    await site.driver.replicate(THREE);
  });

  await test.step("a voter with data gets a new copy", async () => {
    const host = await site.follower();
    const id = await site.memberId(host);
    await site.exits(config, 0, `rebuild metadata ${host} --yes`);
    assert.notEqual(await site.memberId(host), id);
    assert.ok((await site.noted(host)).has("kept"));
  });

  const moved = site.config(MOVED, { options: { ids: { n1: "3001", n2: "3002", n3: "3003" } } });
  await test.step("a host with a sample takes the id of a lost one, and the others get its address", async () => {
    await lab.must("n4", `mkdir -p /etc/kafka; cat >${properties}`, { stdin: SAMPLES.controller });
    const advice = await site.prints(moved, 3, "apply");
    assert.match(advice.replaceAll(/\s+/g, " "), /Alternatively, power off n3 for good/);
    await lab.kill("n3");
    await site.leader(["n1", "n2"]);
    await site.refuses(site.config(MOVED), "S22", /n4 needs the node\.id of n3/);
    await site.refuses(moved, "S22", /never start Kafka again[^]*every broker/);
    assert.match(await site.prints(moved, 0, "rebuild metadata n4 --yes --dry-run"), /replace n3/);
    await site.exits(moved, 0, "rebuild metadata n4 --yes");
    assert.ok((await site.noted("n4")).has("kept"));
    for (const host of MOVED) assert.ok((await file(host)).includes(`voters=${list(MOVED)}`), host);
  });

  await test.step("the lost host is fenced if it returns", async () => {
    await lab.boot("n3");
    await site.applied(moved);
    assert.deepEqual((await site.running()).map(({ name }) => name), MOVED);
    assert.ok((await site.noted("n4")).has("kept"));
    await site.mustBeSteady(moved);
  });
});
