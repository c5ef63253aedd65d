/**
 * Tests a server with a separate `dataLogDir`. The two directories form one data set, and either can be lost
 * alone.
 */
import assert from "node:assert/strict";
import { zookeeperShell } from "../../../plugins/zookeeper/shell.ts";
import { checkScript } from "../../../src/node/check.ts";
import { readCheck } from "../../../src/node/parse.ts";
import { preambleFor } from "../../../src/node/shell.ts";
import { readZooKeeper } from "../../../plugins/zookeeper/check/read.ts";
import type { DataFacts, NodeFacts } from "../../../src/model/facts/node.ts";
import { Host, n1, type Ran, service } from "../../unit/node/host.ts";
import { nodes, options } from "../../unit/zookeeper/options.ts";

const named = { "data/quorate-ensemble": "abc\n", "data/myid": "3\n" };
const snapshot = { "data/version-2/snapshot.100000005": "", "data/version-2/currentEpoch": "1\n" };
const log = { "log/version-2/log.100000001": "" };
const whole = { ...named, ...snapshot, ...log, "log/quorate-log": "abc 3\n" };

const hostWith = (files: Readonly<Record<string, string>>): Host => {
  const host = new Host();
  Deno.mkdirSync(host.path("log"));
  for (const [name, text] of Object.entries(files)) host.write(name, text);
  return host;
};
const run = async (host: Host, command: string): Promise<Ran> => {
  const own = { shell: zookeeperShell, logDir: host.path("log") };
  const ran = await host.sh(`${preambleFor(command, own)}\n${command}\n`);
  return { ...ran, err: ran.err.replaceAll(host.root, "") };
};
const must = async (host: Host, command: string): Promise<string> => {
  const { code, out, err } = await run(host, command);
  assert.deepEqual([code, err], [0, ""], command);
  return out;
};
const setAside = (host: Host) =>
  must(host, `quorate_set_aside ${host.path("data")} 3 zk_disk_id zookeeper.service ${host.process}`);
const asides = (host: Host, of: "data" | "log") =>
  host.list(".").flatMap((name) =>
    new RegExp(`^${of}\\.(quorate-\\d{8}T\\d{6}Z-abc-3)$`).exec(name)?.[1] ?? []
  );

Deno.test("ZooKeeper's data needs both snapshots and a log, and is blank if one of them is lost", async () => {
  for (
    const [files, says] of [
      [whole, "0 abc 3"],
      [{ ...named, ...snapshot, ...log }, "0 abc 3"],
      [{ ...named, ...snapshot }, "0 abc 3 blank"],
      [{ ...named, ...snapshot, "log/quorate-log": "abc 3\n" }, "0 abc 3 blank"],
      [{ ...log, "log/quorate-log": "abc 3\n" }, "0 abc 3 blank"],
      [
        { ...named, "log/quorate-log": "abc 3\n", "log/initialize": "", "data/version-2/acceptedEpoch": "1" },
        "1 ",
      ],
      [log, "2 /log holds a log, and /data no snapshot: is a disk not mounted?"],
      [
        { ...whole, "log/quorate-log": "abc 2\n" },
        "2 /data holds the data of server 3 of abc, and /log the log of server 2 of abc",
      ],
      [
        { ...whole, "log/notes": "" },
        "2 /log holds what is not ZooKeeper's: notes; follow `quorate explain move-file-aside`",
      ],
      // The data as a recovery leaves it, before the first start.
      [{ ...named, ...snapshot, "data/version-2/log.1": "" }, "0 abc 3"],
    ] as const
  ) {
    await using host = hostWith(files);
    const { code, out, err } = await run(host, `zk_disk_id ${host.path("data")}`);
    assert.equal(`${code} ${out.trim()}${err.trim()}`, says, Object.keys(files).join());
  }
});

Deno.test("data and log are set aside under one name, also after a crash or if one is missing", async () => {
  for (
    const [files, parts] of [
      [whole, [1, 1]],
      [{ ...named, ...snapshot }, [1, 0]],
      [{ ...log, "log/quorate-log": "abc 3\n" }, [0, 1]],
    ] as const
  ) {
    await using host = hostWith(files);
    await setAside(host);
    await setAside(host);
    assert.deepEqual([host.list("data"), host.list("log")], [[], []]);
    const [data, logs] = [asides(host, "data"), asides(host, "log")];
    assert.deepEqual([data.length, logs.length], parts);
    if (parts[0] === parts[1]) assert.deepEqual(data, logs);
  }
  await using host = hostWith({ ...named, ...snapshot });
  host.write("log.quorate-20260101T000000Z-abc-3/version-2/log.1", "");
  await setAside(host);
  assert.deepEqual(asides(host, "data"), ["quorate-20260101T000000Z-abc-3"]);
});

Deno.test("a process that has only the log directory open counts as the service's", async () => {
  await using host = hostWith(whole);
  const pid = await host.start({ LOG: host.path("log") });
  const { err } = await run(
    host,
    `quorate_set_aside ${host.path("data")} 3 zk_disk_id zookeeper.service ${host.process}`,
  );
  assert.equal(err, `process ${pid} of zookeeper.service is left\n`);
});

