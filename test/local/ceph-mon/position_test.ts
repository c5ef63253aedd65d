/** The Paxos version in the write-ahead log of a monitor's store. */
import assert from "node:assert/strict";
import { Host } from "../../unit/node/host.ts";
import { run } from "./host.ts";

const commit = (version: bigint): number[] => [
  ...new TextEncoder().encode("\x01\x14paxos\0last_committed\x08"),
  ...new Uint8Array(new BigUint64Array([version]).buffer),
];
const fragment = (
  type: number,
  bytes: readonly number[],
): number[] => [9, 9, 9, 9, bytes.length % 256, bytes.length >> 8, type, ...bytes];

/** The first block of the log ends in the middle of the second commit's version number. */
const acrossBlocks = [...commit(9n), ...Array<number>(32_761 - 30 - 23).fill(7), ...commit(522n)];

const logs = [
  {
    log: "has several commits",
    bytes: [...fragment(1, commit(9n)), ...fragment(1, commit(10n))],
    out: "committed 10\n",
  },
  {
    log: "has a commit across two blocks",
    bytes: [...fragment(2, acrossBlocks.slice(0, 32_761)), ...fragment(4, acrossBlocks.slice(32_761))],
    out: "committed 522\n",
  },
  {
    log: "ends within a commit",
    bytes: [...fragment(1, commit(9n)), ...fragment(1, commit(10n)).slice(0, -3)],
    out: "committed 9\n",
  },
  { log: "is empty", bytes: [], out: "" },
  { log: "is recycled", bytes: fragment(5, commit(9n)), out: "" },
];
for (const { log, bytes, out } of logs) {
  Deno.test(`ceph_record prints ${out.trim() || "no version"} if the newest log ${log}`, async () => {
    await using host = new Host();
    host.write("data/store.db/999999.log", Uint8Array.from(fragment(1, commit(1n))));
    host.write("data/store.db/1000000.log", Uint8Array.from(bytes));
    const ran = await run(host, `ceph_ask() { echo {}; }\nceph_record n1 10.0.0.11 ${host.path("data")}`);
    assert.deepEqual([ran.code, ran.out], [0, `{}\n${out}`]);
  });
}
