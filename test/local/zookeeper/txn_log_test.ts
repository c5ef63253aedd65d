/**
 * Tests logs that are damaged in the middle, archives in the pax format, and other inputs that decide which
 * disk `recover` uses.
 */
import assert from "node:assert/strict";
import { gzipSync } from "node:zlib";
import { filesOn } from "../../../plugins/zookeeper/history/files.ts";
import { hasTransaction } from "../../../plugins/zookeeper/history/search.ts";
import { readSnapshot } from "../../../plugins/zookeeper/recovery/snapshot.ts";
import type { HistoryDetails } from "../../../plugins/zookeeper/recovery/history_details.ts";
import { surveyOf, zookeeperSurvey } from "../../../plugins/zookeeper/recovery/survey.ts";
import { unverifiedForbids } from "../../../plugins/zookeeper/recovery/verified_releases.ts";
import { openSnapshot } from "../../../src/state/snapshot_file.ts";
import { samplesOf } from "../../../src/plan/sample.ts";
import { answered, Host } from "../../unit/node/host.ts";
import { readerOf, run } from "./host.ts";
import * as data from "../../unit/zookeeper/data_files.ts";
import { list, target, withNode } from "../../unit/zookeeper/lists.ts";
import { listText } from "../../../plugins/zookeeper/static/server_list.ts";
import { nodes, options } from "../../unit/zookeeper/options.ts";

const { log, zeros } = data;
const record = (counter: number, epoch = 1, size = 3) =>
  data.record(data.zxidOf(epoch, counter), zeros(size));
const SNAPSHOT = data.snapshot();
const hole = zeros(record(1).length);

type Files = data.Disk;
function hostWith(files: Files): Host {
  const host = new Host();
  for (const [name, bytes] of Object.entries(files)) host.write(`data/version-2/${name}`, bytes);
  return host;
}
const surveyOn = async (host: Host) => await surveyOf(await filesOn(readerOf(host)));
const wordsOf = (details: HistoryDetails = {}) => `zk_history='${details.copyArguments?.join(" ")}'`;

async function surveyed(files: Files) {
  await using host = hostWith({ "snapshot.100000000": SNAPSHOT, ...files });
  const { log, gap, details, caveat } = await surveyOn(host);
  assert.ok(typeof log === "object");
  const cut = await run(host, `${wordsOf(details)}; zk_cut_copy ${host.path("data")}`);
  assert.deepEqual([cut.code, cut.err], [0, ""]);
  assert.deepEqual((await surveyOn(host)).log, log, "the copy ends where the survey says");
  return { last: log.index.toString(16), gap, ...caveat && { caveat } };
}

const older = { "snapshot.0": SNAPSHOT };
const untilNine = { "log.100000008": log(record(8), record(9)) };
const nextEpoch = { "log.200000001": log(record(1, 2)) };
const rolledBack = { ...older, ...untilNine, ...nextEpoch };
const searches: readonly { history: string; files: Files; answer: string; zxid?: number }[] = [
  { history: "has the zxid", files: rolledBack, zxid: 0x100000009, answer: "yes" },
  {
    history: "has a zxid that contains a line break",
    files: { "log.100000009": log(record(9), record(10), record(1, 2)) },
    answer: "yes",
  },
  { history: "continues in a new log without it", files: rolledBack, answer: "no" },
  {
    history: "continues in the same log without it",
    files: { ...older, "log.100000009": log(record(9), record(1, 2)) },
    answer: "no",
  },
  { history: "continues from an older snapshot alone", files: { ...older, ...nextEpoch }, answer: "no" },
  {
    history: "has the leader's snapshot in its place",
    files: { ...rolledBack, "snapshot.200000000": SNAPSHOT },
    answer: "unknown",
  },
  {
    history: "may have had such a snapshot",
    files: { ...untilNine, ...nextEpoch, "snapshot.200000005": SNAPSHOT },
    answer: "unknown",
  },
  {
    history: "has lost its old logs",
    files: { ...older, ...nextEpoch, "snapshot.200000005": SNAPSHOT },
    answer: "unknown",
  },
  {
    history: "lacks a log within the epoch",
    files: { ...rolledBack, "log.10000000c": log(record(12)) },
    answer: "unknown",
  },
  {
    history: "has a damaged log",
    files: { ...rolledBack, "log.100000008": log(record(8), record(9), hole, record(11), record(12)) },
    answer: "unknown",
  },
  {
    history: "has only one record after a hole",
    files: { ...rolledBack, "log.100000008": log(record(8), record(9), hole, record(11)) },
    answer: "unknown",
  },
  {
    history: "continues in a new log after a torn write",
    files: { ...rolledBack, "log.100000008": log(record(8), record(9), record(10).slice(0, 20)) },
    answer: "no",
  },
  {
    history: "has the zxid after a damaged record",
    files: { ...rolledBack, "log.100000008": log(record(8), hole, record(10), record(11)) },
    answer: "yes",
  },
];
for (const { history, files, answer, zxid = 0x10000000a } of searches) {
  Deno.test(`the search for a zxid answers ${answer} if the history ${history}`, async () => {
    await using host = hostWith(files);
    assert.equal(await hasTransaction(await filesOn(readerOf(host)), BigInt(zxid)), answer);
    const fast = await run(host, `zk_logs_zxid ${host.path("data")} ${zxid}`);
    assert.equal(fast.code === 0, answer === "yes");
  });
}

