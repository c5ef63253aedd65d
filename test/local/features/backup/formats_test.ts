/**
 * Checks that other programs can read Quorate's backup copies, and that Quorate can read their files. The
 * long tests need the git history.
 */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { sh } from "../../../hosts/process.ts";
import { provide } from "../../../hosts/setup.ts";
import type { Chunks } from "../../../../src/features/backup/chunks.ts";
import { compressed, decompressed } from "../../../../src/features/backup/compression.ts";
import { downloadCopy, listCopies } from "../../../../src/features/backup/copies.ts";
import { decrypted, encrypted } from "../../../../src/features/backup/encryption.ts";
import { furtherTest } from "../../../lab/scope.ts";
import { manager } from "../../../files/features/backup/manager.ts";

const CHUNK = 64 * 1024;
const SEALED = CHUNK + 16;
const identity = await generateIdentity();
const recipient = await identityToRecipient(identity);

async function joined(chunks: Chunks): Promise<Buffer> {
  return Buffer.concat(await Array.fromAsync(chunks, (chunk) => Buffer.from(chunk)));
}

/** Yields the bytes in pieces of `size`. It reuses one buffer, as the real producers of a transfer do. */
function* inPieces(bytes: Uint8Array, size: number): Generator<Uint8Array> {
  const buffer = new Uint8Array(size);
  for (let at = 0; at < bytes.length; at += size) {
    const piece = bytes.subarray(at, at + size);
    buffer.set(piece);
    yield buffer.subarray(0, piece.length);
  }
}

Deno.test("an encrypted file opens, at every boundary of a chunk", async () => {
  for (const size of [0, 1, CHUNK - 1, CHUNK, CHUNK + 1, 2 * CHUNK, 3 * CHUNK + 5]) {
    const plain = randomBytes(size);
    const sealed = await joined(encrypted(inPieces(plain, 999), [recipient]));
    assert.ok(plain.equals(await joined(decrypted(inPieces(sealed, 57), identity))), `${size} bytes`);
  }
});

Deno.test("a copy that an earlier release has encrypted still opens", async () => {
  const folder = new URL("../../../unit/released/", import.meta.url);
  const key = Deno.readTextFileSync(new URL("copy.identity", folder));
  const plain = await joined(decrypted([Deno.readFileSync(new URL("copy.age", folder))], key));
  assert.ok(Buffer.alloc(CHUNK + 1, 7).equals(plain));
});

Deno.test("an error of the storage is not blamed on the copy, and a failure closes the source", async () => {
  const file = await joined(encrypted([randomBytes(3 * CHUNK)], [recipient]));
  let closed = 0;
  function* failingAfter(length: number) {
    try {
      yield* inPieces(file.subarray(0, length), 999);
      throw new Error("the share is gone");
    } finally {
      closed++;
    }
  }
  for (const length of [9, 2 * CHUNK]) {
    await assert.rejects(joined(decrypted(failingAfter(length), identity)), /the share is gone/);
  }
  await assert.rejects(joined(decrypted(failingAfter(CHUNK), await generateIdentity())), /no key/);
  assert.equal(closed, 3);
});

Deno.test("an encrypted file that was altered, cut at a chunk, extended or reordered is rejected", async () => {
  const file = await joined(encrypted([randomBytes(3 * CHUNK)], [recipient]));
  const start = file.length - 3 * SEALED;
  const header = file.subarray(0, start);
  const chunk = (index: number) => file.subarray(start + index * SEALED).subarray(0, SEALED);
  for (
    const pieces of [
      [file.with(start + 9, ~(file[start + 9] ?? 0))],
      [header],
      [header, chunk(0), chunk(1)],
      [file, Uint8Array.of(0)],
      [header, chunk(1), chunk(0), chunk(2)],
    ]
  ) await assert.rejects(joined(decrypted(pieces, identity)), /truncated or altered/);
  await assert.rejects(joined(decrypted([randomBytes(99)], identity)), /header is missing or damaged/);
});

Deno.test("a file of zeros is rejected before it is read to its end", async () => {
  const zeros = Array.from({ length: 100 }, () => new Uint8Array(CHUNK));
  let read = 0;
  const counted = zeros.values().map((chunk) => (read++, chunk));
  await assert.rejects(joined(decrypted(counted, identity)), /header is missing or damaged/);
  assert.equal(read, 1);
});

Deno.test("a damaged header is not blamed on the key", async () => {
  const file = Buffer.from(await joined(encrypted([randomBytes(9)], [recipient])));
  for (const at of [file.indexOf("\n--- ") + 9, "age-".length]) {
    const damaged = Uint8Array.from(file).with(at, file[at] === 65 ? 66 : 65);
    await assert.rejects(
      joined(decrypted([damaged], identity)),
      /its encryption header is missing or damaged/,
    );
  }
});

Deno.test("data of any entropy survives compression, and is decompressed in small chunks", async () => {
  for (
    const plain of [
      Buffer.alloc(0),
      Buffer.alloc(20e6),
      randomBytes(3e6),
      Buffer.from(randomBytes(2e6).toHex()),
    ]
  ) {
    const packed = await joined(compressed(inPieces(plain, 300_001)));
    let at = 0;
    for await (const chunk of decompressed(inPieces(packed, 700_001))) {
      assert.ok(chunk.length <= 1024 ** 2 && plain.subarray(at, at += chunk.length).equals(chunk));
    }
    assert.equal(at, plain.length);
  }
});

for (const policy of [{}, { encryptTo: [recipient] }]) {
  const kind = "encryptTo" in policy ? "an encrypted" : "a plain";
  furtherTest(
    `age, zstd and the release f6d9f70e read ${kind} copy, and that release's copy is read`,
    async () => {
      await provide({ age: "decrypts a backup copy", zstd: "decompresses a backup copy" });
      using m = manager(policy);
      const { backups } = m;
      const { folder } = backups;
      const out = `${folder}/out`;
      const data = Buffer.concat([randomBytes(3e6), Buffer.alloc(3e6)]);
      await m.stream(async (begin) => {
        const file = await begin();
        await file.write(data);
        await file.keep(1);
      });
      const mustHaveData = (): void => {
        assert.ok(readFileSync(out).equals(data));
        Deno.removeSync(out);
      };
      const [ours = assert.fail()] = (await listCopies(backups)).copies;
      Deno.writeTextFileSync(`${folder}/key`, identity);
      const decrypt = "encryptTo" in policy ? 'age -d -i "$1/key"' : "cat";
      await sh(`${decrypt} "$2" >"$1/packed" && zstd -d <"$1/packed" >"$1/out"`, [folder, ours.url]);
      mustHaveData();

      const repository = new URL("../../../..", import.meta.url).pathname;
      await sh('git -C "$1" archive f6d9f70e src | tar -x -C "$2"', [repository, folder]);
      const old = await import(`file://${folder}/src/tasks/backup/copies.ts`);
      await old.downloadCopy(backups, (await old.listCopies(backups)).copies[0], identity, out);
      mustHaveData();

      Deno.removeSync(`${m.share}/metadata`, { recursive: true });
      await old.storeCopy(
        backups,
        ours.target,
        ours.manifest,
        m.world.nowMs,
        assert.fail,
        new AbortController().signal,
      );
      await downloadCopy(backups, (await listCopies(backups)).copies[0] ?? assert.fail(), identity, out);
      mustHaveData();
    },
  );
}
