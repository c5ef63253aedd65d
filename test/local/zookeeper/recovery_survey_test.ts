/**
 * Tests how Quorate finds the last transaction on a server's disk, and the contents of a snapshot, without
 * ZooKeeper.
 */
import assert from "node:assert/strict";
import { zookeeperShell } from "../../../plugins/zookeeper/shell.ts";
import { cannotRestore, readSnapshot } from "../../../plugins/zookeeper/recovery/snapshot.ts";
import { filesOn } from "../../../plugins/zookeeper/history/files.ts";
import * as files from "../../unit/zookeeper/data_files.ts";
import { readerOf } from "./host.ts";
import { surveyOf, zookeeperSurvey } from "../../../plugins/zookeeper/recovery/survey.ts";
import type { HistoryDetails } from "../../../plugins/zookeeper/recovery/history_details.ts";
import { openSnapshot } from "../../../src/state/snapshot_file.ts";
import { nodeShell } from "../../../src/node/shell.ts";
import { sampleNode } from "../../../src/plan/sample.ts";
import { Host } from "../../unit/node/host.ts";
import { nodes, options } from "../../unit/zookeeper/options.ts";

const run = async (host: Host, text: string) => {
  const { code, out, err } = await host.sh(`${nodeShell}\n${zookeeperShell}\n${text}\n`);
  return { code, out, err: err.replaceAll(host.root, "") };
};

const record = (zxid: bigint, size: number): Uint8Array => files.record(zxid, new Uint8Array(size));
const { joined, log } = files;
const zeros = new Uint8Array(5000);
const sealed = files.snapshot();
const D = "data/version-2";

async function endOf(contents: Readonly<Record<string, Uint8Array | string>>) {
  await using host = new Host();
  for (const [name, content] of Object.entries(contents)) host.write(`${D}/${name}`, content);
  const { log: end } = await surveyOf(await filesOn(readerOf(host)));
  return typeof end === "object" ? end.called : end;
}

Deno.test("a ZooKeeper log ends at its last complete transaction, before zeros or a torn write", async () => {
  const last = 0x5_80000001n;
  for (const torn of [zeros, joined(record(last + 1n, 300).subarray(0, 290), zeros), new Uint8Array(0)]) {
    for (const size of [0, 70_001]) {
      const end = await endOf({
        "snapshot.580000000": sealed,
        "log.580000001": log(record(last, size), torn),
        currentEpoch: "7",
      });
      assert.equal(end, "epoch 7, zxid 0x580000001");
    }
  }
});

Deno.test("a new empty log and an incomplete snapshot do not move the end of ZooKeeper's log", async () => {
  const old = { "snapshot.0": sealed, "log.100000001": log(record(0x1_00000001n, 40), zeros) };
  for (
    const more of [
      { "log.100000002": log(zeros), currentEpoch: "1" },
      { "log.100000002": "" },
      { "snapshot.20000000f": sealed.subarray(0, -1) },
    ]
  ) assert.equal(await endOf({ ...old, ...more }), "epoch 1, zxid 0x100000001");
  assert.equal(await endOf({ ...old, "snapshot.20000000f": sealed }), "epoch 2, zxid 0x20000000f");
  assert.equal(await endOf({}), "none");
  assert.equal(await endOf({ currentEpoch: "3" }), "none");
});

Deno.test("a survey counts a host as answering unless it is proven that nothing listens", () => {
  const survey = zookeeperSurvey(options);
  const [n1, n2] = nodes;
  assert.ok(n1 && n2);
  const asked = (code: number | "timedOut", out = "") => ({ code, out, err: "" });
  const read = (probe: number | "timedOut") => survey.read({ "host.n2": asked(probe) }, [n2]);
  assert.deepEqual(read(1), { log: "unknown", answering: [], ready: "unknown" });
  for (const probe of [0, 2, "timedOut"] as const) assert.deepEqual(read(probe).answering, ["n2"]);
  const ready = (answer: ReturnType<typeof asked>) => survey.read({ ready: answer }, []).ready;
  const answers = [asked(0, "new 13\n"), asked(1), asked(2), asked("timedOut")];
  assert.deepEqual(answers.map(ready), ["new", "none", "unknown", "unknown"]);
});

/**
 * Replays data, and returns the commands that ZooKeeper receives and the server's new identity. `given` is
 * the highest id recorded in `/quorate`.
 */
