/**
 * Encrypts and decrypts a copy in the format age v1.
 *
 * @module
 */
import type { Chunks } from "./chunks.ts";
import { countGarbage } from "./transfer_memory.ts";

/** Copies each chunk, because a stream reads ahead, and the producer reuses its buffer. */
async function* copied(chunks: Chunks, onError?: (error: unknown) => void): AsyncGenerator<Uint8Array> {
  try {
    for await (const chunk of chunks) {
      // The library allocates as much again for its output.
      countGarbage(2 * chunk.length);
      yield new Uint8Array(chunk);
    }
  } catch (error) {
    onError?.(error);
    throw error;
  }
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
  await using source = copied(chunks);
  yield* await encrypter.encrypt(ReadableStream.from(source));
}

/** Ends at once unless the file begins as age's do. The library would hold a file of zeros in memory, as one line. */
async function* ifAgeFile(chunks: Chunks): AsyncGenerator<Uint8Array> {
  let first: number | undefined;
  for await (const chunk of chunks) {
    first ??= chunk[0];
    if (first !== undefined && first !== "age".charCodeAt(0)) return;
    yield chunk;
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
  // The library's errors do not say whose fault it is, so this holds the reason for a failure at each stage.
  let failure: unknown = new Error("its encryption header is missing or damaged");
  let readError: unknown;
  // The library tries the identities in order, so it reaches this one only if the header is readable and no key fits.
  decrypter.addIdentity({
    unwrapFileKey() {
      failure = new WrongIdentity(
        "no key in the identity file decrypts the copy: use the key of a recipient in encryptTo",
      );
      return null;
    },
  });
  await using source = copied(ifAgeFile(chunks), (error) => readError = error);
  try {
    const plain = await decrypter.decrypt(ReadableStream.from(source));
    failure = new Error("its encrypted data is truncated or altered");
    yield* plain;
  } catch {
    throw readError ?? failure;
  }
}
