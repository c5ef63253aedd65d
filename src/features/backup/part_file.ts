/**
 * Writes the download of a snapshot to a temporary file, and hashes it on the way.
 *
 * @module
 */
import type { SnapshotFile } from "../../model/io/store.ts";
import { type HashedPrefix, runningHash } from "../../state/snapshot_file.ts";
import type { Digest } from "./chunks.ts";
import { fileWriter } from "./file_writer.ts";
import { countGarbage } from "./transfer_memory.ts";

export interface Downloaded extends Digest {
  readonly prefix: HashedPrefix | undefined;
}

/**
 * A snapshot file that stays a `.part` file. Its `keep` calls `complete` instead of renaming it, so that the caller can
 * check the snapshot first.
 */
export async function partFile(
  path: string,
  onWritten: () => void,
  complete: (file: Downloaded) => void,
): Promise<SnapshotFile> {
  const file = await fileWriter(path, { isDurable: true, onWritten });
  const hash = runningHash();
  return {
    path: path.replace(/\.part$/, ""),
    sha256: () => hash.soFar().sha256,
    write(piece) {
      // Small pieces come from the built-in SSH client, which allocates a new buffer for each.
      if (piece.length < 512 * 1024) countGarbage(piece.length);
      hash.update(piece);
      return file.write(piece);
    },
    async keep() {
      await file.end();
      file[Symbol.dispose]();
      complete(hash.soFar());
    },
    async drop() {
      file[Symbol.dispose]();
      await Deno.remove(path).catch(() => {});
    },
  };
}
