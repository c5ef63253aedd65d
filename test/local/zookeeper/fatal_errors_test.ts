/** Which errors of a failed start prove that the data is damaged, and where they are found. */
import assert from "node:assert/strict";
import { failureOf, fatalLine, loggedDamage } from "../../../plugins/zookeeper/check/damage.ts";
import { knownErrorNotices } from "../../../plugins/zookeeper/check/known_errors.ts";
import type { Asks } from "../../../src/playbook/contract/plugin.ts";
import { answered, Host } from "../../unit/node/host.ts";
import { run } from "./host.ts";

const JETTY = "[main] WARN org.apache.zookeeper.server.admin.AdminServerFactory - Unable to load jetty\n" +
  "java.lang.NoClassDefFoundError: org/eclipse/jetty/server/Connector\n";
const EXIT = "[main] ERROR org.apache.zookeeper.util.ServiceUtils - Exiting JVM with code 1\n";

/** The log of a start that could not load its data. */
const failed = (cause: string, before = ""): string =>
  `${JETTY}${before}[main] ERROR org.apache.zookeeper.server.quorum.QuorumPeer - Unable to load database on disk
java.io.IOException: ${cause}
[main] ERROR org.apache.zookeeper.server.quorum.QuorumPeerMain - Unexpected exception, exiting abnormally
java.lang.RuntimeException: Unable to run quorum server
\tat org.apache.zookeeper.server.quorum.QuorumPeer.loadDataBase(QuorumPeer.java:1200)
Caused by: java.io.IOException: ${cause}
\t... 4 more
${EXIT}`;
const skipped = (exception: string): string =>
  `[main] WARN org.apache.zookeeper.server.persistence.FileSnap - problem reading snap file /d/snapshot.0\n${exception}\n`;
const NO_VALID = "Not able to find valid snapshots in /d/version-2";
const NONE = "No snapshot found, but there are log entries. Something is broken!";
const withSnapshots = (state: string): Asks => ({
  "last-log": answered(failed(NONE)),
  snapshots: answered(`${state}\n`),
});

Deno.test("a bad checksum, a bad log header and bad epoch files are damage", () => {
  for (
    const line of [
      "CRC check failed",
      "Transaction log: /d/version-2/log.1 has invalid magic number 0 != 1514884167",
      "Unreasonable length = 1936946035",
      "Found null in /d/version-2/currentEpoch",
      "The current epoch, 1, is older than the last zxid, 8589934593",
      "The accepted epoch, 1 is less than the current epoch, 2",
    ]
  ) assert.deepEqual(fatalLine(failed(line)), { line, damaged: true });
  assert.deepEqual(fatalLine(failed(NO_VALID, skipped("java.io.IOException: CRC corruption"))), {
    line: `${NO_VALID} (CRC corruption)`,
    damaged: true,
  });
});

Deno.test("permissions, a full disk, a small buffer, a taken port, bad settings and lack of memory are no damage", () => {
  const denied = skipped("java.io.FileNotFoundException: /d/snapshot.5 (Permission denied)");
  for (
    const [log, line] of [
      [failed("/d/version-2/log.1 (Permission denied)"), /Permission denied/],
      [failed("No space left on device"), /No space/],
      [failed("Unreasonable length = 2097152"), /Unreasonable/],
      [failed(NO_VALID, denied + skipped("java.io.EOFException")), /valid snapshots/],
      [failed(NO_VALID, skipped("java.io.IOException: Unreasonable length = 2097152")), /2097152/],
      [failed(NONE), /No snapshot/],
      [
        `${JETTY}java.net.BindException: Address already in use\nERROR x - Leaving listener thread for address a\n${EXIT}`,
        /^Address already/,
      ],
      [
        `ERROR x - Invalid config, exiting abnormally\nCaused by: java.lang.IllegalArgumentException: initLimit is not set\nInvalid config, exiting abnormally\n${EXIT}`,
        /^initLimit is not set$/,
      ],
      [`${JETTY}Terminating due to java.lang.OutOfMemoryError: Java heap space\n`, /Java heap space$/],
      [failed("CRC check failed") + failed("No space left on device"), /No space/],
    ] as const
  ) {
    assert.match(fatalLine(log)?.line ?? "", line);
    assert.equal(fatalLine(log)?.damaged, false, log);
  }
  assert.equal(fatalLine(JETTY), undefined);
  assert.equal(fatalLine(failed("CRC check failed") + JETTY), undefined, "a later start has not failed");
});

Deno.test("a missing snapshot is damage only if root finds no complete one either", () => {
  const damage = (state: string) => failureOf({ ...withSnapshots(state), latch: answered("") }).damage;
  assert.deepEqual(["torn", "none", "whole"].map(damage), [NONE, NONE, undefined]);
});

