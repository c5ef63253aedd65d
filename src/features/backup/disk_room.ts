/**
 * How much of the management node's disk the default backups may use.
 *
 * @module
 */
import { statfsSync } from "node:fs";
import type { Retention } from "../../model/backup_policy.ts";
import { bytes } from "../../report/format.ts";
import type { Backups } from "./records.ts";

/** A disk keeps at least this much free. Ceph's monitors exit below 5%, and the management node may have one. */
const RESERVE_BYTES = 512 * 1024 ** 2;
const RESERVE_SHARE = 0.05;

/** What is kept on a disk that has no room for a further backup. Otherwise the old backups would block every new one. */
export const SHORT_RETENTION: Retention = { last: 2, daily: 0, weekly: 0 };

/** The largest default backup that fits now. It leaves the reserve, and as much again for the snapshot of a repair. */
export function roomIn({ folder }: Backups): number {
  const { bavail, blocks, bsize } = statfsSync(folder);
  return (bavail * bsize - Math.max(RESERVE_BYTES, blocks * bsize * RESERVE_SHARE)) / 2;
}

export function noRoomText({ folder }: Backups): string {
  const { bavail, bsize } = statfsSync(folder);
  return `it would leave too little disk space for repairs in ${folder}, where ${
    bytes(bavail * bsize)
  } are free`;
}