async function replayed(
  { highest = 3, given, own, jvm = "", settings = "reconfigEnabled=true", client = ";0.0.0.0:2181" }: {
    readonly highest?: number;
    readonly given?: number;
    readonly own?: string;
    readonly jvm?: string;
    readonly settings?: string;
    readonly client?: string;
  },
) {
  await using host = new Host();
  host.write("next/replay/keep", "");
  if (given !== undefined) host.write("told", `name ${given}\n`);
  if (own !== undefined) host.write("own", own);
  const { code, out, err } = await run(
    host,
    `zk_record() { zk_text="$(cat ${host.path("told")} 2>/dev/null || :)
version=a00"; }
zk_cli() { cat >${host.path("told")}; }
quorate_runner_start() { quorate_runner_pid=$$; }
dir=${host.path("data")} quorate_next=${host.path("next")} replay=${
      host.path("next/replay")
    } service=kv unit=zk.service zk_secrets=${host.path("state/kv/replay")}
spec='10.0.0.1:2888:3888:participant${client}' token=new java=java classes=jar jvm='${jvm}' highest=${highest}
${own === undefined ? "" : `zk_own=${host.path("own")}`}
zk_replay ${settings} && echo "$zk_id"`,
  );
  const [config, list] = ["zoo.cfg", "zoo.cfg.dynamic"].map((name) => host.read(`next/replay/${name}`));
  return { code, id: out.trim(), err, told: host.read("told"), config: config ?? "", list };
}

Deno.test("a replay of the log keeps TTL znodes", async () => {
  assert.match((await replayed({})).config, /^extendedTypesEnabled=true$/m);
});

