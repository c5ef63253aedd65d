/** A playbook makes an upgrade wait, the upgrade then pauses after its canary, and a repair keeps the canary's version. */
import assert from "node:assert/strict";
import { cached, debianPackages, laterZooKeeper, repacked } from "../hosts/mod.ts";
import { DATA, Site } from "./kit.ts";
import { editConfig, THREE } from "./managed.ts";
import { furtherTest, releaseTest } from "./scope.ts";
import { Upgrades } from "./upgrade_kit.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const BINARY = "/usr/bin/etcd";

const playbookOf = (lockFile: string): string => `
import { answers, management, notNow, sh, withHooks } from "quorate";
import { etcdPlaybook } from "quorate/plugins/etcd";

export default withHooks(etcdPlaybook, {
  beforeChange: () => [notNow("the import is running", answers(sh\`test -e ${lockFile}\`, management))],
});
`;

releaseTest("an upgrade waits for the playbook, and then for the operator", async (test) => {
  await using site = await Site.up("canary", { hosts: 3, etcd: "3.5" });
  const { lab } = site;
  const upgrades = new Upgrades(site);
  const lockFile = `${lab.dir}/import.lock`;
  await site.applied(await upgrades.config());
  const [old = ""] = await upgrades.versions();
  await lab.each(upgrades.hosts, `cp ${BINARY} /root/etcd`);
  Deno.writeTextFileSync(`${lab.dir}/playbook.ts`, playbookOf(lockFile));
  const config = editConfig(
    await upgrades.config("3.5.33", {}, { upgrade: { pause: "after-first" } }),
    (service) => service.playbook = "./playbook.ts",
  );
  const said = async (code: number, line: string): Promise<string> =>
    (await site.prints(config, code, line)).replaceAll(/\s+/g, " ");

  await test.step("`notNow` is a wait with its reason", async () => {
    Deno.writeTextFileSync(lockFile, "");
    assert.match(await said(5, "apply"), /waits for the playbook: the import is running/);
    assert.match(await said(0, "status --check"), /the import is running/);
    assert.match(await said(0, "plan"), /the import is running/);
    await upgrades.mustRun(old);
    Deno.removeSync(lockFile);
  });

  await test.step("the upgrade stops after one member", async () => {
    assert.match(await said(5, "apply"), /waits while n\d tests it/);
    assert.deepEqual((await upgrades.versions()).toSorted(), [old, old, "3.5.33"]);
  });

  await test.step("the canary's host gets the old binary back and loses its data", async () => {
    const before = await upgrades.versions();
    const canary = upgrades.hosts[before.indexOf("3.5.33")] ?? "";
    await lab.must(
      canary,
      `systemctl stop etcd; rm -rf ${DATA}/*; cp --remove-destination /root/etcd ${BINARY}`,
    );
    Deno.writeTextFileSync(lockFile, "");
    assert.match(await said(0, "plan"), /it ran 3\.5\.33 in the paused upgrade/);
    await said(5, "apply");
    assert.deepEqual(await upgrades.versions(), before);
  });
});

furtherTest("a ZooKeeper canary gets its packages back before it joins again", async () => {
  await using site = await Ensemble.up("zkcanary", 3, "dynamic");
  const { lab } = site;
  const from = `${lab.dir}/debian`;
  await laterZooKeeper("3.9")?.provide();
  const jars = "usr/share/java";
  const laterJars = `if [ -e ${jars}/zookeeper.jar ]; then rm ${jars}/zookeeper*; ` +
    `cp -RP ${cached("zookeeper-3.9")}/* ${jars}/; fi`;
  const archives = {
    "3.8.0": await debianPackages(from, "zookeeper", "libzookeeper-java"),
    "3.9.6": await repacked(from, `${lab.dir}/next`, "3.9.6", laterJars),
  };
  const classPath = ["zookeeper-jute", "zookeeper", "slf4j-simple"].map((jar) => `/${jars}/${jar}.jar`);
  const options = { archives, classPath: ["/etc/zookeeper/conf", ...classPath].join(":") };
  const versions = () => Promise.all(THREE.map(async (host) => (await site.version(host)).split("-")[0]));
  await site.applied(site.config(THREE, { options }));

  const config = site.config(THREE, {
    options,
    version: "3.9.6",
    policy: { upgrade: { pause: "after-first" } },
  });
  await site.apply(config, 5);
  const before = await versions();
  assert.deepEqual(before.toSorted(), ["3.8.0", "3.8.0", "3.9.6"]);

  const canary = THREE[before.indexOf("3.9.6")] ?? "";
  for (const { name } of Deno.readDirSync(from)) {
    if (!name.endsWith(".deb")) continue;
    await lab.must(canary, `cat >/srv/${name}`, { stdin: Deno.readFileSync(`${from}/${name}`) });
  }
  await lab.must(
    canary,
    `dpkg -i --force-confold /srv/*.deb && systemctl stop ${site.unit} && rm -rf ${site.data}/*`,
  );
  const { err } = await site.apply(config, 5);
  assert.match(err, /install version 3\.9\.6/);
  assert.deepEqual(await versions(), before);
});
