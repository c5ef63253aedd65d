/**
 * Reads and hashes a snapshot file in chunks.
 *
 * @module
 */
import { createHash, type Hash } from "node:crypto";
import type { SnapshotBytes } from "../model/io/store.ts";

const PIECE = 1024 * 1024;

/** The SHA-256 of the first bytes of a file, which can be continued. */
export interface HashedPrefix {
  readonly bytes: number;
  readonly hash: Hash;
}

/**
 * Hashes a file as it streams past. A snapshot may end with a checksum of everything before it, so `prefix` keeps the
 * state of the hash from shortly before the end.
 */
export function runningHash() {
  const hash = createHash("sha256");
  let bytes = 0;
  let older: HashedPrefix | undefined;
  let newer: HashedPrefix | undefined;
  return {
    update(chunk: Uint8Array): void {
      if (bytes - (newer?.bytes ?? 0) >= PIECE) [older, newer] = [newer, { bytes, hash: hash.copy() }];
      hash.update(chunk);
      bytes += chunk.length;
    },
    soFar: () => ({ bytes, sha256: hash.copy().digest("hex"), prefix: older }),
  };
}

/** Opens a snapshot for random access. `prefix` saves hashing those bytes again. */
export async function openSnapshot(path: string, prefix?: HashedPrefix): Promise<SnapshotBytes & Disposable> {
  const file = await Deno.open(path);
  const { size } = await file.stat();
  const read = async (at: number, length: number, into?: Uint8Array): Promise<Uint8Array> => {
    await file.seek(at, Deno.SeekMode.Start);
    const wanted = Math.max(0, Math.min(length, size - at));
    const bytes = into?.subarray(0, wanted) ?? new Uint8Array(wanted);
    for (let have = 0; have < bytes.length;) {
      const n = await file.read(bytes.subarray(have));
      if (n === null) return bytes.subarray(0, have);
      have += n;
    }
    return bytes;
  };
  return {
    size,
    read,
    async sha256(length) {
      const known = prefix !== undefined && prefix.bytes <= length ? prefix : undefined;
      const hash = known?.hash.copy() ?? createHash("sha256");
      const buffer = new Uint8Array(PIECE);
      for (let at = known?.bytes ?? 0; at < length; at += PIECE) {
        hash.update(await read(at, Math.min(PIECE, length - at), buffer));
      }
      // Keep the state of the hash, because `restore` first hashes the data, and then the whole file.
      prefix = { bytes: length, hash: hash.copy() };
      return hash.digest("hex");
    },
    [Symbol.dispose]: () => file.close(),
  };
}