Deno.test("the fast search finds a zxid with line breaks, and mistakes no other byte for them", async () => {
  // Each pair is an epoch and a counter. The bytes 0x30 to 0x33 are digits.
  const searched = [[10, 10], [10, 0x30313233], [1, 0x0a30]] as const;
  const present = [...searched, [1, 0x30], [1, 0x3131], [0x34, 1]];
  await using host = hostWith({ log: log(...present.map(([epoch, counter]) => record(counter, epoch))) });
  const isFound = async ([epoch, counter]: readonly [number, number]) => {
    const zxid = BigInt(epoch) << 32n | BigInt(counter);
    return (await run(host, `zk_has_zxid_bytes ${host.path("data/version-2/log")} ${zxid}`)).code === 0;
  };
  for (const zxid of searched) assert.equal(await isFound(zxid), true, `${zxid}`);
  for (const zxid of [[1, 10], [1, 0x0a0a], [1, 0x300a], [10, 1]] as const) {
    assert.equal(await isFound(zxid), false, `${zxid}`);
  }
});

Deno.test("a log counts up to a hole, a bad length or a missing file, and the survey says what is lost", async () => {
  const later = { "log.100000005": log(record(5)) };
  for (
    const [files, upTo] of [
      [{ "log.100000001": log(record(1), hole, record(3), record(4)) }, "4"],
      [{ "log.100000001": log(record(1), record(2).with(10, 9), record(3)), ...later }, "5"],
      [{ "log.100000001": log(record(1), zeros(30_000), record(3), record(4)) }, "4"],
      [{ "log.100000001": log(record(1), hole, record(3)) }, "3"],
      [{ "log.100000001": log(record(1), zeros(30_000), record(3, 1, 20_000)) }, "3"],
      [{ "log.100000001": log(record(1), record(2).fill(0, 40), record(3)) }, "3"],
      [{ "log.100000001": log(record(1), hole, record(3), record(4).slice(0, 20)) }, "3"],
      [{ "log.100000001": log(record(1), hole, record(3)), "log.100000002": log() }, "3"],
      [{ "log.100000001": log(record(1), hole, record(3), record(4).slice(0, 50)) }, "3"],
      [{ "log.100000001": log(record(1)), "log.100000002": log(hole, record(3)) }, "3"],
      [{ "log.100000001": log(record(1)), ...later }, "5"],
    ] as const
  ) {
    const { last, gap } = await surveyed(files);
    assert.equal(last, "100000001");
    assert.match(gap ?? "", new RegExp(`after zxid 0x100000001; .* up to zxid 0x10000000${upTo},`));
  }
});

Deno.test("the survey finds a gap where the first log of an epoch is missing", async () => {
  const { last, gap } = await surveyed({
    "log.100000001": log(record(1)),
    "log.200000005": log(record(5, 2)),
  });
  assert.equal(last, "100000001");
  assert.match(gap ?? "", /0x200000005/);
});

Deno.test("a hole is also found in the high epoch of a recovered ensemble", async () => {
  const epoch = 0x0d234567;
  const { last, gap } = await surveyed({
    "log.d23456700000001": log(record(1, epoch), hole, record(3, epoch), record(4, epoch)),
  });
  assert.equal(last, "d23456700000001");
  assert.match(gap ?? "", /up to zxid 0xd23456700000004,/);
});

