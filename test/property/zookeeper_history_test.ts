/** The reader of ZooKeeper's files, on generated lives of a server. test/lab/zookeeper_loader_test.ts compares it with ZooKeeper's loader. */
import assert from "node:assert/strict";
import { historyOf } from "../../plugins/zookeeper/history/history.ts";
import { flawOf } from "../../plugins/zookeeper/history/restart.ts";
import fc from "../fast_check.ts";
import { filesOf, log, record, snapshot } from "../unit/zookeeper/data_files.ts";
import { generatedDisks } from "../unit/zookeeper/generated_disks.ts";

Deno.test("ZooKeeper's history has every committed write unless the reader reports a loss", () =>
  fc.assert(
    fc.asyncProperty(generatedDisks, async ({ disk, committed, isSound }) => {
      const { end, dropped, holes, fault, cut } = await historyOf(filesOf(disk));
      const last = committed.at(-1) ?? 0n;
      if (isSound) assert.deepEqual([end, dropped, fault, cut], [last, [], undefined, undefined]);
      if (dropped.length + holes.length === 0 && fault === undefined) assert.equal(end, last);
      assert.ok(end === 0n || committed.includes(end), "the history ends with a committed write");
    }),
    { numRuns: 500 },
  ));

Deno.test("ZooKeeper's history does not depend on the pieces in which its files arrive", () =>
  fc.assert(
    fc.asyncProperty(generatedDisks, fc.integer({ min: 1, max: 200 }), async ({ disk }, pieceBytes) => {
      assert.deepEqual(await historyOf(filesOf(disk, pieceBytes)), await historyOf(filesOf(disk, 1e6)));
    }),
    { numRuns: 100 },
  ));

Deno.test("a sound ZooKeeper server may restart, and none that would skip a committed write", () =>
  fc.assert(
    fc.asyncProperty(generatedDisks, fc.boolean(), async ({ disk, committed, isSound }, mayBeStale) => {
      const whole = log(...committed.map((zxid) => record(zxid)));
      const witness = filesOf({
        "snapshot.0": snapshot(),
        [`log.${(committed[0] ?? 1n).toString(16)}`]: whole,
      });
      const files = filesOf(disk);
      const history = await historyOf(files);
      const flaw = await flawOf(history, { served: committed.at(-1), witnesses: [witness], mayBeStale });
      if (isSound) assert.equal(flaw, undefined);
      if (flaw !== undefined) return;

      const logs = await Promise.all(files.all.filter(({ kind }) => kind === "log").map(files.readLog));
      const isLoaded = (zxid: bigint): boolean =>
        zxid <= (history.snapshot?.zxid ?? -1n) ||
        logs.some(({ runs }) => runs.some(({ first, last }) => first <= zxid && zxid <= last));
      assert.deepEqual(committed.filter((zxid) => !isLoaded(zxid)), []);
    }),
    { numRuns: 500 },
  ));
