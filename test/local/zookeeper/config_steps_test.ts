/**
 * Tests the shell functions that edit zoo.cfg, in local folders. Lines that an operator wrote must be
 * preserved.
 */
import assert from "node:assert/strict";
import { userInfo } from "node:os";
import { readProperties } from "../../../plugins/zookeeper/check/member_list.ts";
import { not, running } from "../../../mod.ts";
import type { Change } from "../../../src/model/runs/change.ts";
import { renderCommand } from "../../../src/playbook/dsl/render.ts";
import { Host } from "../../unit/node/host.ts";
import { run } from "./host.ts";
import { memberOf, node, options, seenOf, setting, stepsOf, withNode } from "../../unit/zookeeper/lists.ts";
import { rootTest } from "../../needs.ts";

Deno.test("a first start deletes the lists of an earlier membership, and keeps other settings", async () => {
  await using host = new Host();
  host.unit({ User: userInfo().username, ActiveState: "inactive" });
  // A zoo.cfg that is already on a new host. Its server lines must go, because ZooKeeper does not start if
  // two files list servers.
  const prepared = "server.1 = a\n  group.1=1:2\nweight.1=1\nclientPort 2181\nclientPortAddress=10.0.0.4\n";
  host.write("etc/zoo.cfg", `maxClientCnxns=7\n${prepared}tickTime=3000\n`);
  host.write("etc/zoo.cfg.dynamic.100000009", "server.9=x");
  host.write("data/initialize", "");
  const dirs = `${host.path("data")} ${host.path("etc/zoo.cfg")}`;
  // These functions ask systemctl only for the unit's user.
  host.unit({ User: userInfo().username });
  const { code, err } = await run(
    host,
    `zk_configure kv kv.service ${dirs} 4 abc 'server.1=a server.4=b' tickTime=2000`,
  );
  assert.equal(code, 0, err);
  assert.equal(
    host.read("etc/zoo.cfg"),
    `maxClientCnxns=7\ntickTime=2000\nstandaloneEnabled=false\ndynamicConfigFile=${
      host.path("etc/zoo.cfg")
    }.dynamic\n`,
  );
  assert.equal(host.read("etc/zoo.cfg.dynamic"), "server.1=a\nserver.4=b\n");
  assert.deepEqual(host.list("etc").filter((name) => name.includes("100000009")), []);
  assert.deepEqual(
    host.list("data"),
    ["myid", "quorate-ensemble", "version-2"],
    "nobody without data may vote",
  );
  assert.deepEqual(host.list("data/version-2"), [], "datadir.autocreate=false needs that directory");
  assert.deepEqual([host.read("data/myid"), host.read("data/quorate-ensemble")], ["4\n", "abc\n"]);
});

Deno.test("a lost zoo.cfg that is written in part still counts as lost: dataDir comes after the list", async () => {
  for (const [command, file] of [["zk_configure", "zoo.cfg.dynamic"], ["zk_configure_static", "zoo.cfg"]]) {
    await using host = new Host();
    host.unit({ User: userInfo().username });
    const config = host.path("etc/zoo.cfg");
    const cutOff = "quorate_set_keys() { exit 9; }";
    const words = `kv kv.service ${host.path("data")} ${config} 1 abc server.1=a dataDir=/data`;
    await host.sh(`mkdir -p ${host.path("data")} ${host.path("etc")}`);
    assert.equal((await run(host, `${cutOff}\n${command} ${words}`)).code, 9);
    assert.equal(host.read(`etc/${file}`), "server.1=a\n");
    // A server that is running without its zoo.cfg is marked for a restart, in case this run does not get
    // that far.
    assert.equal((await run(host, `zk_set kv ${config} && ${command} ${words}`)).code, 0);
    assert.match(host.read("etc/zoo.cfg"), /^dataDir=\/data$/m);
    assert.deepEqual(host.list("state/kv"), ["restart"]);
  }
});

Deno.test("a runbook reads groups and weights from the record, together with the servers", async () => {
  await using host = new Host();
  const lines = "server.1=a:1:2\ngroup.1=1:2\nweight.1=3\nversion=1\n";
  assert.equal((await run(host, `printf '${lines}' | zk_lines`)).out, lines);
});

