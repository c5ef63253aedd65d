/**
 * A place for the copies of one service: a directory, a directory on an SSH host, or a prefix in an S3 bucket.
 *
 * @module
 */
import type { CopyTarget } from "../model/backup_policy.ts";
import type { Backups } from "./records.ts";
import type { Share } from "./unmounted_share.ts";

type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** Each method throws an error that says what failed, and contains no secret. */
export interface Destination extends AsyncDisposable {
  /** The names of the files; none if nothing was ever stored. */
  list(): Promise<readonly string[]>;
  /** The file appears complete or not at all, also if `chunks` throws. */
  write(file: string, chunks: Chunks): Promise<void>;
  read(file: string, sink: (chunk: Uint8Array) => void | Promise<void>): Promise<void>;
  remove(file: string): Promise<void>;
  /** For a directory on this machine: checks that its share is mounted. */
  check?(): Promise<Share>;
  /** Discards interrupted uploads that `list` does not show. */
  abortUploads?(isStale: (file: string) => boolean): Promise<void>;
}

export async function openDestination(
  backups: Backups,
  target: CopyTarget,
  stop?: AbortSignal,
): Promise<Destination> {
  const url = `${target.url}/${backups.service}`;
  if (url.startsWith("s3://")) {
    return await (await import("./copy_to_s3.ts")).bucket({ ...target, url }, stop);
  }
  if (url.startsWith("ssh://")) return (await import("./copy_over_ssh.ts")).sshDirectory(url, backups);
  return (await import("./copy_to_directory.ts")).directory(target.url, backups);
}

/** Yields blocks of `size` bytes, and a last one that may be shorter or empty. Each is valid only until the next one. */
export async function* blocks(chunks: Chunks, size: number): AsyncGenerator<Uint8Array<ArrayBuffer>> {
  const block = new Uint8Array(size);
  let filled = 0;
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      if (filled === size) {
        yield block;
        filled = 0;
      }
      const piece = chunk.subarray(at, at + size - filled);
      block.set(piece, filled);
      filled += piece.length;
      at += piece.length;
    }
  }
  yield block.subarray(0, filled);
}
