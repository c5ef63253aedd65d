/** A temporary ZooKeeper gets the limits of the member, and none of its files or secrets. */
import assert from "node:assert/strict";
import { zookeeperShell } from "../../../plugins/zookeeper/shell.ts";
import { shellFor } from "../../../src/node/shell.ts";
import type { Host } from "../../unit/node/host.ts";
import { onHost } from "../node/on_host.ts";

const MAIN = "org.apache.zookeeper.server.quorum.QuorumPeerMain zoo.cfg";

async function outputOf(host: Host, command: string): Promise<string> {
  const memory = host.write("meminfo", "MemTotal: 16777216 kB\nMemAvailable: 8388608 kB\nSwapFree: 0 kB\n");
  const { out, err } = await host.sh(
    shellFor(command, zookeeperShell).replaceAll("/proc/meminfo", memory) + command,
  );
  assert.equal(err, "");
  return out.trim();
}

const members = [
  { has: "no unit", flags: "-Xmx512m" },
  { has: "a smaller heap", start: `java -Xmx64m ${MAIN}`, flags: "-Xmx512m" },
  { has: "Java's default heap", start: `java ${MAIN}`, flags: "-Xmx4096m" },
  { has: "a heap above the available memory", start: `java -Xmx12G ${MAIN}`, flags: "-Xmx8096m" },
  {
    has: "large znodes and a password",
    start: `java -Xms2g -Xmx2g -Djute.maxbuffer=0x400000 -Dzookeeper.ssl.keyStore.password=secret ${MAIN}`,
    flags: "-Djute.maxbuffer=4194304 -Xmx2048m",
  },
  {
    has: "an environment file",
    start: `java $HEAP ${MAIN}`,
    file: "env",
    text: 'HEAP="-Xmx3g"',
    flags: "-Xmx3072m",
  },
  {
    has: "java.env",
    start: "/opt/bin/zkServer.sh start",
    file: "java.env",
    text: '# JVMFLAGS=-Xmx7g\r\nexport ZK_SERVER_HEAP="3000"\r\n',
    flags: "-Xmx3000m",
  },
  {
    has: "no digests",
    file: "zoo.cfg",
    text: "#emulate353TTLNodes=true\r\ndigest.enabled = false\r\n",
    flags: "-Dzookeeper.digest.enabled=false -Xmx512m",
  },
];

for (const { has, start, file, text, flags } of members) {
  onHost.test(`zk_copy_flags prints the limits of a stopped member with ${has}`, async (host) => {
    if (file !== undefined) host.write(`etc/${file}`, text);
    if (start !== undefined) {
      host.unit({
        ExecStart: `{ path=/bin/x ; argv[]=${start} ; ignore_errors=no }`,
        EnvironmentFiles: `${host.path("etc/env")} (ignore_errors=yes)`,
      });
    }
    const command = `zk_copy_flags '-Xmx512m -Xloggc:/var/log/gc -Dkept=1' ${host.path("etc/zoo.cfg")} ${
      host.path("data")
    }`;
    assert.equal(await outputOf(host, command), `-Dkept=1 ${flags}`);
  });
}

onHost.test("zk_drop_superseded keeps the logs and the newest complete snapshot", async (host) => {
  for (const name of ["log.1", "snapshot.9", "snapshot.10", "snapshot.10.snappy"]) {
    host.write(`data/version-2/${name}`, "ZKSN\0\0\0\x01/");
  }
  host.write("data/version-2/snapshot.11", "ZKSN");
  await outputOf(host, "zk_drop_superseded data");
  assert.deepEqual(host.list("data/version-2"), ["log.1", "snapshot.10"]);
});

onHost.test("zk_copy_flags keeps the limits of the process for the replay, and no password", async (host) => {
  const output = await outputOf(
    host,
    `quorate_recovers=yes quorate_service_unit=zk.service
    (quorate_java_process_words() { echo java -Xmx3g -Djute.maxbuffer=5000000 -Dzookeeper.password=1234; }; zk_copy_flags -Xmx1g '' /none)
    zk_copy_flags -Xmx1g '' /none`,
  );
  assert.deepEqual(output.split("\n"), Array(2).fill("-Djute.maxbuffer=5000000 -Xmx3072m"));
  assert.doesNotMatch(host.read("quorate-replay-zk.limits"), /1234/);
});