Deno.test("a server keeps its port for clients where the leader's list names none for it", async () => {
  await using host = new Host();
  host.unit({ User: userInfo().username });
  const list = "server.1=a:1:2:participant;0.0.0.0:2181 server.4=[fd00::4]:1:2:participant;0.0.0.0:2182";
  for (const before of ["clientPort = 2182\n", "clientPort=9\nclientPortAddress=10.0.0.4\n", ""]) {
    const config = host.write("etc/zoo.cfg", before);
    const { code, err } = await run(
      host,
      `zk_configure kv kv.service ${host.path("data")} ${config} 4 abc '${list}'`,
    );
    assert.equal(code, 0, err);
    const notAlone = before === "" ? "" : "standaloneEnabled=false\n";
    assert.equal(
      host.read("etc/zoo.cfg"),
      `${notAlone}clientPort=2182\ndynamicConfigFile=${config}.dynamic\n`,
    );
  }
});

Deno.test("only list files with ZooKeeper's own names are deleted", async () => {
  await using host = new Host();
  const mine = ["bak", "before-move", "example", "2025-01-01"].map((name) => `zoo.cfg.dynamic.${name}`);
  for (const name of [...mine, "zoo.cfg.dynamic.10a", "zoo.cfg.dynamic.next"]) host.write(`etc/${name}`, "x");
  assert.equal((await run(host, `zk_drop_lists ${host.path("etc/zoo.cfg")}`)).code, 0);
  assert.deepEqual(host.list("etc"), mine.toSorted());
});

rootTest("zoo.cfg keeps its owner and mode, and a new one gets the owner of its folder", async () => {
  await using host = new Host();
  const file = host.write("etc/zoo.cfg", "tickTime=3000\n");
  const about = async () => (await host.sh(`stat -c '%u:%g %a' ${file}`)).out.trim();
  await host.sh(`chown 0:7 ${file} && chmod 640 ${file} && chown 0:0 ${host.path("etc")}`);
  for (const keys of ["", "a=b"]) {
    assert.equal((await run(host, `zk_set kv ${file} ${keys}`)).code, 0);
    assert.equal(await about(), "0:7 640", "a server that reads it by its group goes on to");
  }
  assert.equal(host.read("etc/zoo.cfg"), "tickTime=3000\na=b\n");
  await host.sh(`rm ${file} && chown 5:6 ${host.path("etc")}`);
  assert.equal((await run(host, `zk_defaults ${file} a=b`)).code, 0);
  assert.equal(await about(), "5:6 644");
});

Deno.test("a value is written to zoo.cfg without quotes", async () => {
  await using host = new Host();
  const file = host.write("etc/zoo.cfg", "4lw.commands.whitelist=mntr\n");
  assert.equal((await run(host, `zk_set_keys ${file} '4lw.commands.whitelist=*'`)).code, 0);
  assert.equal(host.read("etc/zoo.cfg"), "4lw.commands.whitelist=*\n");
});

Deno.test("a default is written only if zoo.cfg lacks that key", async () => {
  await using host = new Host();
  const before =
    "tickTime 3000\n  initLimit = 20\n#syncLimit=5\n4lw.commands.whitelist=mntr,conf\ndb.autocreated=x\n";
  const file = host.write("etc/zoo.cfg", before);
  const words = "tickTime=2000 initLimit=10 4lw.commands.whitelist=srvr,conf";
  assert.equal((await run(host, `zk_defaults ${file} ${words}`)).code, 0);
  assert.equal(host.read("etc/zoo.cfg"), before, "nothing");
  assert.equal((await run(host, `zk_defaults ${file} ${words} syncLimit=5 db.autocreate=false`)).code, 0);
  assert.equal(host.read("etc/zoo.cfg"), `${before}syncLimit=5\ndb.autocreate=false\n`);
});

Deno.test("TLS between servers is not turned on where ZooKeeper could not use it", async () => {
  await using host = new Host();
  const can = async (jar: string, key = "") => {
    host.write(`lib/${jar}`, "");
    const child = new Deno.Command("/bin/sh", {
      args: [
        "-c",
        "read line",
        "-cp",
        `${host.path("lib")}/*`,
        "org.apache.zookeeper.server.quorum.QuorumPeerMain",
      ],
      stdin: "piped",
    }).spawn();
    host.unit({ MainPID: `${child.pid}` });
    const ran = await run(
      host,
      `zk_can_tls zookeeper.service ${key}`,
    );
    child.kill("SIGKILL");
    await child.stdin.close().catch(() => {});
    await child.status;
    return ran;
  };
  host.write("lib/netty-all.jar", "");
  assert.match(
    (await can("zookeeper.jar")).err,
    /has no netty-handler\*\.jar, which ZooKeeper needs/,
  );
  assert.equal((await can("netty-handler-4.1.48.Final.jar")).code, 0);
  assert.equal((await can("netty-handler-4.1.48.Final.jar", host.write("key.pem", ""))).code, 0);
  assert.match(
    (await can("netty-handler-4.1.48.Final.jar", host.path("gone.pem"))).err,
    /the user \S+ cannot read \S+gone\.pem, which ZooKeeper needs/,
  );
  host.unit({ MainPID: "0" });
  assert.equal(
    (await run(host, "zk_can_tls zookeeper.service")).code,
    0,
    "one that does not run is not known",
  );
});

