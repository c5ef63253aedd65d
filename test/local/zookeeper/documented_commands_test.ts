/** Runs the commands that docs/zookeeper.md asks an operator to type on a node, in a local folder. */
import assert from "node:assert/strict";
import { readName } from "../../../plugins/zookeeper/check/member_list.ts";
import { zookeeperOptions } from "../../../plugins/zookeeper/options_spec.ts";
import { readSnapshot } from "../../../plugins/zookeeper/recovery/snapshot.ts";
import { openSnapshot } from "../../../src/state/snapshot_file.ts";
import { shellOf } from "../../docs.ts";
import { snapshot } from "../../unit/zookeeper/data_files.ts";
import { Host } from "../../unit/node/host.ts";
import { run } from "./host.ts";

const page = await Deno.readTextFile(new URL("../../../docs/zookeeper.md", import.meta.url));

/**
 * Runs the shell blocks of a section in order. All paths that they write to are redirected into the host's
 * folder.
 */
async function typed(host: Host, heading: string): Promise<void> {
  const blocks = shellOf(page).filter((s) => s.heading === heading);
  assert.equal(blocks.length, 2);
  for (const { text } of blocks) {
    const { code, err } = await host.sh(`set -e\n${text.replaceAll("/etc/zookeeper", host.path("etc"))}`);
    assert.deepEqual([code, err], [0, ""], text);
  }
}

Deno.test("the manual's commands create the same super user as Quorate does from that file", async () => {
  await using host = new Host();
  await typed(host, "A super user");
  assert.match(host.read("etc/super"), /^digest super:[0-9a-f]{48}\n$/);
  const { code } = await run(host, `zk_super kv ${host.path("etc/super")}\n`);
  assert.equal(code, 0);
  assert.equal(host.read("etc/super.env"), host.read("state/kv/java.env"));
  for (const file of ["super", "super.env"]) {
    assert.equal((Deno.statSync(host.path(`etc/${file}`)).mode ?? 0) & 0o777, 0o600);
  }
  assert.equal(
    host.read("units/zookeeper.service.d/super.conf"),
    `[Service]\nEnvironmentFile=${host.path("etc/super.env")}\n`,
  );
  assert.deepEqual(host.calls(), ["daemon-reload", "restart zookeeper"]);
});

Deno.test("zookeeperd is removed before its unit's place is taken, and the unit reads the page's super user", async () => {
  await using host = new Host();
  for (const name of ["apt-mark", "apt-get"]) {
    host.program(name, `echo ${name} "$*" >>${host.path("calls")}\n`);
  }
  await typed(host, "Debian's zookeeperd");
  assert.deepEqual(host.calls(), [
    "apt-mark manual zookeeper",
    "apt-get remove -y zookeeperd",
    "daemon-reload",
    "daemon-reload",
    "enable --now zookeeper",
  ]);
  const unit = /^```ini\n([^]*?)^```$/m.exec(page)?.[1] ?? "";
  assert.ok(page.includes(`/etc/systemd/system/${zookeeperOptions.unit.default}`));
  assert.match(unit, new RegExp(`^User=${zookeeperOptions.user.default}$`, "m"));
  assert.match(unit, /^EnvironmentFile=-\/etc\/zookeeper\/super\.env$/m);
  const { java, classPath } = zookeeperOptions;
  const [start] = /^ExecStart=(?:.*\\\n)*.*$/m.exec(unit) ?? [];
  assert.deepEqual(start?.replaceAll("\\\n", "").split(/ +/), [
    `ExecStart=${java.default}`,
    "-Xmx512m",
    "-Dzookeeper.fastleader.minNotificationInterval=50",
    "-cp",
    classPath.default,
    "org.apache.zookeeper.server.quorum.QuorumPeerMain",
    "/etc/zookeeper/conf/zoo.cfg",
  ]);
});

Deno.test("the log is moved to its own directory as the page says", async () => {
  await using host = new Host();
  host.program(
    "install",
    'while [ $# -gt 0 ]; do case $1 in -*) shift ;; /*) mkdir -p "$1" ;; esac; shift; done\n',
  );
  host.write("zk/data/version-2/log.1", "all");
  host.write("zk/data/version-2/snapshot.0", "");
  host.write("etc/quorate/zoo.cfg", "tickTime=2000\n");
  const [{ text } = { text: "" }] = shellOf(page).filter((s) => s.heading === "A disk for the log");
  const moved = [["/var/lib/zookeeper", "zk"], ["/srv", "srv"], ["/etc/zookeeper", "etc"]] as const;
  const { code, err } = await host.sh(
    `set -e\n${moved.reduce((all, [from, to]) => all.replaceAll(from, host.path(to)), text)}`,
  );
  assert.deepEqual([code, err], [0, ""]);
  assert.deepEqual([host.list("zk/data/version-2"), host.list("srv/txnlog/version-2")], [["snapshot.0"], [
    "log.1",
  ]]);
  assert.match(host.read("etc/quorate/zoo.cfg"), /^dataLogDir=\S+\/srv\/txnlog$/m);
});

Deno.test("without any log, the newest snapshot of ZooKeeper is packed as the page says, and can be restored", async () => {
  await using host = new Host();
  for (const zxid of ["9", "10a"]) host.write(`zk/data/version-2/snapshot.${zxid}`, snapshot());
  await host.sh(`touch -d 2020-01-01 ${host.path("zk/data/version-2/snapshot.9")}`);
  const [, { text } = { text: "" }] = shellOf(page).filter((s) => s.heading === "A disk for the log");
  const typed = text.replaceAll("/var/lib/zookeeper", host.path("zk")).replaceAll("/root", host.root);
  assert.equal((await host.sh(`set -e\n${typed}`)).err, "");
  using file = await openSnapshot(host.path("snapshot.tgz"));
  const { damage, called } = await readSnapshot(file);
  assert.deepEqual([damage, called], [undefined, "zxid 0x10a"]);
});

Deno.test("the manual's command for /quorate writes a record that Quorate reads correctly", () => {
  const [, text = ""] = /^set \/quorate "(.*)"$/m.exec(page) ?? [];
  assert.deepEqual(readName(text), {
    ensemble: "5f3c09a1",
    highest: 2,
    servers: [11, 12].map((n, i) => `server.${i + 1}=10.0.0.${n}:2888:3888:participant;0.0.0.0:2181`),
  });
});

Deno.test("the manual's command for the heap size works on the unit that Quorate writes", () => {
  const [, from = "none"] = /sed -i 's\/(-Xmx\w+)\//.exec(page) ?? [];
  assert.ok(zookeeperOptions.jvm.default.split(" ").includes(from), from);
});