// https://issues.apache.org/jira/browse/ZOOKEEPER-3056
Deno.test("data without a snapshot and without a latch may be from 3.4, and a setting cures that", () => {
  const cures = (asks: Asks) => knownErrorNotices(asks, "/etc/zoo.cfg").map(({ cure }) => cure).join();
  assert.equal(failureOf(withSnapshots("none")).damage, undefined);
  assert.match(cures(withSnapshots("none")), /add snapshot\.trust\.empty=true to \/etc\/zoo\.cfg/);
  assert.equal(cures(withSnapshots("torn")), "");
  assert.equal(cures({ ...withSnapshots("none"), latch: answered("") }), "");
  assert.match(cures({ "last-log": answered(failed("Unreasonable length = 2097152")) }), /jute\.maxbuffer/);
  assert.equal(cures({ "last-log": answered(failed("Unreasonable length = 1936946035")) }), "");
});

Deno.test("a running server's bad checksum is reported as damage, and an incomplete last record is not", () => {
  const notices = (error: string) =>
    loggedDamage({
      "running-log": answered(
        `[QuorumPeer] ERROR x - Unable to load database on disk\njava.io.IOException: ${error}\n`,
      ),
    }).map(({ text, isDamage }) => [text, isDamage]);
  assert.deepEqual(notices("CRC check failed"), [[
    "the server logs that its data is damaged: CRC check failed",
    true,
  ]]);
  assert.deepEqual(notices("Last transaction was partial."), []);
});

Deno.test("a log file is found by the unit's settings, and counts only if the last start wrote it", async () => {
  await using host = new Host();
  const read = async (started: string) => {
    host.onSystemctl({
      show: `exec date -d '${started}' '+ExecMainStartTimestamp=%a %F %T %Z'`,
      cat: "echo Environment=ZOO_LOG_DIR=$root/logs",
    });
    const { code, out } = await run(host, `zk_log_file_end zk.service /zk.jar ${host.path("data")}`);
    return failureOf({ "log-file": answered(out, code) });
  };
  host.write("logs/zookeeper-n1.out", failed("CRC check failed"));
  assert.deepEqual(await read("1 hour ago"), { lastError: "CRC check failed", damage: "CRC check failed" });
  assert.deepEqual(await read("1 hour"), {});
  Deno.utimeSync(host.path("logs/zookeeper-n1.out"), new Date(), new Date(Date.now() - 60_000));
  host.write("data/version-2/log.1", "repaired by an operator");
  assert.deepEqual(await read("1 hour ago"), {});
});

/** The exit code and the output of `zk_disk_id` for data with these files. */
async function diskId(files: Readonly<Record<string, string>>, latched?: string): Promise<string> {
  await using host = new Host();
  for (const [name, text] of Object.entries({ "version-2/log.1": "", ...files })) {
    host.write(`data/${name}`, text);
  }
  if (latched !== undefined) {
    host.write("state/kv/latch", `clusterId=abc\nmemberId=${latched}\ndataPath=${host.path("data")}\n`);
  }
  const { code, out, err } = await run(host, `zk_disk_id ${host.path("data")}`);
  return `${code} ${out}${err}`;
}

Deno.test("data that cannot name its owner is the latched member's only if nothing contradicts the latch", async () => {
  assert.match(await diskId({ "quorate-ensemble": "abc\n", myid: "\0x" }, "3"), /^3 /);
  assert.match(await diskId({ myid: "3\n" }, "3"), /^3 /);
  assert.match(await diskId({ myid: "4\n" }, "3"), /^4 /);
  assert.match(await diskId({ "quorate-ensemble": "other\n" }, "3"), /^2 /);
});

Deno.test("files of deployment tools do not block a repair; all other files are named", async () => {
  const own = { "quorate-ensemble": "abc\n", myid: "3\n" };
  const left = [
    ".keep",
    ".bashrc",
    ".ansible/tmp",
    "myid.123.2024-01-01@10:00:00~",
    "zookeeper.out",
    "zoo.cfg.dynamic.next",
  ];
  assert.equal(await diskId({ ...own, ...Object.fromEntries(left.map((name) => [name, ""])) }), "0 abc 3\n");
  assert.match(
    await diskId({ ...own, "backup.tar": "", "meta.properties": "" }),
    /^2 .*: backup\.tar, meta\.properties; follow .*move-file-aside/,
  );
});

Deno.test("a full heap is quoted with the name of its error", () => {
  const log =
    "[SyncThread:1] ERROR ZooKeeperCriticalThread - Severe unrecoverable error, from thread : SyncThread:1\n" +
    "java.lang.OutOfMemoryError: Java heap space\n";
  assert.deepEqual(fatalLine(log), { line: "OutOfMemoryError: Java heap space", damaged: false });
});
