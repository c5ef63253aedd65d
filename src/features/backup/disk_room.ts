/**
 * How much of the management node's disk the default backups may use.
 *
 * @module
 */
import { statfsSync } from "node:fs";
import type { Retention } from "../../model/policy/backup_policy.ts";
import { bytes } from "../../report/format.ts";
import type { Backups } from "./records.ts";

/** A disk keeps at least this much free. Ceph's monitors exit below 5%, and the management node may have one. */
const RESERVE_BYTES = 512 * 1024 ** 2;
const RESERVE_SHARE = 0.05;

/** What is kept on a disk that has no room for a further backup. Otherwise the old backups would block every new one. */
export const SHORT_RETENTION: Retention = { last: 2, daily: 0, weekly: 0 };

function spaceOf({ folder, diskSpace }: Backups): ReturnType<NonNullable<Backups["diskSpace"]>> {
  if (diskSpace !== undefined) return diskSpace();
  const { bavail, blocks, bsize } = statfsSync(folder);
  return { freeBytes: bavail * bsize, totalBytes: blocks * bsize };
}

/**
 * The largest default backup that fits now, or after `freedBytes` are deleted. It leaves the reserve, and as much again
 * for the snapshot of a repair.
 */
export function roomIn(backups: Backups, freedBytes = 0): number {
  const { freeBytes, totalBytes } = spaceOf(backups);
  return (freeBytes + freedBytes - Math.max(RESERVE_BYTES, totalBytes * RESERVE_SHARE)) / 2;
}

/** The space that the deletion of a file frees. A compressed file frees less than its size, and a hard link nothing. */
export function bytesFreedBy(path: string): number {
  const { blocks, nlink } = Deno.statSync(path);
  return nlink === 1 ? (blocks ?? 0) * 512 : 0;
}

export const noRoomText = (backups: Backups): string =>
  `it would leave too little disk space for repairs in ${backups.folder}, where ${
    bytes(spaceOf(backups).freeBytes)
  } are free`;