Deno.test("a torn last write, a new epoch and a hole that the snapshot covers are no gap", async () => {
  const next = { "log.200000001": log(record(1, 2)) };
  for (
    const files of [
      { "log.100000001": log(record(1), record(2).slice(0, 50)), ...next },
      {
        "log.100000001": log(record(1), hole, record(3), record(4)),
        "snapshot.100000004": SNAPSHOT,
        ...next,
      },
    ]
  ) assert.deepEqual(await surveyed(files), { last: "200000001", gap: undefined });
});

Deno.test("a hole is no gap if the next log has its transactions", async () => {
  const files = {
    "log.100000001": log(record(1), hole, record(3), record(4)),
    "log.100000002": log(record(2), record(3), record(4), record(5)),
  };
  assert.deepEqual(await surveyed(files), { last: "100000005", gap: undefined });
});

Deno.test("a hole at the start of an epoch is no gap if the next log has its transactions", async () => {
  const files = {
    "log.100000001": log(record(1), hole, record(2, 2)),
    "log.200000001": log(record(1, 2), record(2, 2), record(3, 2)),
  };
  assert.deepEqual(await surveyed(files), { last: "200000003", gap: undefined });
});

Deno.test("a later epoch after a hole is kept, and the survey reports the hole", async () => {
  const { last, gap, caveat } = await surveyed({
    "log.100000001": log(record(1), hole, record(3)),
    ...nextEpoch,
  });
  assert.deepEqual([last, gap], ["200000001", undefined]);
  assert.match(caveat ?? "", /^log.100000001 is unreadable after zxid 0x100000001/);
});

Deno.test("a gap names the epochs of the writes that it drops, and the highest zxid", async () => {
  const { gap } = await surveyed({
    "log.100000001": log(record(1), record(3)),
    "log.300000001": log(record(1, 3), record(2, 3)),
  });
  assert.match(
    gap ?? "",
    /after zxid 0x100000001; the later writes of epochs 1 and 3, up to zxid 0x300000002,/,
  );
});

Deno.test("a log is not cut, and no files are copied, if they have changed since the survey", async () => {
  await using host = hostWith({ "snapshot.100000000": SNAPSHOT, "log.100000001": log(record(1), record(3)) });
  const words = wordsOf((await surveyOn(host)).details);
  host.write("data/version-2/log.100000001", log(record(1, 1, 4), record(2)));
  host.write("data/version-2/snapshot.100000002", SNAPSHOT);
  for (const command of ["zk_cut_copy", "zk_history_files"]) {
    const { code, err } = await run(host, `${words}; ${command} ${host.path("data")}`);
    assert.equal(code, 1);
    assert.match(err, /changed since/);
  }
});

Deno.test("a file that cannot be read makes the survey fail, and does not shorten the history", async () => {
  await using host = hostWith({ "snapshot.100000000": SNAPSHOT, "log.100000001/file": zeros(1) });
  await assert.rejects(surveyOn(host), /cannot read log.100000001/);
});

Deno.test("a log of several pieces is read to its end, also across a record that spans them", async () => {
  const large = [1, 2, 3].map((counter) => record(counter, 1, 5_000_000));
  assert.deepEqual(await surveyed({ "log.100000001": log(...large, record(4)) }), {
    last: "100000004",
    gap: undefined,
  });
});

Deno.test("a compressed snapshot counts only if its checksum is right", async () => {
  for (const [suffix, pack] of [["gz", gzipSync], ["snappy", data.snappy]] as const) {
    const gapWith = async (bytes: Uint8Array) =>
      (await surveyed({ [`snapshot.100000005.${suffix}`]: bytes })).gap;
    assert.equal(await gapWith(pack(SNAPSHOT)), undefined);
    for (const damaged of [pack(SNAPSHOT.with(40, 9)), pack(SNAPSHOT).subarray(0, -9)]) {
      assert.match(await gapWith(damaged) ?? "", /up to zxid 0x100000005/);
    }
  }
});

/** Znode data that resembles the record of this transaction, except for its checksum. */
const lookalike = (counter: number, epoch = 1) => record(counter, epoch).with(50, 8);

Deno.test("a torn write that has lost its header is no gap, even if its data resembles a record", async () => {
  const files = { "log.100000001": log(record(1), hole, lookalike(9)), ...nextEpoch };
  assert.deepEqual(await surveyed(files), { last: "200000001", gap: undefined });
});

Deno.test("data that resembles an earlier record does not hide a gap", async () => {
  const { gap } = await surveyed({ "log.100000001": log(record(1), hole, record(3), lookalike(1)) });
  assert.match(gap ?? "", /up to zxid 0x100000003,/);
});

