# Identifies the boot of a host, and reboots it.

# Prints an id that changes with every boot. Containers share the kernel's id, so the start time of process 1 is a part of it.
quorate_boot_id() (
	set -f
	read -r boot </proc/sys/kernel/random/boot_id && read -r line </proc/1/stat || exit
	# shellcheck disable=SC2086
	set -- ${line##*) }
	echo "$boot/${20}"
)

# BOOT: reboots the host, unless it has another boot id by now. So any number of calls reboot it once.
quorate_reboot() {
	[ "$(quorate_boot_id)" != "$1" ] || systemctl reboot
}
