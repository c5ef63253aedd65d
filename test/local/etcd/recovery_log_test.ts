/**
 * Tests how Quorate finds the end of a write-ahead log and marks all its entries as committed, without etcd.
 * The logs come from real etcd.
 */
import assert from "node:assert/strict";
import { gunzipSync } from "node:zlib";
import { etcdShell } from "../../../plugins/etcd/shell.ts";
import { etcdSurvey } from "../../../plugins/etcd/recovery/survey.ts";
import { nodeShell } from "../../../src/node/shell.ts";
import { Host } from "../../unit/node/host.ts";
import { options } from "../../unit/etcd/options.ts";

const folder = "data/member/wal";
const first = `${folder}/0000000000000000-0000000000000000.wal`;
const varint = (value: bigint): number[] =>
  value < 128n ? [Number(value)] : [Number(value & 127n) | 128, ...varint(value >> 7n)];

/**
 * Continues the CRC-32C checksum `former` over `data`. etcd keeps such a running checksum of all data in a
 * segment.
 */
function sumOf(data: readonly number[], former: number): number {
  let sum = ~former >>> 0;
  for (const byte of data) {
    sum ^= byte;
    for (let i = 0; i < 8; i++) sum = (sum >>> 1) ^ ((sum & 1) * 0x82f63b78);
  }
  return ~sum >>> 0;
}
const entry = (term: bigint, index: bigint, size: number): number[] => {
  const data = new Array<number>(size).fill(7);
  return [
    8,
    0,
    16,
    ...varint(term),
    24,
    ...varint(index),
    ...(size === 0 ? [] : [34, ...varint(BigInt(size)), ...data]),
  ];
};
const state = (term: bigint, vote: bigint, commit: bigint): number[] => [
  8,
  ...varint(term),
  16,
  ...varint(vote),
  24,
  ...varint(commit),
];

/** A segment of these records, each [type, data]. */
class Segment {
  readonly bytes: number[] = [];
  sum = 0;
  add(type: number, data: readonly number[]): this {
    this.sum = sumOf(data, this.sum);
    const record = [8, type, 16, ...varint(BigInt(this.sum)), 26, ...varint(BigInt(data.length)), ...data];
    const padding = (8 - (record.length % 8)) % 8;
    const size = [0, 8, 16, 24].map((shift) => (record.length >>> shift) & 255);
    this.bytes.push(
      ...size,
      0,
      0,
      0,
      padding === 0 ? 0 : 128 | padding,
      ...record,
      ...new Array(padding).fill(0),
    );
    return this;
  }
  /** Returns the segment, followed by the zeros that etcd preallocates. */
  whole(): Uint8Array {
    return Uint8Array.from([...this.bytes, ...new Array<number>(4096).fill(0)]);
  }
}
const run = async (host: Host, command: string) => {
  const { code, out, err } = await host.sh(`${nodeShell}\n${etcdShell}\n${command}\n`);
  return { code, out, err };
};
const end = (host: Host) => run(host, `etcd_log_end ${host.path("data")}`);

Deno.test("the end of a log is its last entry, whatever Raft state follows it", async () => {
  for (const [term, index, size] of [[2n, 9n, 0], [3n, 200n, 100], [300n, 1_000_000_007n, 70_000]] as const) {
    await using host = new Host();
    const segment = new Segment().add(1, [8, 1, 16, 2]).add(2, entry(2n, 8n, 3)).add(
      2,
      entry(term, index, size),
    )
      .add(3, state(term, 2n ** 63n + 5n, index - 1n));
    const path = host.write(first, segment.whole());
    assert.deepEqual(await end(host), {
      code: 0,
      out: `${term} ${index} ${path} ${segment.bytes.length} ${segment.sum}\n`,
      err: "",
    });
  }
});

Deno.test("the end of a long log is found, wherever its records begin", async () => {
  await using host = new Host();
  const segment = new Segment();
  for (let index = 1n; index <= 1500n; index++) {
    segment.add(2, entry(4n, index, index % 50n === 0n ? 3000 + Number(index) * 5 : Number(index % 97n)));
  }
  for (const bytes of [segment.whole(), Uint8Array.from(segment.bytes)]) {
    const path = host.write(first, bytes);
    assert.equal((await end(host)).out, `4 1500 ${path} ${segment.bytes.length} ${segment.sum}\n`);
  }
});

/** Real logs, recorded by record.ts. Each file name has the last term and index, as etcd reported them. */
const recorded = [...Deno.readDirSync(new URL("../../unit/etcd/logs", import.meta.url))].map(({ name }) =>
  name
)
  .filter((name) => name.endsWith(".gz")).sort();
for (const name of recorded) {
  const [, version, term, index] = /^(\S+)-(\d+)-(\d+)\.gz$/.exec(name) ?? [];
  Deno.test(`etcd ${version}: the end of a log matches what etcd reports, and all entries can be committed`, async () => {
    await using host = new Host();
    const log = new Uint8Array(
      gunzipSync(await Deno.readFile(new URL(`../../unit/etcd/logs/${name}`, import.meta.url))),
    );
    const path = host.write(first, Uint8Array.from([...log, ...new Uint8Array(1024)]));
    const before = await end(host);
    assert.match(before.out, new RegExp(`^${term} ${index} ${path} `), before.err);
    assert.equal((await run(host, `etcd_commit_all ${host.path("data")}`)).code, 0);
    const after = await end(host);
    assert.match(after.out, new RegExp(`^${term} ${index} ${path} `));
    assert.notEqual(after.out, before.out, "a record more");
  });
}