Deno.test("a hole before large records is no gap if the next log fills it", async () => {
  const large = [record(3, 1, 70_000), record(4, 1, 70_000)];
  const files = {
    "log.100000001": log(record(1), hole, ...large),
    "log.100000002": log(record(2), ...large),
  };
  assert.deepEqual(await surveyed(files), { last: "100000004", gap: undefined });
});

Deno.test("the survey reports the list that the server would start with", () => {
  const asks = {
    node: answered("n1\n"),
    myid: answered("1\n"),
    list: answered("server.1 = 0.0.0.0:2888:3888\nserver.4=10.90.132.14:2888:3888:participant;2181\n"),
  };
  assert.equal(listText(zookeeperSurvey(options, nodes).read(asks, []).members ?? []), list(1, 4));
});

Deno.test("a snapshot is packed in the GNU format; pax archives are read, or rejected with a reason", async () => {
  await using host = hostWith({ "snapshot.100000000": SNAPSHOT, "log.100000001": log(record(1), record(2)) });
  host.write("data/myid", "1\n");
  await run(host, "truncate -s 64M data/version-2/log.100000001");
  const sight = async (command: string) => {
    const { code, err } = await run(host, command);
    assert.deepEqual([code, err], [0, ""], command);
    using file = await openSnapshot(host.path("kept.tgz"));
    return await readSnapshot(file);
  };
  const backup = `zk_record() { zk_text=version=1; }; zk_word() { :; }; zk_backup ${host.path("data")} ${
    host.path("kept.tgz")
  }`;
  assert.equal((await sight(`export TAR_OPTIONS=--format=pax; ${backup}`)).revision, 0x100000002n);
  assert.equal((await run(host, "gzip -dc kept.tgz | grep -c PaxHeaders")).out, "0\n");
  assert.equal((await sight("tar --format=pax -czSf kept.tgz -C data .")).revision, 0x100000002n);
  const old = await sight("tar --format=pax --sparse-version=0.1 -czSf kept.tgz -C data .");
  assert.match(old.damage ?? "", /old pax format.*--format=gnu/);
});

Deno.test("recover is refused on a release on which it has not been verified", () => {
  const { change, seen } = samplesOf(target, "recover")[0] ?? assert.fail();
  assert.ok(change.case === "recover");
  const rule = (installed: string) =>
    unverifiedForbids(change, withNode(seen, change.node.name, { installed }))?.rule;
  assert.deepEqual(["3.7.2", "3.8.0", "3.9.6", "3.10.0", "3.11.0", "3.80.1"].map(rule), [
    "S22",
    undefined,
    undefined,
    undefined,
    "S22",
    "S22",
  ]);
});

Deno.test("after a fallback to an older snapshot, the log counts only as far as it is consecutive", async () => {
  for (
    const [records, last] of [
      [[record(1), record(2), record(3), record(1, 2)], 0x2_00000001n],
      [[record(1), record(4)], 0x1_00000001n],
      [[record(1), record(2), record(1, 2)], 0x1_00000002n],
    ] as const
  ) {
    for (const damaged of [SNAPSHOT.subarray(0, -3), SNAPSHOT.with(40, 9)]) {
      const found = await surveyed({ "snapshot.100000003": damaged, "log.100000001": log(...records) });
      assert.equal(found.last, last.toString(16));
    }
  }
});

Deno.test("the next log fills no gap between adjacent records, because ZooKeeper would replay both", async () => {
  const { last } = await surveyed({
    "log.100000001": log(record(1), record(4)),
    "log.100000002": log(record(2), record(3)),
  });
  assert.equal(last, "100000001");
});

Deno.test("sessions end if their timeout is at most the age of the data, and all do if the age is unknown", async () => {
  const session = (id: number, timeout: number) => [255, ...zeros(6), id, 0, 0, timeout >> 8, timeout & 255];
  const snapshot = [
    ...new TextEncoder().encode("ZKSN"),
    ...zeros(15),
    2,
    ...session(1, 4_000),
    ...session(2, 40_000),
    ...zeros(24),
  ];
  await using host = hostWith({ "snapshot.1": Uint8Array.from(snapshot) });
  for (const [age, ended] of [[3_999, []], [4_000, [1]], [0, [1, 2]]] as const) {
    const { out } = await run(host, `zk_expired_sessions ${host.path("data/version-2/snapshot.1")} ${age}`);
    assert.equal(out, ended.map((id) => `255 0 0 0 0 0 0 ${id}\n`).join(""));
  }
});
