/**
 * The format of a copy: zstd, then age. `age -d | zstd -d` reads it without Quorate.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { pipeline, Readable, type Transform } from "node:stream";
import { createZstdCompress, createZstdDecompress } from "../state/zlib.ts";
import { countGarbage } from "./transfer_memory.ts";

/** The parameter `ZSTD_c_compressionLevel`. */
const ZSTD_LEVEL = 100;

type Bytes = AsyncIterable<Uint8Array>;
const CHUNK = 256 * 1024;

export async function* fileChunks(path: string): Bytes {
  using file = await Deno.open(path);
  for (;;) {
    const chunk = new Uint8Array(CHUNK), length = await file.read(chunk);
    if (length === null) return;
    countGarbage(length);
    yield chunk.subarray(0, length);
  }
}

/** Passes the chunks on. `end` gets their size and hash before the stream ends, and may throw. */
export async function* measured(
  chunks: Bytes,
  end: (digest: { bytes: number; sha256: string }) => void,
): Bytes {
  const hash = createHash("sha256");
  let bytes = 0;
  for await (const chunk of chunks) {
    hash.update(chunk);
    bytes += chunk.length;
    yield chunk;
  }
  end({ bytes, sha256: hash.digest("hex") });
}

/** An error of the source or the transform is thrown by the iteration. */
const through = (chunks: Bytes, transform: Transform): Bytes =>
  pipeline(Readable.from(chunks, { objectMode: false }), transform, () => {});

export const compressed = (chunks: Bytes): Bytes =>
  through(
    chunks,
    createZstdCompress({ chunkSize: CHUNK, params: { [ZSTD_LEVEL]: 1 } }),
  );

export const decompressed = (chunks: Bytes): Bytes =>
  through(chunks, createZstdDecompress({ chunkSize: CHUNK }));

export async function* encrypted(chunks: Bytes, recipients: readonly string[]): Bytes {
  const encrypter = new (await import("age-encryption")).Encrypter();
  for (const recipient of recipients) {
    try {
      encrypter.addRecipient(recipient);
    } catch {
      throw new Error(`${recipient} in encryptTo is not a valid age public key`);
    }
  }
  yield* await encrypter.encrypt(ReadableStream.from(chunks));
}

/** The private keys are at fault, not the copy. */
export class WrongIdentity extends Error {}

/** `identities` is the text of an identity file. No error quotes it. */
export async function* decrypted(chunks: Bytes, identities: string): Bytes {
  const decrypter = new (await import("age-encryption")).Decrypter();
  try {
    for (const key of identities.match(/^AGE-SECRET-KEY-\S+/gm) ?? [""]) decrypter.addIdentity(key);
  } catch {
    throw new WrongIdentity("the identity file has no valid line that starts with AGE-SECRET-KEY-");
  }
  yield* await decrypter.decrypt(ReadableStream.from(chunks)).catch(() => {
    throw new WrongIdentity(
      "no key in the identity file decrypts the copy: use the key of a recipient in encryptTo",
    );
  });
}
