/**
 * Tests whether ZooKeeper would load a snapshot file.
 *
 * A snapshot ends with a "seal": the Adler-32 of all earlier bytes (8 bytes), and the text `/` with its length (5). ZooKeeper skips
 * a file without a correct seal, and silently loads an older one (SnapStream.sealStream, FileSnap.deserialize).
 *
 * @module
 */
import { gunzipped, joinedBytes, unsnappied } from "quorate";
import { adler32 } from "./adler32.ts";
import type { DataFile } from "./zxid.ts";

const MAGIC = "ZKSN";
const SEAL_BYTES = 13;
const DECOMPRESS = { gz: gunzipped, snappy: unsnappied } as const;

/** False if the file is cut short or damaged. An error of `pieces` itself is thrown, because it says nothing about the file. */
export async function isSealed(
  { compression }: DataFile,
  pieces: AsyncIterable<Uint8Array>,
): Promise<boolean> {
  let magic = "";
  let checksum = 1;
  let tail: Uint8Array = new Uint8Array(0);
  try {
    for await (const piece of compression === undefined ? pieces : DECOMPRESS[compression](pieces)) {
      magic += String.fromCharCode(...piece.subarray(0, MAGIC.length - magic.length));
      const bytes = joinedBytes([tail, piece]);
      const sealAt = Math.max(0, bytes.length - SEAL_BYTES);
      checksum = adler32(bytes, 0, sealAt, checksum);
      tail = bytes.subarray(sealAt);
    }
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
  return magic === MAGIC && tail.toHex() === `${checksum.toString(16).padStart(16, "0")}000000012f`;
}
