/**
 * Writes the download of a backup to a temporary file, and hashes it on the way.
 *
 * @module
 */
import { createHash } from "node:crypto";
import type { SnapshotFile } from "../engine/outside.ts";
import { writeAll } from "../state/atomic_write.ts";
import type { HashedPrefix } from "../state/snapshot_file.ts";
import { countGarbage } from "./transfer_memory.ts";
import type { Manifest } from "./manifest.ts";

export interface Downloaded extends Pick<Manifest, "bytes" | "sha256"> {
  readonly prefix: HashedPrefix | undefined;
}

/** `keep` does not rename the file: it calls `complete`, so that the caller can check the snapshot first. */
export async function partFile(path: string, complete: (file: Downloaded) => void): Promise<SnapshotFile> {
  const file = await Deno.open(path, { write: true, create: true, truncate: true, mode: 0o600 });
  const hash = createHash("sha256");
  // SSH delivers 32 KiB at a time, and each write costs a switch to another thread.
  const buffer = new Uint8Array(1024 ** 2);
  let bytes = 0, filled = 0;
  // A snapshot may end with the checksum of all that precedes it. So the state of the hash is kept from shortly before the end.
  let older: HashedPrefix | undefined, newer: HashedPrefix | undefined;
  const flush = async (): Promise<void> => {
    await writeAll(file, buffer.subarray(0, filled));
    filled = 0;
  };
  const sha256 = (): string => hash.copy().digest("hex");
  return {
    path: path.replace(/\.part$/, ""),
    sha256,
    async write(piece) {
      if (filled + piece.length > buffer.length) await flush();
      // Only the built-in client delivers small pieces, and allocates a buffer for each.
      if (filled === 0 && piece.length >= buffer.length / 2) await writeAll(file, piece);
      else {
        buffer.set(piece, filled);
        filled += piece.length;
        countGarbage(piece.length);
      }
      if (bytes - (newer?.bytes ?? 0) >= buffer.length) {
        [older, newer] = [newer, { bytes, hash: hash.copy() }];
      }
      hash.update(piece);
      bytes += piece.length;
    },
    async keep() {
      await flush();
      await file.sync();
      file.close();
      complete({ bytes, sha256: sha256(), prefix: older });
    },
    async drop() {
      file[Symbol.dispose]();
      await Deno.remove(path).catch(() => {});
    },
  };
}
