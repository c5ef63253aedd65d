/**
 * Decides whether an empty data directory proves that its data is gone (S3). A disk that is not mounted leaves the same
 * empty directory, so the file system there is compared with the one that the node's mark records.
 *
 * 1. Something else is mounted there than when the mark was written: nothing is proven. So a disk, a bind mount or a
 *    subvolume that is not mounted never counts as wiped, whatever the file system below it looks like.
 * 2. The file system is the same: its data was deleted.
 * 3. The file system is another one. It counts as the successor of a lost disk if it was made after the mark was written,
 *    is mounted whole at the same place, and the former one is on no disk of the node. The root file system never does.
 *    So two disks that changed places, and one that is being copied to a larger one, prove nothing. A disk that is locked
 *    or detached cannot be seen: then it counts that somebody has made a file system and mounted it in its place.
 *
 * `stat -f -c %i` is an identity for some file systems only. ext4 and btrfs make it of the UUID (btrfs: and of the
 * subvolume). XFS and others give the device's number (`xfs_fs_statfs`), which another disk may have after a boot. There the
 * UUID decides. A container may not see the device, and marks of 0.1.0 have no UUID. Then one of these has to hold:
 *
 * - The mark is on the same mount. Its path is fixed, so this file system was mounted here when the mark was written.
 * - The number is the same, and the node was not booted since.
 *
 * @module
 */
import type { DataPlace } from "../model/node.ts";

/** A mount is written as `ROOT POINT`. `/ /data` is a whole file system that is mounted somewhere other than at `/`. */
const WHOLE_NON_ROOT_MOUNT = /^\/ \/./;

/** Where a data directory was found empty. What the node did not report is false, or missing. */
export interface FoundPlace extends DataPlace {
  /** The UUIDs of all file systems on the node's disks, mounted or not. */
  readonly attached: readonly string[];
  /** It was made after the mark was written. */
  readonly isNewer: boolean;
  /** The mark was written since the node was booted. */
  readonly sameBoot: boolean;
  /** The mark is on the same mount. */
  readonly holdsMark: boolean;
  /** It is in memory. That proves nothing, because the mark does not record whether the former one was. */
  readonly inMemory?: boolean;
}

/** Why the data that a mark places at `was` may still exist; undefined where it is proven gone. */
export function whyNotGone(was: DataPlace, now: FoundPlace): string | undefined {
  if (was.dataPath !== now.dataPath) return `the data was in ${was.dataPath}`;
  if (was.mount !== undefined && now.mount === undefined) {
    return "Quorate cannot determine which disk is mounted at that path";
  }
  if (was.mount !== undefined && was.mount !== now.mount) {
    // Both points are above the same path, so the longer one is nearer to it.
    const [former, present] = [pointOf(was.mount), pointOf(now.mount ?? "")];
    return present.length > former.length
      ? `a file system is now mounted at ${present}, and may hide the data`
      : `what was mounted at ${former} is no longer mounted`;
  }
  if (isSame(was, now) || isSuccessor(was, now)) return undefined;
  if (was.fsUuid !== undefined && was.fsUuid !== now.fsUuid && now.attached.includes(was.fsUuid)) {
    return `the disk that held the data is attached, but not mounted: its UUID is ${was.fsUuid}`;
  }
  if (now.inMemory && was.fsUuid === undefined) {
    return "that path is on a new file system in memory: unless a disk belongs there, a reboot or a remount has erased the data";
  }
  return "that path is now on a different file system, so a disk may not be mounted";
}

function isSame(was: DataPlace, now: FoundPlace): boolean {
  if (!isDeviceNumber(was.fsId)) return was.fsId === now.fsId;
  if (was.fsUuid !== undefined && now.fsUuid !== undefined) return was.fsUuid === now.fsUuid;
  return was.mount !== undefined && now.holdsMark || was.fsId === now.fsId && now.sameBoot;
}

const isSuccessor = (was: DataPlace, now: FoundPlace): boolean =>
  was.mount !== undefined && was.mount === now.mount && WHOLE_NON_ROOT_MOUNT.test(was.mount) && now.isNewer &&
  was.fsUuid !== undefined && !now.attached.includes(was.fsUuid) &&
  // A list without the disk that is mounted there says nothing about others.
  now.fsUuid !== undefined && now.attached.includes(now.fsUuid);

/** The id has 64 bits, and a device's number fills the upper half only. */
const isDeviceNumber = (fsId: string): boolean => /^[0-9a-f]{1,8}0{8}$/.test(fsId);

/** The mount point in `ROOT POINT`, where the kernel writes a space as `\040`. */
export const pointOf = (mount: string): string =>
  (mount.split(" ")[1] ?? mount).replace(
    /\\([0-7]{3})/g,
    (_, digits) => String.fromCharCode(parseInt(digits, 8)),
  );
