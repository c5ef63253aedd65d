# What a host needs for a temporary instance (runner.sh): room, memory, and the means to confine it.

# DIR KIB: the disk of DIR has room for KIB, and 32 MiB stay free for the member and other programs. Call it before each copy.
quorate_runner_room() (
	why=$(quorate_needs_room "$1" 0 $(($2 + 32768)) /dev/null 2>&1) ||
		quorate_fail "there is no room for a copy of the data: $(printf '%s\n' "$why" | sed -n 2p); free some space on that disk"
)

# DIR ARCHIVE: the same for the contents of a .tar.gz file. tar reports a damaged one.
quorate_runner_room_to_unpack() {
	quorate_runner_room "$1" $(($(gzip -dc <"$2" 2>/dev/null | wc -c) / 1024))
}

# PATH…: prints the KiB that these files use. A missing file uses none.
quorate_used_kib() {
	du -sckD -- /dev/null "$@" 2>/dev/null | sed -n '$s/[^0-9].*//p'
}

# KIB: so much memory is available, and 128 MiB more for the program itself.
# Reads: quorate_recovers (from the caller).
quorate_runner_memory() (
	needed=$(($1 + 131072)) available=$(quorate_available_memory) || exit
	[ "$available" -ge "$needed" ] ||
		quorate_fail "a copy of the data needs about $((needed / 1024)) MiB of memory, and $((available / 1024)) MiB are available;" \
			"free some memory${quorate_recovers:+, or add swap}"
)

# Prints the KiB that a new process can get. Outside a recovery swap does not count, because the serving member would be swapped out.
# Reads: quorate_recovers (from the caller).
quorate_available_memory() (
	memory=$(quorate_meminfo MemAvailable) && swap=$(quorate_meminfo SwapFree) || exit
	[ -n "${quorate_recovers-}" ] || swap=0
	echo $((memory + swap))
)

# FIELD: prints its KiB.
quorate_meminfo() {
	sed -n "s/^$1: *\\([0-9]*\\) kB\$/\\1/p" /proc/meminfo | grep . || quorate_fail "/proc/meminfo has no $1"
}

# Succeeds if this host can confine a temporary instance.
# Reads: quorate_holder (from quorate_scratch_network).
quorate_can_confine() (
	command -v nsenter >/dev/null && quorate_can_isolate && quorate_scratch_network 2>/dev/null || exit
	[ -z "$quorate_holder" ] || kill "$quorate_holder"
)

# Succeeds if systemd has Type=exec, StandardOutput=append:, and mounts for one unit. All of these came with 240, or may be left out
# silently before it (systemd's change 9852). RHEL 8 has them in its 239, so an older version is tested with a unit that only checks a mount.
quorate_can_isolate() {
	quorate_version=$(systemctl --version) && quorate_version=${quorate_version#systemd } && quorate_version=${quorate_version%%[!0-9]*}
	[ "${quorate_version:-0}" -ge 240 ] || timeout 20 systemd-run -q --wait --collect --service-type=exec -p StandardOutput=append:/dev/null \
		-p BindReadOnlyPaths=/etc/passwd:/etc/group /bin/sh -c '[ /etc/passwd -ef /etc/group ]' </dev/null >/dev/null 2>&1
}

# Sets quorate_network, the unit's setting for a private network. In a container without CAP_NET_ADMIN, systemd cannot bring its
# loopback up, and systemd 257 refuses NetworkNamespacePath= too. There the network belongs to a user namespace, and the process
# quorate_holder holds it until the unit has entered it.
quorate_scratch_network() {
	quorate_network=PrivateNetwork=yes quorate_holder=''
	[ $((0x$(sed -n 's/^CapEff:[[:blank:]]*//p' /proc/1/status) >> 12 & 1)) = 0 ] || return 0
	# shellcheck disable=SC2016
	quorate_holder=$(unshare -Urn sh -c 'ip link set lo up || exit; sleep 60 </dev/null >/dev/null 2>&1 & echo $!') ||
		{ quorate_fail "this container cannot create a private network: install unshare and ip, and allow user namespaces"; return; }
	quorate_network=PrivateNetwork=no
}