Deno.test("a key gets its value wherever it stands in zoo.cfg, and however a person wrote it", async () => {
  await using host = new Host();
  const odd =
    "# tickTime = 1\r\n tickTime = 3000\r\ntickTime=2000\r\n\ttickTime : 4000\r\ntickTimeMax 9\r\nclientPort 2181";
  const file = host.write("etc/zoo.cfg", odd);
  assert.equal((await run(host, `zk_set_keys ${file} tickTime=2000 clientPort=2181`)).code, 0);
  const text = host.read("etc/zoo.cfg");
  assert.deepEqual(readProperties(text), { tickTime: "2000", tickTimeMax: "9", clientPort: "2181" });
  assert.match(text, /^# tickTime = 1\r\n/);
  const before = host.list("etc");
  assert.equal((await run(host, `zk_set_keys ${file} tickTime=2000 clientPort=2181`)).code, 0);
  assert.deepEqual([host.read("etc/zoo.cfg"), host.list("etc")], [text, before], "twice is once");
});

for (const membership of ["static", "dynamic"] as const) {
  Deno.test(`settings with which a server does not start are taken back: ${membership}`, async () => {
    await using host = new Host();
    const before = "tickTime=2000\nmetricsProvider.httpPort=7000\nmaxClientCnxns=60\n";
    const config = host.write("etc/zoo.cfg", before);
    const settings = { tickTime: "2000", maxClientCnxns: "many", "metricsProvider.className": "Missing" };
    const seen = setting(seenOf([1, 2, 3]), "n1", readProperties(before));
    const about = { member: memberOf(seen, 1), node: node("n1") };
    const undoOf = (change: Change, from = seen, more = {}) =>
      stepsOf(change, from, { ...options, membership, config, settings: { ...settings, ...more } })
        .find((s) => s.id === "configure:n1")?.undo;
    const wiped: Change = { case: "repairWiped", ...about };
    for (const change of [{ case: "repairConfig", ...about, settings, latchOnly: false }, wiped] as const) {
      const undo = undoOf(change) ?? assert.fail(change.case);
      assert.deepEqual(undo.if, not(running(about.node)));
      await run(host, `zk_set kv ${config} maxClientCnxns=many metricsProvider.className=Missing`);
      assert.notEqual(host.read("etc/zoo.cfg"), before);
      const { code, err } = await run(host, renderCommand(undo.command, () => ""));
      assert.deepEqual([code, err, host.read("etc/zoo.cfg")], [0, "", before]);
    }
    assert.equal(undoOf(wiped, withNode(seen, "n1", { latch: "none" })), undefined);
    const key = "ssl.keyStore.password";
    const more = { [key]: "new", "db.autocreate": "false" };
    const partial = undoOf(wiped, setting(seen, "n1", { [key]: "former" }), more) ?? assert.fail();
    assert.doesNotMatch(renderCommand(partial.command, () => ""), /former|autocreate/);
  });
}

Deno.test("zk_never_alone changes only a zoo.cfg with which a server could serve alone", async () => {
  await using host = new Host();
  const after = async (lines: string): Promise<string> => {
    assert.equal((await run(host, `zk_never_alone ${host.write("etc/zoo.cfg", lines)} 2`)).code, 0);
    return host.read("etc/zoo.cfg").replace(lines, "");
  };
  const held = "standaloneEnabled=false\ndb.autocreate=false\n";
  assert.equal(await after("dataDir=/tmp/zookeeper\n"), held);
  assert.equal(await after("server.1=a:1:2\nserver.2=b:1:2:observer\n"), held);
  assert.equal(await after("server.1=a:1:2\nserver.2=b:1:2\n"), "");
});
