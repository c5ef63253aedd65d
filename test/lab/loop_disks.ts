/** Shell functions for a host: `disk FILE TYPE` makes a file system on a loop device, and prints the device. */
export const LOOP_DISKS = `attach() {
  [ -e /dev/loop-control ] || mknod /dev/loop-control c 10 237
  device=$(losetup -f)
  [ -e $device ] || mknod $device b 7 \${device#/dev/loop}
  losetup $device $1 && echo $device
}
disk() { truncate -s 400M $1 && device=$(attach $1) && mkfs.$2 -q $device && echo $device; }`;
