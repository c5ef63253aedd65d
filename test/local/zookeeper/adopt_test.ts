/** Tests what ZooKeeper's adoption probe finds on a host, and how its output is parsed. */
import assert from "node:assert/strict";
import { zookeeper } from "../../../plugins/zookeeper/mod.ts";
import { probeScript } from "../../../src/node/check.ts";
import { readDocument } from "../../../src/node/document.ts";
import type { Asks } from "../../../src/playbook/contract/plugin.ts";
import { Host } from "../../unit/node/host.ts";
import { shellFor } from "../../../src/node/shell.ts";

/**
 * Runs the probe on a fake host. The host's `sleep 600` processes, which have a unique name, stand in for
 * ZooKeeper's JVMs.
 */
async function probed(host: Host): Promise<Asks> {
  const text = probeScript([{ name: "zookeeper", probe: zookeeper.adopt?.probe ?? "" }])
    .replace("quorate_server_name java", `echo ${host.process}; :`)
    .replace("zk_main=org.apache.zookeeper.server.quorum.QuorumPeerMain", "zk_main=600");
  const { bytes } = await host.sh(text);
  const asks = readDocument(bytes)?.services.get("zookeeper");
  assert.ok(asks, "the probe came back whole");
  return asks;
}

Deno.test("ZooKeeper's probe finds the server, its command and its files, but reads no secret", async () => {
  await using host = new Host();
  host.unit({ LoadState: "loaded", User: "zk" });
  const pid = await host.start({
    CLASSPATH: "/zk/lib",
    JDK_JAVA_OPTIONS: "-DsuperDigest=super:xyz",
    HOME: "/",
  });
  const asks = await probed(host);
  assert.match(asks.processes?.out ?? "", new RegExp(`^${pid} host \\S+\\n$`));
  assert.equal(
    asks[`started.${pid}`]?.out,
    `CLASSPATH=/zk/lib\nJDK_JAVA_OPTIONS=-DsuperDigest=***\n--\n${host.path(host.process)}\n600\n`,
  );
  assert.equal(asks[`unit.${pid}`]?.out, "LoadState=loaded\nUser=zk\n");
  assert.match(asks.token?.out ?? "", /^( [0-9a-f]{2}){16}\n$/);
  assert.equal(asks[`file.${pid}`]?.code, 1, "this one names no file");
  assert.doesNotMatch(JSON.stringify(asks), /xyz/);
  assert.deepEqual(host.calls(), [], "systemctl was asked to show, and for nothing else");
});

Deno.test("ZooKeeper's probe reads the unit's user, and whether it wraps an init script", async () => {
  await using host = new Host();
  host.onSystemctl({ show: 'exec echo "$*"' });
  const pid = await host.start();
  const asks = await probed(host);
  assert.match(asks[`unit.${pid}`]?.out ?? "", /^show -p LoadState -p User -p SourcePath -- \S+\n$/);
});