Deno.test("a log record without a term or an index is not read as an entry", async () => {
  for (const torn of [[16, 2], [24, 9], [0, 0, 0, 0, 0, 0]]) {
    await using host = new Host();
    host.write(first, new Segment().add(2, entry(2n, 9n, 5)).add(2, torn).whole());
    assert.equal((await end(host)).code, 2);
  }
});

Deno.test("overwritten entries and a torn last record do not count for the end of a log", async () => {
  await using host = new Host();
  const segment = new Segment().add(2, entry(2n, 9n, 5)).add(2, entry(2n, 10n, 5)).add(2, entry(3n, 10n, 5));
  const torn = [...segment.bytes, 24, 0, 0, 0, 0, 0, 0, 0, ...new Array<number>(24).fill(0)];
  const path = host.write(first, Uint8Array.from([...torn, ...new Array<number>(64).fill(0)]));
  assert.equal((await end(host)).out, `3 10 ${path} ${segment.bytes.length} ${segment.sum}\n`);
});

Deno.test("the end of a log comes from its last segment, or from the name and state of a new one", async () => {
  await using host = new Host();
  host.write(first, new Segment().add(2, entry(2n, 9n, 5)).whole());
  const cut = new Segment().add(1, [8, 1, 16, 2]).add(3, state(4n, 1n, 254n));
  const path = host.write(`${folder}/0000000000000001-0000000000000100.wal`, cut.whole());
  assert.equal((await end(host)).out, `4 255 ${path} ${cut.bytes.length} ${cut.sum}\n`);
});

Deno.test("a missing log is reported as missing, and an unreadable log as unknown", async () => {
  await using host = new Host();
  assert.equal((await end(host)).code, 1);
  host.write(first, new Uint8Array(4096));
  assert.equal((await end(host)).code, 2);
  host.write(first, Uint8Array.from([64, 0, 0, 0, 0, 0, 0, 0, ...new Array<number>(64).fill(9)]));
  assert.equal((await end(host)).code, 2);
});

Deno.test("one appended record with a continued checksum commits the whole log", async () => {
  for (const [term, index] of [[2n, 9n], [5n, 16_384n], [70_000n, 2n ** 40n]] as const) {
    await using host = new Host();
    const segment = new Segment().add(1, [8, 1, 16, 2]).add(2, entry(term, index, 40)).add(
      3,
      state(term, 3n, 1n),
    );
    const torn = [24, 0, 0, 0, 0, 0, 0, 0, ...new Array<number>(24).fill(0)];
    const path = host.write(
      first,
      Uint8Array.from([...segment.bytes, ...torn, ...new Array<number>(512).fill(0)]),
    );
    assert.deepEqual(await run(host, `etcd_commit_all ${host.path("data")}`), { code: 0, out: "", err: "" });
    const expected = segment.add(3, state(term, 0n, index));
    assert.deepEqual(Deno.readFileSync(path), Uint8Array.from(expected.bytes));
    assert.equal(
      (await end(host)).out,
      `${term} ${index} ${path} ${expected.bytes.length} ${expected.sum}\n`,
    );
  }
});

Deno.test("the survey reports a log that goes on after a hole", async () => {
  await using host = new Host();
  const { bytes } = new Segment().add(2, entry(2n, 1n, 10)).add(2, entry(2n, 2n, 10));
  const surveyed = async (rest: readonly number[], overrides = "") => {
    host.write(first, new Uint8Array([...bytes, ...new Array<number>(8192).fill(0), ...rest]));
    const log = await host.sh(
      `${nodeShell}\n${etcdShell}\n${overrides}\netcd_log_survey ${host.path("data")}\n`,
    );
    return etcdSurvey(options).read({ log }, []);
  };
  const [whole, holed] = [await surveyed([]), await surveyed(bytes)];
  assert.deepEqual([whole.log, whole.gap], [{ term: 2n, index: 2n }, undefined]);
  assert.deepEqual(holed.log, whole.log);
  assert.match(holed.gap ?? "", /unreadable after index 2/);
  assert.equal((await surveyed([], "grep() { return 2; }")).log, "unknown");
  for (const byte of [10, 255]) assert.equal((await surveyed([0, byte, 0])).gap, holed.gap, `byte ${byte}`);
});

Deno.test("a leader's snapshot advances the log once it is committed, and a member's own does not shorten it", async () => {
  for (
    const [term, index, commit, expected] of [
      [3n, 6809n, 6809n, "3 6809"],
      [3n, 6809n, 400n, "2 400"],
      [3n, 390n, 390n, "3 390"],
      [2n, 390n, 400n, "2 400"],
    ] as const
  ) {
    await using host = new Host();
    const snapshot = [8, ...varint(index), 16, ...varint(term)];
    host.write(
      first,
      new Segment().add(2, entry(2n, 400n, 5)).add(5, snapshot).add(3, state(3n, 0n, commit)).whole(),
    );
    assert.equal((await end(host)).out.split(" ", 2).join(" "), expected);
  }
});
