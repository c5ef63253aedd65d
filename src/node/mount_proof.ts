/**
 * Decides whether an empty data directory proves that its data is gone (S3). An unmounted disk leaves the same empty
 * directory, so the file system there is compared with the one that the node's mark records.
 *
 * - The mount differs from the recorded one: nothing is proven. So an unmounted disk, bind mount or subvolume never
 *   counts as wiped, whatever the file system underneath looks like.
 * - The file system is the same: its data was deleted.
 * - The file system is a different one. It counts as the replacement of a lost disk if it was created after the mark
 *   was written, is mounted whole at the same place, and the former file system is on no disk of the node. The root
 *   file system never counts. So two swapped disks, or a disk that is being copied to a larger one, prove nothing. A
 *   locked or detached disk cannot be seen, so there the new file system in its place is taken as the proof.
 *
 * `stat -f -c %i` identifies only some file systems. ext4 and btrfs derive it from the UUID (btrfs also from the
 * subvolume). XFS and others give the device number (`xfs_fs_statfs`), which another disk may have after a reboot, so
 * the UUID decides for those. A container may not see the device, and a mark may have no UUID. Then one of these must
 * be true:
 *
 * - The mark is on the same mount. Its path is fixed, so this file system was mounted here when the mark was written.
 * - The device number is the same, and the node has not rebooted since.
 *
 * @module
 */
import type { DataPlace } from "../model/facts/node.ts";

/** A mount is written as `ROOT POINT`. `/ /data` is a whole file system that is mounted somewhere other than at `/`. */
const WHOLE_NON_ROOT_MOUNT = /^\/ \/./;

/** The location at which a data directory was found empty. Anything that the node did not report is false or missing. */
export interface FoundPlace extends DataPlace {
  /** The UUIDs of all file systems on the node's disks, mounted or not. */
  readonly attached: readonly string[];
  /** The file system was created after the mark was written. */
  readonly isNewer: boolean;
  /** The mark was written since the node was booted. */
  readonly sameBoot: boolean;
  /** The mark is on the same mount as the data directory. */
  readonly holdsMark: boolean;
  /**
   * The file system is in memory. That proves no loss, because the mark does not record whether the former one was in
   * memory too.
   */
  readonly inMemory?: boolean;
}

/** Why the data that a mark records at `was` may still exist. Undefined if it is proven to be gone. */
export function whyNotGone(was: DataPlace, now: FoundPlace): string | undefined {
  if (was.dataPath !== now.dataPath) return `the data was in ${was.dataPath}`;
  if (was.mount !== undefined && now.mount === undefined) {
    return "Quorate cannot determine which disk is mounted at that path";
  }
  if (was.mount !== undefined && was.mount !== now.mount) {
    // Both mount points are parents of the same path, so the longer one is nearer to it.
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

/** The mount point at which a newly formatted disk can replace the recorded one. Undefined if none is accepted. */
export const replaceableAt = ({ mount = "", fsUuid }: DataPlace): string | undefined =>
  WHOLE_NON_ROOT_MOUNT.test(mount) && fsUuid !== undefined ? pointOf(mount) : undefined;

/** Whether a newly formatted disk has replaced the recorded one. */
export const isSuccessor = (was: DataPlace, now: FoundPlace): boolean =>
  replaceableAt(was) !== undefined && was.mount === now.mount && now.isNewer &&
  was.fsUuid !== undefined && !now.attached.includes(was.fsUuid) &&
  // Trust the list of attached disks only if it includes the mounted one. Otherwise it may also be missing the former
  // disk.
  now.fsUuid !== undefined && now.attached.includes(now.fsUuid);

/**
 * Whether a file system id is only a device number. The id has 64 bits, of which a device number fills only the upper
 * half.
 */
const isDeviceNumber = (fsId: string): boolean => /^[0-9a-f]{1,8}0{8}$/.test(fsId);

/** The mount point in `ROOT POINT`, where the kernel writes a space as `\040`. */
export const pointOf = (mount: string): string =>
  (mount.split(" ")[1] ?? mount).replace(
    /\\([0-7]{3})/g,
    (_, digits) => String.fromCharCode(parseInt(digits, 8)),
  );
