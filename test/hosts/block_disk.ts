/**
 * A host's disk as ext4 on a loop device, so that it has a page cache that a power cut can drop. The image is `DISK.img`, a
 * sparse file in the lab's tmpfs. The kernel releases the loop device with its last mount, so the lab's cleanup covers it.
 *
 * @module
 */
import { sh } from "./process.ts";

/**
 * A script that mounts the image. The options remove ext4's extra guarantees: it commits only when asked to,
 * and a rename does not flush the file's data. Two labs may pick the same free loop device, so the script
 * retries.
 */
const MOUNT = `for try in 1 2 3 4 5; do
    if mount -t ext4 -o loop,noatime,errors=remount-ro,commit=600,noauto_da_alloc,noinit_itable $1.img $1; then exit 0; fi
  done; exit 1`;

/** Mounts a new, empty file system at `disk`. */
export const formatBlockDisk = (disk: string, sizeMiB: number): Promise<string> =>
  sh(
    `mkdir -p $1
    if mountpoint -q $1; then umount -l $1; fi
    rm -f $1.img; truncate -s $2M $1.img
    mkfs.ext4 -q -m 0 -b 4096 -J size=16 -E nodiscard,lazy_itable_init=1,lazy_journal_init=1 $1.img
    ${MOUNT}`,
    [disk, `${sizeMiB}`],
  );

/**
 * Drops all unflushed writes, by EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH. Neither data nor the
 * journal reach the device afterwards.
 */
export const dropUnflushed = (disk: string): Promise<string> =>
  sh(
    `mountpoint -q $1
    perl -e 'open(D, "<", $ARGV[0]) && ioctl(D, 0x8004587d, $flags = pack("L", 2)) or die "$ARGV[0]: $!\\n"' $1`,
    [disk],
  );

/**
 * Remounts the disk with only the data that had reached the device. It mounts a copy of the image, because
 * another mount namespace may keep the former file system alive.
 */
export const remountBlockDisk = (disk: string): Promise<string> =>
  sh(`cp --sparse=always $1.img $1.copy; umount -l $1; mv $1.copy $1.img; ${MOUNT}`, [disk]);

export const saveImage = (disk: string): Promise<string> =>
  sh("sync -f $1; cp --sparse=always $1.img $1.saved", [disk]);

export const restoreImage = (disk: string): Promise<string> =>
  sh(`umount -l $1; mv $1.saved $1.img; ${MOUNT}`, [disk]);

/** Triggers an ext4 error, after which the file system refuses all writes, even to open files. */
export const failBlockDisk = (disk: string): Promise<string> =>
  sh(
    `sync -f $1; device=$(findmnt -n -o SOURCE --mountpoint $1)
    echo "a test host's disk fails" >/sys/fs/ext4/\${device##*/}/trigger_fs_error`,
    [disk],
  );

/**
 * Implements `Host.room` for a block disk. A filler file takes up the remaining space. It has no data, so it
 * uses no memory.
 */
export async function leaveRoom(disk: string, size: number | "none"): Promise<void> {
  await sh(
    `rm -f $1/filler*; sync -f $1
    if [ $2 = none ]; then
      # A call that fails keeps what it has got. Each flush releases blocks that were reserved for pending writes.
      for round in 1 2 3; do fallocate -l $(stat -c %s $1.img) $1/filler$round 2>/dev/null || true; sync -f $1; done
    else
      excess=$(($(stat -c %s $1.img) / 1048576 - $2))
      if [ $excess -gt 0 ]; then fallocate -l \${excess}M $1/filler; fi
    fi`,
    [disk, `${size}`],
  );
}
