/**
 * Encrypts a copy in the format age v1. The library writes and reads the header, which has the keys. The payload uses the runtime's
 * native ChaCha20-Poly1305, because the library's is written in JavaScript, and is several times slower.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { createCipheriv, createDecipheriv, hkdfSync } from "node:crypto";
import { blocks, type Chunks } from "./chunks.ts";
import { release } from "./transfer_memory.ts";

const CIPHER = "chacha20-poly1305";
/** In the age format, the payload is a nonce, followed by chunks that each end with an authentication tag. */
const NONCE_BYTES = 16;
const CHUNK_BYTES = 64 * 1024;
const TAG_BYTES = 16;
/** Matches the last line of the header, which contains the header's MAC. */
const HEADER_END = /\n--- [A-Za-z0-9+/]{43}\n/;
const LONGEST_HEADER = 1024 ** 2;

const payloadKey = (fileKey: Uint8Array, nonce: Uint8Array): Uint8Array =>
  new Uint8Array(hkdfSync("sha256", fileKey, nonce, "payload", 32));

/** The nonce of a chunk: a big-endian counter of 11 bytes, and one byte that marks the last chunk. */
function chunkNonce(index: number, isLast: boolean): Uint8Array {
  const nonce = Buffer.alloc(12);
  nonce.writeUIntBE(index, 5, 6);
  nonce[11] = Number(isLast);
  return nonce;
}

export async function* encrypted(chunks: Chunks, recipients: readonly string[]): AsyncGenerator<Uint8Array> {
  const encrypter = new (await import("age-encryption")).Encrypter();
  for (const recipient of recipients) {
    try {
      encrypter.addRecipient(recipient);
    } catch {
      throw new Error(`${recipient} in encryptTo is not a valid age public key`);
    }
  }
  // Add a dummy recipient to capture the file key. It adds nothing to the header.
  const fileKey = Promise.withResolvers<Uint8Array>();
  encrypter.addRecipient({
    wrapFileKey(key) {
      fileKey.resolve(key.slice());
      return [];
    },
  });
  // Get the header and the nonce by encrypting an empty file, and cutting off the tag of its only chunk.
  const start = (await encrypter.encrypt(new Uint8Array())).subarray(0, -TAG_BYTES);
  const key = payloadKey(await fileKey.promise, start.subarray(-NONCE_BYTES));
  yield start;
  let index = 0;
  for await (const { bytes, isLast } of blocks(chunks, CHUNK_BYTES)) {
    const cipher = createCipheriv(CIPHER, key, chunkNonce(index++, isLast), { authTagLength: TAG_BYTES });
    const sealed = cipher.update(bytes);
    yield sealed;
    release(sealed);
    yield Buffer.concat([cipher.final(), cipher.getAuthTag()]);
  }
}

/** Thrown if no private key fits. The copy itself may be intact. */
export class WrongIdentity extends Error {}

/**
 * Decrypts a copy, and yields only authenticated data. `identities` is the text of an identity file, which no error
 * message quotes.
 */
export async function* decrypted(chunks: Chunks, identities: string): AsyncGenerator<Uint8Array> {
  const decrypter = new (await import("age-encryption")).Decrypter();
  try {
    for (const key of identities.match(/^AGE-SECRET-KEY-\S+/gm) ?? [""]) decrypter.addIdentity(key);
  } catch {
    throw new WrongIdentity("the identity file has no valid line that starts with AGE-SECRET-KEY-");
  }
  // The library tries the identities in order, so it reaches this one only if the header is readable and no key fits.
  let noKeyFits = false;
  decrypter.addIdentity({
    unwrapFileKey() {
      noKeyFits = true;
      return null;
    },
  });
  let key: Uint8Array | undefined;
  let index = 0;
  async function* payload(): AsyncGenerator<Uint8Array> {
    let start = Buffer.alloc(0);
    for await (const chunk of chunks) {
      if (key !== undefined) {
        yield chunk;
        continue;
      }
      start = Buffer.concat([start, chunk]);
      const found = HEADER_END.exec(start.toString("latin1"));
      const end = found === null ? Infinity : found.index + found[0].length;
      if (start.length >= end + NONCE_BYTES) {
        const fileKey = await decrypter.decryptHeader(new Uint8Array(start.subarray(0, end))).catch(() => {
          if (!noKeyFits) throw new Error("its encryption header is damaged");
          throw new WrongIdentity(
            "no key in the identity file decrypts the copy: use the key of a recipient in encryptTo",
          );
        });
        key = payloadKey(fileKey, start.subarray(end, end + NONCE_BYTES));
        yield start.subarray(end + NONCE_BYTES);
      } else if (start.length > LONGEST_HEADER) return;
    }
  }
  for await (const { bytes, isLast } of blocks(payload(), CHUNK_BYTES + TAG_BYTES)) {
    if (key === undefined) throw new Error("it does not start with the header of an age file");
    const plain = decryptChunk(key, chunkNonce(index, isLast), bytes);
    // Only an empty file may end with an empty chunk.
    if (plain === undefined || (plain.length === 0 && index > 0)) {
      throw new Error("its encrypted data is truncated or altered");
    }
    index++;
    yield plain;
    release(plain);
  }
}

/** Decrypts one chunk. Undefined if its authentication tag is invalid. */
function decryptChunk(key: Uint8Array, nonce: Uint8Array, sealed: Uint8Array): Uint8Array | undefined {
  if (sealed.length < TAG_BYTES) return undefined;
  const decipher = createDecipheriv(CIPHER, key, nonce, { authTagLength: TAG_BYTES });
  decipher.setAuthTag(sealed.subarray(-TAG_BYTES));
  const plain = decipher.update(sealed.subarray(0, -TAG_BYTES));
  try {
    decipher.final();
    return plain;
  } catch {
    return undefined;
  }
}
