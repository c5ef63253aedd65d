/**
 * A place for the copies of one service: a directory, a directory on an SSH host, or a prefix in an S3 bucket.
 *
 * @module
 */
import type { CopyTarget } from "../../model/policy/backup_policy.ts";
import type { Chunks, Sink } from "./chunks.ts";
import type { Backups } from "./records.ts";
import type { Share } from "./unmounted_share.ts";

/** The target answers, but does not permit this listing. It may still accept copies. */
export class ListingDenied extends Error {}

/** A place that stores copies. Each method throws an error that says what failed, and that contains no secret. */
export interface Destination extends AsyncDisposable {
  /** The names of the files; none if nothing was ever stored. */
  list(): Promise<readonly string[]>;
  /**
   * Writes a file atomically: it appears complete or not at all, even if `chunks` throws. Resolves only after the target
   * has confirmed the file, because older copies are deleted next. The confirmation must need no permission to read.
   */
  write(file: string, chunks: Chunks): Promise<void>;
  read(file: string, sink: Sink): Promise<void>;
  remove(file: string): Promise<void>;
  /** For a directory on this machine: checks that its share is mounted. */
  check?(): Promise<Share>;
  /** For a directory on this machine: whether it is on the file system of this path. */
  sharesDiskWith?(path: string): Promise<boolean>;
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
  if (url.startsWith("ssh://")) return (await import("./copy_over_ssh.ts")).sshDirectory(url, backups, stop);
  return (await import("./copy_to_directory.ts")).directory(target.url, backups, stop);
}
