/** Tests that Quorate reads real etcd snapshots without etcd's tools. */
import assert from "node:assert/strict";
import { gunzipSync } from "node:zlib";
import { createHash } from "node:crypto";
import fc from "../../fast_check.ts";
import { readSnapshot } from "../../../plugins/etcd/recovery/snapshot.ts";
import type { SnapshotBytes } from "../../../src/model/io/store.ts";
import { contentsOf, historyOf } from "../../../src/features/backup/rebuilt_cluster.ts";

const hashOf = (bytes: Uint8Array): string => createHash("sha256").update(bytes).digest("hex");
const fileOf = (bytes: Uint8Array): SnapshotBytes => ({
  size: bytes.length,
  read: (at, length) => Promise.resolve(bytes.slice(at, at + length)),
  sha256: (length) => Promise.resolve(hashOf(bytes.subarray(0, length))),
});
const recorded = async (name: string): Promise<Uint8Array> =>
  new Uint8Array(
    gunzipSync(await Deno.readFile(new URL(`../../unit/etcd/snapshots/${name}.gz`, import.meta.url))),
  );
const names = ["3.4.23-empty", "3.4.23-151", "3.5.30-71", "3.6.17-41", "3.7.4-41"] as const;
const [empty, older, newer, of36, of37] = await Promise.all(names.map(recorded));
assert.ok(empty && older && newer && of36 && of37);
/** Appends a valid checksum to the data, as etcd does in a snapshot. */
const summed = (data: Uint8Array): Uint8Array =>
  new Uint8Array([...data, ...Uint8Array.fromHex(hashOf(data))]);

Deno.test("a snapshot's revision matches `etcdctl snapshot status`, and its hash matches the data", async () => {
  for (
    const [bytes, revision] of [[empty, 0n], [older, 151n], [newer, 71n], [of36, 41n], [of37, 41n]] as const
  ) {
    const hash = hashOf(bytes.subarray(0, -32));
    const { members: _, version: _version, landmarks: _landmarks, logIndex = 0n, ...sight } =
      await readSnapshot(
        fileOf(bytes),
      );
    assert.deepEqual(sight, { revision, hash, damage: undefined });
    assert.ok(logIndex >= revision && logIndex < revision + 20n, "each of these writes is one log entry");
  }
});

Deno.test("an etcd snapshot yields its cluster version and its member list", async () => {
  for (
    const [bytes, expected] of [
      [older, "3.4.0"],
      [newer, "3.5.0"],
      [of36, "3.6.0"],
      [of37, "3.7.0"],
    ] as const
  ) {
    const { version, members } = await readSnapshot(fileOf(bytes));
    assert.equal(version, expected);
    assert.ok(members !== undefined && members.length > 0);
    for (const m of members) {
      assert.match(`${m.id} ${m.role} ${m.peerUrls}`, /^[1-9a-f][0-9a-f]+ voter http:\/\/\S+$/);
    }
  }
});

Deno.test("an etcd snapshot that is truncated or altered anywhere is reported as damaged", async () => {
  await fc.assert(
    fc.asyncProperty(fc.constantFrom(older, newer), fc.nat(), async (bytes, at) => {
      const cut = await readSnapshot(fileOf(bytes.subarray(0, at % (bytes.length - 32))));
      assert.match(cut.damage ?? "", /cut off|has the SHA-256/);
      const changed = bytes.slice();
      changed[at % bytes.length] = (changed[at % bytes.length] ?? 0) ^ 1;
      assert.match((await readSnapshot(fileOf(changed))).damage ?? "", /has the SHA-256/);
    }),
    { numRuns: 300 },
  );
});

Deno.test("a copy of a member's database is accepted with a caveat, unless it lacks pages", async () => {
  for (const bytes of [older, newer, of36, of37]) {
    const database = bytes.subarray(0, -32);
    const whole = await readSnapshot(fileOf(bytes));
    const { caveat, ...sight } = await readSnapshot(fileOf(database));
    assert.deepEqual(sight, whole);
    assert.match(caveat ?? "", /only in the member's log are lost/);
    // etcd grows the file ahead of its use.
    assert.equal(
      (await readSnapshot(fileOf(new Uint8Array([...database, ...new Uint8Array(8192)])))).damage,
      undefined,
    );
    assert.match((await readSnapshot(fileOf(database.subarray(0, -4096)))).damage ?? "", /cut off/);
  }
});

Deno.test("a snapshot's landmarks are the first changes at revisions that are powers of two", async () => {
  const { landmarks = {} } = await readSnapshot(fileOf(older));
  assert.deepEqual(Object.values(landmarks).map(({ at }) => at), [2, 4, 8, 16, 32, 64, 128]);
  assert.equal(new Set(Object.values(landmarks).map(({ digest }) => digest)).size, 7);
});

Deno.test("a snapshot with arbitrary bytes and a valid checksum is either read or reported as unreadable", async () => {
  await fc.assert(
    fc.asyncProperty(
      fc.constantFrom(older, newer),
      fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 40 }),
      async (bytes, changes) => {
        const data = bytes.slice(0, -32);
        // Half of the changes hit the first 512 bytes, which describe the structure of the database.
        changes.forEach(([at, byte], i) => data[at % (i % 2 === 0 ? 512 : data.length)] = byte);
        const { hash, damage, revision } = await readSnapshot(fileOf(summed(data)));
        assert.equal(hash, hashOf(data));
        assert.ok(damage !== undefined || revision !== undefined);
      },
    ),
    { numRuns: 500 },
  );
});

Deno.test("a compaction that removes the first change of a transaction does not look like a rebuilt cluster", async () => {
  const contents = async (name: string) => contentsOf(await readSnapshot(fileOf(await recorded(name))));
  const [before, after] = [
    await contents("3.4.23-transaction"),
    await contents("3.4.23-transaction-compacted"),
  ];
  assert.notEqual(after.landmarks?.[2]?.digest, before.landmarks?.[2]?.digest);
  assert.deepEqual(historyOf(after, [before]), { continued: [before], isRebuilt: false });
});