Deno.test("ZooKeeper's probe reads the current and former lists and myid, but no password", async () => {
  await using host = new Host();
  const file = host.write(
    "etc/zoo.cfg",
    `dataDir = ${host.path("data")}\nssl.keyStore.password: xyz\ndynamicConfigFile=${
      host.path("etc/zoo.cfg.dynamic.2")
    }\n`,
  );
  host.write("etc/zoo.cfg.dynamic.1", "server.9=old\n");
  host.write("etc/zoo.cfg.dynamic.2", "server.1=a:1:2;7\nserver.2=b:1:2:observer;[::]:8\ngroup.1=1:2\n");
  host.write("data/myid", "2\n");
  host.write(
    "started.77.out",
    `--\njava\norg.apache.zookeeper.server.quorum.QuorumPeerMain\n${host.root}/bin/../etc/zoo.cfg\n`,
  );
  const probe = (zookeeper.adopt?.probe ?? "").replace(/^zk_adopt$/m, "");
  const run = async (text: string) => (await host.sh(`${shellFor(probe, "")}${probe}\n${text}\n`)).out;
  assert.equal(await run("zk_config_path 77 | tee file.77.out"), `${file}\n`);
  assert.equal(
    await run(`zk_masked <${file} | tee config.77.out`),
    `dataDir = ${host.path("data")}\nssl.keyStore.password: ***\ndynamicConfigFile=${file}.dynamic.2\n`,
  );
  assert.equal(await run("zk_key dataDir config.77.out"), `${host.path("data")}\n`);
  assert.equal(
    await run("zk_lists 77 | tee lists.77.out"),
    "server.1=a:1:2;7\nserver.2=b:1:2:observer;[::]:8\ngroup.1=1:2\n--\nserver.1\nserver.2\nserver.9\n",
  );
  assert.equal(
    await run('zk_read_member() { echo "$*"; }\nzk_session_of 77 2; zk_session_of 77 1'),
    "localhost 8\nlocalhost 7\n",
  );
  // If a server accepts clients only over TLS, the probe must use TLS too.
  host.write("lists.78.out", "server.1=a:1:2\n");
  host.write("config.78.out", "secureClientPort = 9\n");
  host.write("config.79.out", "secureClientPort=9\nclientPort=6\n");
  host.write("lists.79.out", "");
  assert.equal(
    await run(
      'zk_read_member() { zk_by_tls && echo "$* tls" || echo "$*"; }\nzk_session_of 78 1; zk_session_of 79 1',
    ),
    "localhost 9 tls\nlocalhost 6\n",
  );
});

Deno.test("ZooKeeper's probe reports that no server runs", async () => {
  await using host = new Host();
  const asks = await probed(host);
  assert.equal(asks.processes?.out, "");
  assert.equal(zookeeper.adopt?.runs(asks), false);
  const { remarks } = zookeeper.adopt?.read([{ name: "n1", asks, member: undefined }], {}) ?? { remarks: [] };
  assert.equal(remarks[0]?.kind, "stop");
});

Deno.test("shared settings and flags go into the config, but a secret is only named", async () => {
  await using host = new Host();
  const kept = { "digest.enabled": "true", "ssl.quorum.keyStore.passwordPath": "/etc/zk/pass" };
  const secrets = { "DigestAuthenticationProvider.superDigest": "super:hush", "audit.token": "hush" };
  const settings = Object.entries({ dataDir: "/data", clientPort: "2181", ...kept, ...secrets });
  const file = host.write("zoo.cfg", settings.map(([key, value]) => `${key}=${value}\n`).join(""));
  const probe = (zookeeper.adopt?.probe ?? "").replace(/^zk_adopt$/m, "");
  const flags = ["-Xmx1g", "-Daws.secretKey=hush", "-DDB_PASSWORD=hush"];
  const outs = {
    processes: "77 host zookeeper.service\n",
    "started.77": [
      "--",
      "java",
      "-cp",
      "/zk/*",
      ...flags,
      "org.apache.zookeeper.server.quorum.QuorumPeerMain",
      file,
      "",
    ].join("\n"),
    "unit.77": "LoadState=loaded\nUser=zk\n",
    "file.77": `${file}\n`,
    "config.77": (await host.sh(`${shellFor(probe, "")}${probe}\nzk_masked <${file}\n`)).out,
    "lists.77": "server.1=10.0.0.1:2888:3888\nserver.2=10.0.0.2:2888:3888\n--\n",
    "myid.77": "1\n",
  };
  const asks = Object.fromEntries(Object.entries(outs).map(([key, out]) => [key, { code: 0, out, err: "" }]));
  const adopted = zookeeper.adopt?.read([{ name: "n1", asks, member: undefined }], {});
  assert.deepEqual(
    [adopted?.options[0]?.settings, adopted?.options[0]?.jvm],
    [kept, "-Xmx1g"],
    JSON.stringify(adopted),
  );
  assert.doesNotMatch(JSON.stringify(adopted), /hush|[*]{3}/);
  assert.match(
    JSON.stringify(adopted?.remarks),
    /superDigest, audit\.token.*-Daws\.secretKey, -DDB_PASSWORD/,
  );
});
