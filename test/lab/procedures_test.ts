/**
 * An operator follows the procedures that `status` names, with the paths that it prints. The procedures for Ceph and Kafka
 * are in ceph_recover_osds_test.ts, kafka_recovery_test.ts and kafka_combined_test.ts.
 */
import assert from "node:assert/strict";
import { Site } from "./kit.ts";
import { THREE } from "./managed.ts";
import { advisedIn, commandsOf } from "./procedures.ts";
import { furtherTest, releaseTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

const unit = "etcd.service";
const DATA = "/var/lib/etcd/default";

releaseTest("each procedure that status names cures its fault, and keeps a copy", async (test) => {
  await using site = await Site.up("procedures", { hosts: 4, etcd: "3.5" });
  const { lab } = site;
  const policy = { deadAfter: "1s", backup: false };
  const three = await site.formed(THREE, { policy, nodes: THREE });
  await site.put("n1", "witness", "kept");
  const status = async (config: string): Promise<string> => (await site.quorate(config, "status")).out;
  const run = async (host: string, blocks: readonly string[]): Promise<void> => {
    for (const block of blocks) await lab.must(host, block);
  };

  await test.step("move-data moves a log out of the data directory's way", async () => {
    // The start guard would refuse this layout, which a cluster has only before its adoption.
    await lab.must(
      "n2",
      `rm /etc/systemd/system/etcd.service.d/zz-quorate-guard.conf && systemctl daemon-reload &&
      systemctl stop etcd && mv ${DATA}/member/wal ${DATA}/log &&
      echo ETCD_WAL_DIR=${DATA}/log >>/etc/default/etcd && systemctl start etcd`,
    );
    await site.serving("n2");
    const [from = "", to = ""] = advisedIn(await status(three), "move-data", /from (\S+) to ([^\s,]+)/);
    const [move = "", start = ""] = commandsOf("move-data", {
      unit,
      from,
      to,
      files: "*",
      copy: "/root/log",
    });
    await run("n2", [move, "sed -i /^ETCD_WAL_DIR=/d /etc/default/etcd", start, "ls /root/log/data/*.wal"]);
    await site.serving("n2");
    await site.applied(three);
  });

  await test.step("compact-history clears the alarm, after a snapshot", async () => {
    const raise = `const answer = await fetch("${site.url("n1")}/v3/maintenance/alarm", {
      method: "POST", body: JSON.stringify({ action: "ACTIVATE", alarm: "NOSPACE" })
    });
    if (!answer.ok) throw new Error(await answer.text());`;
    await lab.mustExec([Deno.execPath(), "eval", raise]);
    const screen = await status(three);
    const [host = ""] = advisedIn(screen, "compact-history", /on (n\d)/);
    const [ctl] = /ctl\(\) \{.*/.exec(screen) ?? assert.fail(screen);
    const [commands] = commandsOf("compact-history", { copy: "/root/full.db" });
    await run(host, [`${ctl}\n${commands}`, "grep -qa witness /root/full.db"]);
    await site.put("n1", "room", "yes");
  });

  const four = site.config([...THREE, "n4"], { policy });

  await test.step("move-data-aside and move-file-aside free a host of another cluster", async () => {
    const latch = await lab.must("n1", "cat /var/lib/quorate/metadata/latch");
    // That cluster lists a second member, so `rebuild` leaves it to the operator.
    const addMember = "etcdctl member add other --learner --peer-urls http://127.0.0.1:12380";
    await lab.must(
      "n4",
      `systemctl start etcd && etcdctl put foreign kept && ${addMember} && systemctl stop etcd`,
    );
    const [dir = ""] = advisedIn(await status(four), "move-data-aside", /for (\S+) on n4/);
    const blocks = commandsOf("move-data-aside", { unit, dir, copy: "/root/aside" });
    const blocked = commandsOf("move-data-aside", { unit, dir, copy: "/proc/aside" });
    assert.notEqual((await lab.on("n4", blocked.join("\n"))).code, 0);
    await lab.must("n4", `grep -rqa foreign ${dir}`);
    await run("n4", [...blocks, "grep -rqa foreign /root/aside/data"]);

    await lab.must("n4", "mkdir -p /var/lib/quorate/metadata && cat >/var/lib/quorate/metadata/latch", {
      stdin: `${
        latch.replace(/^clusterId=.*/m, "clusterId=abc123").replace(/^memberId=.*/m, "memberId=def456")
      }\n`,
    });
    const [path = ""] = advisedIn(await status(four), "move-file-aside", /for (\S+) on n4/);
    await run("n4", [
      ...commandsOf("move-file-aside", { path, copy: "/root/mark" }),
      "test -f /root/mark/latch",
    ]);
    await site.applied(four);
    assert.equal(await site.get("n4", "witness"), "kept");
  });

  await test.step("copy-data-back brings back the only data that is left", async () => {
    await site.exits(four, 0, "rebuild metadata n3 --yes");
    for (const host of [...THREE, "n4"]) await lab.must(host, `systemctl stop etcd && rm -r ${DATA}/member`);
    const screen = await status(four);
    const [aside = "", dir = ""] = advisedIn(screen, "copy-data-back", /on n3, from (\S+) to (\S+)\./);
    await run("n3", [...commandsOf("copy-data-back", { aside, dir }), `test -d ${aside}/member`]);
    assert.match(screen, /^ +quorate recover metadata/m);
    await site.exits(four, 0, "recover metadata --yes-lose-writes");
    assert.equal(await site.get("n1", "witness"), "kept");
  });
});

furtherTest("purge-logs frees a ZooKeeper server's disk, and the server starts with its data", async () => {
  await using site = await Ensemble.up("purge-logs", 1, "dynamic", "3.8", { settings: { snapCount: "4" } });
  const { lab, data: dir } = site;
  await site.formed(["n1"]);
  assert.ok(await site.note("n1", "witness"));
  await site.shell(["n1"], ...Array<string>(60).fill("create -s /load 0"));
  const snapshotsIn = async (folder: string): Promise<number> =>
    Number(await lab.must("n1", `ls ${folder}/snapshot.* | wc -l`));

  const { out } = await site.quorate(site.config(["n1"]), "status", "-v");
  advisedIn(out, "purge-logs", /there/);
  const values = { dir, log_dir: dir, copy: "/root/old", class_path: "/usr/share/java/zookeeper.jar" };
  for (const block of commandsOf("purge-logs", values)) await lab.must("n1", block);
  assert.ok(await snapshotsIn(`${dir}/version-2`) < await snapshotsIn("/root/old/data"));
  await lab.must("n1", "systemctl restart zookeeper");
  await site.applied(site.config(["n1"]));
  assert.ok((await site.noted("n1")).has("witness"));
});
