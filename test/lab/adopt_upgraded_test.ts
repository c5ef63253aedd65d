/** The config of an adopted cluster still works after an operator has upgraded the cluster by hand. */
import assert from "node:assert/strict";
import { until } from "../hosts/mod.ts";
import { setUpEtcd } from "../fleets/etcd.ts";
import { readFleet } from "../fleets/files.ts";
import { setUpZooKeeper } from "../fleets/zookeeper.ts";
import { type Theirs, THREE } from "./adopt_kit.ts";
import { furtherTest } from "./scope.ts";

async function adopt(site: Theirs, ...more: readonly string[]): Promise<void> {
  const { err } = await site.exits(0, "init --from n1", ...more);
  assert.doesNotMatch(err, /would fail|contain a version/);
  await site.apply();
}

async function onEachMember(site: Theirs, script: string): Promise<void> {
  for (const host of THREE) {
    await site.lab.must(host, `set -e\n${script}`);
    await until("all serve", () => site.mustBe(...THREE).then(() => true, () => false), 120_000);
  }
}

furtherTest("etcd behind a link is backed up after the link has moved to another release", async () => {
  const prepare =
    "mkdir /opt/etcd-v3.5.1 && mv /usr/bin/etcd* /opt/etcd-v3.5.1/ && ln -s etcd-v3.5.1 /opt/etcd && ln -s etcd /opt/witness";
  const { site, begin } = await setUpEtcd("opt-archive", { ...readFleet("opt-archive"), prepare });
  await using _ = site;
  await begin();
  await adopt(site);
  await onEachMember(
    site,
    "cp -a /opt/etcd-v3.5.1 /opt/etcd-v3.5.2; ln -sfn etcd-v3.5.2 /opt/etcd; systemctl restart etcd; rm -r /opt/etcd-v3.5.1",
  );
  assert.match((await site.exits(0, "backup etcd -v")).err, /verified: /);
  await site.exits(0, "status --check");
});

furtherTest("ZooKeeper from a release archive is backed up after its jars have changed", async () => {
  const { site, begin, adoption } = await setUpZooKeeper("zookeeper-release", readFleet("zookeeper-release"));
  await using _ = site;
  await begin();
  await adopt(site, ...adoption.more ?? []);
  await onEachMember(
    site,
    `new=/opt/apache-zookeeper-3.8.1-bin
    systemctl stop zookeeper; mv /opt/apache-zookeeper-3.8.0-bin $new; ln -sfn $new /opt/zookeeper
    for jar in zookeeper zookeeper-jute; do mv $new/lib/$jar-3.8.0.jar $new/lib/$jar-3.8.1.jar; done
    sed -i s/3.8.0-bin/3.8.1-bin/ $new/conf/zoo.cfg; systemctl start zookeeper`,
  );
  assert.match((await site.exits(0, "backup zookeeper -v")).err, /verified: /);
  await site.exits(0, "status --check");

  // Earlier releases wrote each jar into the config.
  const config = Deno.readTextFileSync(site.config);
  Deno.writeTextFileSync(site.config, config.replace("lib/*", "lib/zookeeper-3.8.0.jar"));
  assert.match(
    (await site.exits(3, "status --check")).out,
    /recover and restore would fail on n1, n2, n3: .* set options.classPath to \/opt\/zookeeper\/lib\/\*:/,
  );

  Deno.writeTextFileSync(
    site.config,
    config.replace("\nservices:", `  n4: { host: ${site.address("n4")} }\n\nservices:`)
      .replace(/members: \[.*\]/, "$&\n    spares: [n4]"),
  );
  await site.exits(0, "status --check");
  await site.lab.must("n2", "echo 'digest super:outdated' >/etc/zookeeper/super");
  assert.match(
    (await site.exits(3, "status --check")).out,
    /spare would fail on n2: .* may not write \/zookeeper\/config/,
  );
});
