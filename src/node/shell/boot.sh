# Identifies the boot of a host, and reboots it.

# Prints an id that changes with every boot. Containers share the kernel's id, so the start time of process 1 is a part of it.
quorate_boot_id() (
	set -f
	read -r boot </proc/sys/kernel/random/boot_id && read -r line </proc/1/stat || exit
	# shellcheck disable=SC2086
	set -- ${line##*) }
	echo "$boot/${20}"
)

# BOOT_ID: reboots the host if it still has this boot id, so that repeated calls reboot it only once.
quorate_reboot() {
	[ "$(quorate_boot_id)" != "$1" ] || systemctl reboot
}
