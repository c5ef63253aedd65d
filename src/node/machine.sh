# The part of the node check that identifies the machine and its disks (machine.ts). For a latched member it starts no process.

# Prints the firmware's UUID, which survives a reinstallation, and the id of the installed system. A container would see the UUID
# of its host, and some machines have none.
look_machine_id() {
	machine_uuid='' machine_id=''
	[ -e /run/systemd/container ] || read -r machine_uuid 2>/dev/null </sys/class/dmi/id/product_uuid
	read -r machine_id </etc/machine-id
	printf '%s\n' "firmware=$machine_uuid" "machine=$machine_id"
}

# MOUNT LOG_MOUNT DIR: the numbers of the mounts that `look` has found, and the data directory. LOG_MOUNT may be empty.
look_machine() {
	look_machine_id
	look_machine_disk "$1" disk-free.out ''
	[ -z "$2" ] || look_machine_disk "$2" log-disk-free.out log.
	[ ! -L "$3" ] || echo link=yes
	[ -s latch.out ] || echo attached= /dev/disk/by-uuid/*
}

# MOUNT ANSWER PREFIX: prints the mount and its UUID, if there is no latch, or if it names another file system than the file ANSWER.
# Reads: quorate_mount, quorate_source (from quorate_mount); quorate_uuid (from quorate_uuid).
look_machine_disk() {
	read -r machine_fs _ <"$2"
	machine_line=''
	while read -r machine_line; do
		case $machine_line in "${3}fsId=$machine_fs") return 0 ;; "${3}fsId="*) break ;; esac
	done <latch.out
	# A latch without such a line gives nothing to compare with, so print nothing.
	[ -n "$machine_line" ] || [ ! -s latch.out ] || return 0
	quorate_mounted=$1
	quorate_mount || return 0
	quorate_uuid "$quorate_source"
	printf '%s\n' "${3}mount=$quorate_mount" "${3}fsUuid=$quorate_uuid"
}