Deno.test("what was set aside is listed once, and pruned with its log", async () => {
  const old = "quorate-20260101T000000Z-abc-3";
  const alone = "quorate-20260201T000000Z-abc-3";
  const newest = "quorate-20260301T000000Z-abc-3";
  await using host = hostWith({
    [`data.${old}/x`]: "",
    [`log.${old}/x`]: "",
    [`log/.${alone}/x`]: "",
    [`data.${newest}/x`]: "",
    [`log.${newest}/x`]: "",
  });
  const listed = async () =>
    (await must(host, `quorate_asides ${host.path("data")}`)).trim().replaceAll(`${host.root}/`, "").split(
      "\n",
    );
  assert.deepEqual(await listed(), [`data.${old}`, `data.${newest}`, `log/.${alone}`]);
  const prune = (path: string) =>
    run(host, `quorate_prune ${host.path("data")} ${host.process} ${host.path(path)}`);
  assert.match((await prune(`data.${newest}`)).err, /is the newest data of cluster abc here/);
  assert.match((await prune("log")).err, /was not set aside of/);
  for (const path of [`data.${old}`, `log/.${alone}`]) assert.deepEqual((await prune(path)).err, "");
  assert.deepEqual(await listed(), [`data.${newest}`]);
  assert.deepEqual(asides(host, "log"), [newest]);
});

Deno.test("a first start prepares both directories, also with recovered data", async () => {
  await using host = hostWith({ "state/kv/intent": "quorate=1\n" });
  const data = host.path("data");
  await must(host, `zk_is ${data} 3 abc && zk_start_new kv zookeeper.service ${data}`);
  assert.deepEqual(host.list("log"), ["initialize", "quorate-first", "quorate-log", "version-2"]);
  assert.deepEqual(host.list("data"), ["myid", "quorate-ensemble", "version-2"]);

  host.write("data/version-2/log.900000001", "all");
  await must(host, `zk_move_logs zookeeper.service ${data}`);
  assert.deepEqual([host.list("data/version-2"), host.read("log/version-2/log.900000001")], [[], "all"]);
});

/** A node check of a server that should have its log in `log`. */
async function look(host: Host): Promise<NodeFacts> {
  const own = { ...options, dataDir: host.path("data"), dataLogDir: host.path("log") };
  const s = service(host, {
    logDir: own.dataLogDir,
    shell: zookeeperShell,
    check: () => `ask disk 0 zk_disk_id "$dir"`,
    read: (asks) => readZooKeeper(asks, own, nodes),
  });
  const { bytes } = await host.sh(checkScript([s], n1));
  return readCheck(bytes, s, n1, { sentMs: Date.now(), receivedMs: Date.now() });
}
const latch = (host: Host) =>
  must(host, `quorate_latch metadata ${host.path("data")} 3 zk_disk_id clusterId=abc memberId=3 voters=n1`);

Deno.test("a latch records both directories, so a lost log is distinguished from an unmounted one", async () => {
  await using host = hostWith(whole);
  await latch(host);
  const before = await look(host);
  assert.equal(before.data.state, "present");
  assert.ok(typeof before.latch === "object" && before.latch.outdated === undefined);
  assert.equal(before.latch.log?.dataPath, Deno.realPathSync(host.path("log")));

  const state = async (edit?: (latch: string) => string): Promise<DataFacts> => {
    const kept = host.read("state/metadata/latch");
    if (edit !== undefined) host.write("state/metadata/latch", edit(kept));
    const { data } = await look(host);
    host.write("state/metadata/latch", kept);
    return data;
  };
  Deno.removeSync(host.path("log/version-2"), { recursive: true });
  assert.equal((await state()).state, "blank");
  const unmounted = await state((text) => text.replace(/^log\.mount=.*/m, "log.mount=/ /srv/log"));
  assert.match(
    unmounted.why ?? "",
    /what was mounted at \/srv\/log is no longer mounted$/,
  );
  const elsewhere = await state((text) => text.replace(/^log\..*\n/gm, ""));
  assert.match(elsewhere.why ?? "", /the transaction log was not in \S+ when the member last had data$/);

  host.write("log/version-2/log.100000001", "");
  Deno.removeSync(host.path("data"), { recursive: true });
  assert.equal((await state()).state, "blank");
});

Deno.test("a latch that does not record the log directory is outdated", async () => {
  await using host = hostWith(whole);
  await latch(host);
  host.write("state/metadata/latch", host.read("state/metadata/latch").replace(/^log\..*\n/gm, ""));
  const { latch: found, data } = await look(host);
  assert.deepEqual([data.state, typeof found === "object" && found.outdated], ["present", true]);
});

Deno.test("a server is not restarted if its log has disappeared since the check", async () => {
  await using host = hostWith({ ...named, ...snapshot });
  const { err } = await run(host, "zk_restart kv zookeeper.service");
  assert.match(err, /^there is no log in \/log any more: the next run repairs this server/);
  assert.deepEqual(host.calls(), []);
  host.write("log/version-2/log.1", "");
  await must(host, "zk_restart kv zookeeper.service");
});

Deno.test("a server with another log directory than the config's is reported", () => {
  const noticesOf = (used: string) =>
    readZooKeeper(
      {
        used: { code: 0, out: `${used}\n`, err: "" },
        "log-path": { code: 0, out: "/mnt/fast", err: "" },
      },
      { ...options, dataLogDir: "/srv/txnlog" },
      nodes,
    ).notices.map((n) => n.text);
  assert.deepEqual([noticesOf("/srv/txnlog"), noticesOf("/mnt/fast")], [[], []]);
  assert.match(
    noticesOf(options.dataDir)[0] ?? "",
    /has its log in \S+, but options.dataLogDir is \/srv\/txnlog/,
  );
});
