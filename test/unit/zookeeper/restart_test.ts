/** What a server's files must show before a planned restart. */
import assert from "node:assert/strict";
import { historyOf } from "../../../plugins/zookeeper/history/history.ts";
import { readLog } from "../../../plugins/zookeeper/history/log.ts";
import { gzipSync } from "node:zlib";
import type { NodeReader } from "../../../src/playbook/contract/node_reader.ts";
import { cluster, target } from "../core_samples.ts";
import { flawOf, flawOfStoredData } from "../../../plugins/zookeeper/history/restart.ts";
import { mayHaveStaleRecords } from "../../../plugins/zookeeper/settings/forced_snapshots.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { sampleNode } from "../../../src/plan/sample.ts";
import { type Disk, filesOf, log, record, snapshot, zeros, zxidOf } from "./data_files.ts";

const at = (epoch: number, counter: number) => record(zxidOf(epoch, counter));
const hole = zeros(at(1, 1).length);
const start = { "snapshot.0": snapshot() };
const secondEpoch = { "log.200000001": log(at(2, 1)) };
/** The first epoch has committed two transactions. */
const leader = { ...start, "log.100000001": log(at(1, 1), at(1, 2)), ...secondEpoch };
/** This server has logged a third one. */
const longer = { ...leader, "log.100000001": log(at(1, 1), at(1, 2), at(1, 3)) };
const synchronized = { "snapshot.100000002": snapshot() };
const rebuiltLeader = { "snapshot.200000001": snapshot() };

async function flaw(
  own: Disk,
  others: Disk | readonly Disk[],
  mayBeStale: boolean,
  served = zxidOf(2, 1),
): Promise<string> {
  const witnesses = [others].flat().map((disk) => filesOf(disk));
  return await flawOf(await historyOf(filesOf(own, 1_000, 2n)), { served, witnesses, mayBeStale }) ?? "none";
}

Deno.test("a record that one witness skips is not replayed, even if another has it and no server has the flag", async () => {
  assert.match(await flaw(longer, [longer, leader], false), /0x100000003.* never committed/);
  assert.equal(await flaw(leader, [longer, leader], false), "none");
});

Deno.test("a restart must not skip the end of an epoch, or a whole epoch, that the others have", async () => {
  assert.match(await flaw(leader, longer, false), /lack zxid 0x100000003/);
  const all = { ...leader, "log.300000001": log(at(3, 1)) };
  const { "log.200000001": _, ...withoutSecond } = all;
  assert.match(await flaw(withoutSecond, all, false), /lack zxid 0x200000001/);
});

Deno.test("a record that a former leader has kept beside a later snapshot forbids no restart of another server", async () => {
  const former = {
    ...start,
    "log.100000001": longer["log.100000001"],
    "snapshot.200000004": snapshot(),
    "log.200000005": log(at(2, 5)),
  };
  assert.equal(await flaw(leader, [former, rebuiltLeader], false), "none");
});

Deno.test("a witness's snapshot outweighs the logs of servers that have lost a file", async () => {
  const applied = { ...longer, "snapshot.100000003": snapshot() };
  assert.match(await flaw(leader, [leader, applied], false), /lack zxid 0x100000003/);
  assert.equal(await flaw(longer, [leader, applied], false), "none");
});

Deno.test("a witness that cannot be read forbids no restart", async () => {
  const seen = cluster(target("n1 n2 n3"), "n1 n2 n3");
  const own = { "snapshot.0": snapshot() };
  const readerOn = (name: string): NodeReader => (command) => {
    if (name !== "n1") return Promise.reject(new Error(`${name} does not answer`));
    const isListing = command.sh.join().includes("zk_list_files");
    const listing = `0\n${own["snapshot.0"].length} snapshot.0\n`;
    return Promise.resolve(isListing ? new TextEncoder().encode(listing) : gzipSync(own["snapshot.0"]));
  };
  assert.equal(await flawOfStoredData(target("n1").nodes[0] ?? assert.fail(), seen, readerOn), undefined);
});

Deno.test("the only voter is not restarted if its files end before what it has served", async () => {
  assert.equal(await flaw(leader, [], true), "none");
  assert.match(await flaw(leader, [], false, zxidOf(2, 5)), /has served 0x200000005/);
  assert.equal(await flaw(leader, leader, false, zxidOf(2, 5)), "none");
});

Deno.test("a server stays in doubt after the others have lost the flag, until its own restart", () => {
  const overridden = { ...sampleNode("n2"), settings: { forceSnapshotSync: "false" } };
  const isInDoubt = (n1: NodeFacts) => mayHaveStaleRecords("n1", { nodes: { n1, n2: overridden } });
  assert.equal(isInDoubt(sampleNode("n1")), true);
  assert.equal(isInDoubt({ ...overridden, details: { restartDue: true } }), true);
  assert.equal(isInDoubt(overridden), false);
  assert.equal(isInDoubt({ ...overridden, hasUnreadSettings: true }), true);
});

Deno.test("with forceSnapshotSync, a restart must not replay a record that the leader lacks", async () => {
  assert.match(await flaw({ ...longer, ...synchronized }, leader, true), /0x100000003.* never committed/);
  const { "log.200000001": _, ...withoutWrites } = longer;
  assert.match(await flaw(withoutWrites, leader, true, zxidOf(1, 2)), /0x100000003.* never committed/);
  assert.equal(await flaw(leader, leader, true), "none");
  assert.equal(
    await flaw({ ...longer, ...rebuiltLeader }, leader, true),
    "none",
    "a later snapshot hides it",
  );
});

Deno.test("with forceSnapshotSync, a leader that cannot prove a commit is a reason to rebuild", async () => {
  assert.match(await flaw(leader, rebuiltLeader, true), /no other server's log proves/);
  const both = { ...longer, ...synchronized };
  assert.match(
    await flaw(both, both, true),
    /no other server's log proves/,
    "the leader has logged the same record",
  );
  assert.equal(await flaw(leader, rebuiltLeader, false), "none");
});

Deno.test("a hole before a later epoch permits a restart only if the leader's history skips it too", async () => {
  const own = { ...leader, "log.100000001": log(at(1, 1), at(1, 2), hole, at(1, 4)) };
  assert.equal(await flaw(own, leader, false), "none");
  for (const other of [longer, rebuiltLeader]) {
    assert.match(await flaw(own, other, false), /is damaged|lack zxid/);
  }
});

Deno.test("a hole that hides the beginning of an epoch is compared for that epoch too", async () => {
  const thirdEpoch = { "log.300000001": log(at(3, 1)) };
  const own = { ...leader, "log.200000001": log(hole, at(2, 2)), ...thirdEpoch };
  assert.match(await flaw(own, { ...leader, ...thirdEpoch }, false), /is damaged|lack zxid/);
});

Deno.test("a gap or a damaged record forbids a restart, but an unfinished snapshot does not", async () => {
  assert.match(
    await flaw({ ...leader, "log.100000001": log(at(1, 1), at(1, 3)) }, leader, false),
    /has a gap/,
  );
  const flipped = { ...leader, "log.100000001": log(at(1, 1).with(-3, 0), at(1, 2)) };
  assert.match(await flaw(flipped, leader, false), /would not start/);
  assert.equal(await flaw({ ...leader, "snapshot.200000005": zeros(9) }, leader, false), "none");
});

Deno.test("the log of a running server is read only as far as it is known to be written", async () => {
  const beingWritten = ReadableStream.from([log(at(1, 1), hole, at(1, 3))]);
  assert.deepEqual((await readLog(beingWritten, zxidOf(1, 1))).stranded, []);
});