Deno.test("a replay listens on a private port, even if clients need TLS", async () => {
  const list = "server.1=127.83.79.83:2888:3888:participant;127.83.79.83:";
  assert.equal((await replayed({})).list, `${list}2181\n`);
  const settings = "reconfigEnabled=false secureClientPort=2281";
  const { list: secure, told } = await replayed({ settings, client: "" });
  assert.equal(secure, `${list}2281\n`);
  assert.match(told, / server\.13=10\.0\.0\.1:2888:3888:participant"/);
});

Deno.test("a recovered server gets a valid id that was never used", async () => {
  const id = async (asked: Parameters<typeof replayed>[0]) => (await replayed(asked)).id;
  assert.equal(await id({}), "13");
  assert.equal(await id({ given: 7 }), "17");
  assert.equal(await id({ given: 250 }), "254", "nodes that expire leave no room for 255");
  assert.equal(await id({ given: 254 }), "255");
  const expiring = { given: 254, settings: "reconfigEnabled=true extendedTypesEnabled=True" };
  for (
    const none of [{ given: 255 }, expiring, {
      given: 254,
      jvm: "-Xmx1g -Dzookeeper.extendedTypesEnabled=true",
    }]
  ) {
    const { code, err } = await replayed(none);
    assert.equal(code, 1);
    assert.match(err, /ids of servers were given/);
  }
});

Deno.test("a static ensemble without /quorate gets one that the user of options.auth may write, and nobody else", async () => {
  const settings = "reconfigEnabled=false";
  const list = "server.13=10.0.0.1:2888:3888:participant;0.0.0.0:2181";
  assert.equal((await replayed({ settings })).told, `create /quorate "new 13 ${list}" world:anyone:rw\n`);
  assert.equal(
    (await replayed({ settings, own: "digest kv:secret\n" })).told,
    `addauth digest kv:secret\ncreate /quorate "new 13 ${list}" world:anyone:r,auth::rwa\n`,
  );
  // ZooKeeper closes a session whose credentials it cannot parse. None are needed here, so none are sent.
  const dynamic = await replayed({ own: "theirs kv:secret\n" });
  assert.equal(dynamic.told, `create /quorate "new 13" world:anyone:r\n`);
});

// ---- snapshots ---------------------------------------------------------------------------------------------------

const ABOUT =
  "zookeeper=3.8.0\nserver.1=10.90.132.11:2888:3888:participant;0.0.0.0:2181\nversion=100000000\n";

/** Writes the files on the host, and archives them as `zk_backup` does. */
async function packed(host: Host, contents: Readonly<Record<string, Uint8Array | string>>): Promise<string> {
  for (const [name, content] of Object.entries(contents)) host.write(`data/${name}`, content);
  const made = await run(
    host,
    `zk_zxid() { printf '%d\\n' "0x\${1##*.}" 2>/dev/null; }\ncd ${host.path("data")} && ` +
      `tar -czSf ../kept.tgz $([ ! -e quorate-snapshot ] || echo quorate-snapshot) $(zk_needed .) myid`,
  );
  assert.deepEqual(made, { code: 0, out: "", err: "" });
  return host.path("kept.tgz");
}
const sightOf = async (path: string) => {
  using file = await openSnapshot(path);
  return await readSnapshot(file);
};
const whole = {
  "quorate-snapshot": ABOUT,
  "version-2/snapshot.0": sealed,
  "version-2/snapshot.100000005": sealed,
  "version-2/log.1": log(record(9n, 40)),
  "version-2/log.100000001": log(record(0x1_00000006n, 40), record(0x1_00000007n, 3000), zeros, zeros),
  "version-2/log.100000008": log(record(0x1_00000008n, 40), new Uint8Array(4_000_000)),
  myid: "1\n",
};

Deno.test("a ZooKeeper snapshot yields its zxid, its version and its ensemble", async () => {
  await using host = new Host();
  const sight = await sightOf(await packed(host, whole));
  assert.equal(sight.damage, undefined);
  assert.equal(sight.revision, 0x1_00000008n);
  assert.equal(sight.called, "zxid 0x100000008");
  assert.equal(sight.version, "3.8.0");
  assert.deepEqual(sight.members?.map((m) => m.peerUrls), [["10.90.132.11:2888:3888"]]);
  const { out } = await run(host, `tar -tzf ${host.path("kept.tgz")}`);
  assert.deepEqual(out.trim().split("\n"), [
    "quorate-snapshot",
    "version-2/snapshot.100000005",
    "version-2/log.100000008",
    "version-2/log.100000001",
    "myid",
  ], "what is needed, and no more");
});

Deno.test("a backup with a gap is restored up to that gap, and says so", async () => {
  await using host = new Host();
  const later = { "version-2/log.100000008": log(record(0x1_00000009n, 40)) };
  const path = await packed(host, { ...whole, ...later });
  const { revision, caveat, details } = await sightOf(path);
  assert.equal(revision, 0x1_00000007n);
  assert.match(caveat ?? "", /up to zxid 0x100000009, cannot be restored/);
  const { copyArguments = [] }: HistoryDetails = details ?? {};
  const unpacked = await run(
    host,
    `quorate_reclaim() { :; }; zk_history='${copyArguments.join(" ")}'; mkdir copy
    zk_unpack_backup ${path} ${host.path("copy")} && ls copy/version-2`,
  );
  assert.deepEqual(unpacked, { code: 0, out: "log.100000001\nsnapshot.100000005\n", err: "" });
});

Deno.test("holes of a log are read as zeros, wherever they are", async () => {
  await using host = new Host();
  host.write(`${D}/snapshot.0`, sealed);
  // A transaction with a hole in its middle, followed by an intact transaction.
  host.write(`${D}/log.1`, log(record(1n, 300_000), record(2n, 40)));
  await run(
    host,
    `cd ${host.path(D)} && fallocate -p -o 8192 -l 262144 log.1 && cd .. && echo 1 >myid && ` +
      "tar -czSf ../kept.tgz version-2 myid",
  );
  assert.equal((await sightOf(host.path("kept.tgz"))).revision, 2n);
});

Deno.test("a truncated or damaged ZooKeeper snapshot, and a file of another kind, are rejected", async () => {
  await using host = new Host();
  const bytes = await Deno.readFile(await packed(host, whole));
  const damage = async (content: Uint8Array | string) =>
    (await sightOf(host.write("x.tgz", content))).damage ?? "none";
  const bad = bytes.slice();
  bad[bad.length >> 1] = (bad[bad.length >> 1] ?? 0) ^ 255;
  for (
    const content of [
      bytes.subarray(0, -1),
      bytes.subarray(0, 300),
      bad,
      "",
      "version: 1\n",
      new Uint8Array(99),
    ]
  ) {
    assert.match(await damage(content), /^it was cut off, is damaged, or is not a snapshot of ZooKeeper: /);
  }
  assert.equal(await damage(bytes), "none");
  await using other = new Host();
  const torn = {
    ...whole,
    "version-2/snapshot.100000005": sealed.subarray(0, -2),
    "version-2/snapshot.0": "",
  };
  assert.match(
    (await sightOf(await packed(other, torn))).damage ?? "",
    /^it holds no ZooKeeper snapshot file/,
  );
});

Deno.test("a snapshot of a newer minor version is refused, as far as both are known", () => {
  const on = (installed?: string) => ({ ...sampleNode("n1"), installed });
  const snapshot = (version?: string) => ({ revision: 1n, hash: "", damage: undefined, version });
  assert.match(
    cannotRestore(snapshot("3.9.1"), on("3.8.0"))?.evidence ?? "",
    /ZooKeeper 3\.9\.1, and n1 has the older 3\.8\.0/,
  );
  for (
    const [taken, there] of [["3.8.4", "3.8.0"], ["3.8.0", "3.10.0"], [undefined, "3.8.0"], [
      "3.9.0",
      undefined,
    ]]
  ) {
    assert.equal(cannotRestore(snapshot(taken), on(there)), undefined);
  }
});

// ---- the server list of a recovered ensemble ----

Deno.test("recovered data replaces the old data with its identity files, even after an interruption", async () => {
  const next = { myid: "13", "quorate-ensemble": "new", "quorate-begin": "0", "version-2/log.1": "new" };
  const moves = [
    "cp *myid*",
    "cp *quorate-ensemble*",
    "mv */8/version-2*",
    "rm *./myid*",
    "rmdir *-next*",
  ];
  for (const move of moves) {
    await using host = new Host();
    host.write("data/myid", "1\n");
    host.write("data/quorate-ensemble", "old\n");
    host.write(`${D}/log.1`, "old");
    for (const [name, text] of Object.entries(next)) host.write(`data.quorate-next/${name}`, `${text}\n`);
    const succeed = `quorate_succeed kv zookeeper.service ${host.process} ${
      host.path("data")
    } zk_disk_id 1 n1 old`;
    const [program, words] = move.split(" ");
    const die = `case "$*" in ${words}) kill -9 $$; exit 9 ;; esac`;
    const killed = await run(host, `${program}() { ${die}; command ${program} "$@"; }\n${succeed}`);
    assert.notEqual(killed.code, 0, move);
    // A survey uses `quorate_ready` to find out whether an interrupted recovery can be resumed.
    const ready = await run(host, `quorate_ready ${host.path("data")} zk_disk_id`);
    assert.equal(ready.out, move.startsWith("rm") ? "" : "new 13\n", move);
    assert.deepEqual(await run(host, succeed), { code: 0, out: "", err: "" }, move);
    for (const [name, text] of Object.entries(next)) {
      assert.equal(host.read(`data/${name}`), `${text}\n`, move);
    }
    assert.deepEqual(host.list(".").filter((name) => name.endsWith("-next")), [], move);
  }
});

Deno.test("the list of recovered data is activated once, and never overwrites a later list", async () => {
  await using host = new Host();
  const config = host.path("etc/zoo.cfg");
  const begin = "3ea00000000\nserver.14=10.0.0.1:2888:3888:participant;0.0.0.0:2181\nreconfigEnabled=true\n";
  const own = "zk_owned() { :; }\nchown() { :; }";
  const start = () => run(host, `${own}\nzk_begin kv.service ${host.path("data")} ${config}`);
  const read = (name: string) => Deno.readTextFileSync(host.path(name));
  host.write("etc/zoo.cfg", `tickTime=2000\nserver.1=ready\ndynamicConfigFile=${config}.dynamic.100000000\n`);
  host.write("etc/zoo.cfg.dynamic.100000000", "server.1=old\n");
  host.write("etc/zoo.cfg.dynamic.next", "server.1=newer\n");
  host.write("data/quorate-begin", begin);
  assert.deepEqual(await start(), { code: 0, out: "", err: "" });
  const inForce = `tickTime=2000\ndynamicConfigFile=${config}.dynamic.3ea00000000\nreconfigEnabled=true\n`;
  assert.equal(read("etc/zoo.cfg"), inForce);
  assert.equal(read("etc/zoo.cfg.dynamic.3ea00000000"), begin.split("\n")[1] + "\n");
  const names = () =>
    [...Deno.readDirSync(host.path("etc"))].map((e) => e.name).filter((n) => /dynamic/.test(n));
  assert.deepEqual(names(), ["zoo.cfg.dynamic.3ea00000000"], "nothing of the former one is left");
  // The step was interrupted before its last move, and the server has changed its list since then.
  host.write("data/quorate-begin", begin);
  host.write("etc/zoo.cfg", inForce.replace("3ea00000000", "3ea00000007"));
  assert.equal((await start()).code, 0);
  assert.match(read("etc/zoo.cfg"), /dynamic\.3ea00000007$/m);
  assert.equal((await run(host, `[ ! -e ${host.path("data/quorate-begin")} ]`)).code, 0);
});

Deno.test("a static ensemble's recovered list goes into zoo.cfg, and a repetition changes nothing", async () => {
  await using host = new Host();
  const config = host.path("etc/zoo.cfg");
  const begin =
    "3ea00000000\nserver.14=10.0.0.1:2888:3888:participant;0.0.0.0:2181\nreconfigEnabled=false\n" +
    "standaloneEnabled=false\n";
  host.write(
    "etc/zoo.cfg",
    "tickTime=2000\nserver.1=10.0.0.1:2888:3888\nserver.2=10.0.0.2:2888:3888\nmaxClientCnxns=60\n",
  );
  for (const _ of ["once", "cut off before its last move"]) {
    host.write("data/quorate-begin", begin);
    assert.deepEqual(await run(host, `zk_begin kv.service ${host.path("data")} ${config}`), {
      code: 0,
      out: "",
      err: "",
    });
    assert.equal(
      host.read("etc/zoo.cfg"),
      "tickTime=2000\nserver.14=10.0.0.1:2888:3888\nmaxClientCnxns=60\nreconfigEnabled=false\nstandaloneEnabled=false\n",
    );
    assert.equal((await run(host, `[ ! -e ${host.path("data/quorate-begin")} ]`)).code, 0);
  }
});
