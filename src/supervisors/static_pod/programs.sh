# Puts copies of the service's binaries on the PATH. They run as root on the host, so they come only from the image, and never from the
# files of a running container, which that container can change.
# shellcheck shell=sh disable=SC2154 # pod_settings (mod.ts) sets these variables.

# Puts the binaries on the PATH for client commands. If they cannot be updated, for example on a full disk, the copies
# from an earlier image are good enough.
# Reads: pod_bin (from pod_check_tools).
pod_tools() {
	pod_settings
	if ! pod_why=$(pod_update_copies 300 2>&1) && [ ! -e "$pod_bin/image" ]; then
		quorate_fail "$pod_why"
		return
	fi
	PATH=$pod_bin:$PATH
}

# Like pod_tools, for a node check, which must not write to the folder of the marks or wait long. On failure, pod_why
# has the reason.
# Reads: pod_cache (from src/supervisors/static_pod/mod.ts).
pod_check_tools() {
	pod_settings
	PATH=$pod_bin:$PATH
	if pod_read_image 2>/dev/null && pod_has_copies; then return 0; fi
	quorate_mark_new_cache
	if pod_why=$(pod_bin=$pod_cache && pod_update_copies 4 2>&1); then
		PATH=$pod_cache:$PATH
	else
		# The cache may still have copies from an earlier image, which are the last resort.
		PATH=$PATH:$pod_cache
		return 1
	fi
}

# Like pod_tools, but accepts only copies from the image that the manifest names.
# Reads: pod_bin (from pod_check_tools).
pod_copy_tools() {
	pod_settings
	pod_update_copies 300 && PATH=$pod_bin:$PATH
}

# Reads: pod_live (from src/supervisors/static_pod/mod.ts).
pod_read_image() {
	pod_image=$(pod_manifest | sed -n "s/^[ -]*image: *[\"']\{0,1\}\([^\"' ]*\).*/\1/p")
	[ -n "$pod_image" ] || quorate_fail "$pod_live names no image"
}

# SECONDS: copies the binaries into pod_bin, unless they are there. After SECONDS, the copy is finished in the background.
# Reads: pod_bin (from pod_check_tools); pod_binaries, pod_marks (from src/supervisors/static_pod/mod.ts).
# Reads: pod_image (from pod_read_image).
pod_update_copies() {
	pod_polls_left=$((10 * $1))
	pod_read_image || return
	if pod_has_copies; then return 0; fi
	mkdir -p -- "${pod_bin%/*}" || return
	pod_copy_image </dev/null >/dev/null 2>"$pod_bin.log" &
	pod_copier=$!
	# Wait until that process is gone or a zombie.
	while grep -qs '^State:.[^ZX]' "/proc/$pod_copier/status"; do
		if [ "$pod_polls_left" -le 0 ]; then
			quorate_fail "the binaries of $pod_image are still being copied"
			return
		fi
		pod_polls_left=$((pod_polls_left - 1))
		sleep 0.1
	done
	wait "$pod_copier" || quorate_fail "cannot copy the binaries of $pod_image ($(tail -n 1 -- "$pod_bin.log" | sed 's/.*: //'))." \
		"Copy these binaries of the image into $pod_marks/bin: $pod_binaries. Then run: echo $pod_image >$pod_marks/bin/image"
}

# Succeeds if the copies are current. For copies from a container's layers, the layers are compared too, because that
# container may have been older than the manifest.
# Reads: pod_bin (from pod_check_tools); pod_image (from pod_read_image).
pod_has_copies() {
	grep -qsxF -e "$pod_image" "$pod_bin/image" || return
	[ ! -e "$pod_bin/layers" ] || ! pod_now=$(pod_layers) || [ "$pod_now" = "$(cat -- "$pod_bin/layers")" ]
}

# Replaces the folder pod_bin with one that has the binaries of pod_image.
# Reads: pod_bin (from pod_check_tools); pod_image (from pod_read_image).
pod_copy_image() (
	# The copy may outlive the command that has started it, so it must not hold that command's descriptors.
	trap '' HUP
	exec 3>&- 4>&- 5>&- 6>&- 7>&- 8>&-
	# A node check limits the size of files.
	# shellcheck disable=SC3045
	ulimit -S -f unlimited
	cd / || exit
	exec 9>"$pod_bin.lock" || exit
	flock -w 300 9 || exit
	# Another command may have made the copies while this one waited for the lock.
	if pod_has_copies; then exit 0; fi

	new=$pod_bin.new
	rm -rf -- "$new" || exit
	mkdir -m 700 -- "$new" || exit
	trap 'rm -rf -- "$new"' EXIT
	if ! pod_copy_from_containerd 9>&-; then pod_copy_from_layers || exit; fi
	printf '%s\n' "$pod_image" >"$new/image" || exit
	quorate_sync "$new"/* || exit
	rm -rf -- "$pod_bin" || exit
	mv -T -- "$new" "$pod_bin"
)

# ROOT…: copies each binary into $new, from the first ROOT that has it. Some images lack a tool, but never the service itself.
# Reads: new (from pod_copy_image); pod_binaries, pod_name (from src/supervisors/static_pod/mod.ts).
pod_copy_from() {
	for binary in $pod_binaries; do
		for layer; do
			if [ -e "$layer/usr/local/bin/$binary" ]; then break; fi
		done
		# In a layer, a device file marks a file that was deleted.
		if [ -f "$layer/usr/local/bin/$binary" ]; then cp -- "$layer/usr/local/bin/$binary" "$new/" || return; fi
	done
	[ -e "$new/$pod_name" ] || quorate_fail "the image has no /usr/local/bin/$pod_name"
}

# Mounts the image with containerd's client, and copies the binaries from it.
# Reads: pod_image (from pod_read_image).
pod_copy_from_containerd() {
	if ! command -v ctr >/dev/null; then
		quorate_fail "the host has no ctr"
		return
	fi
	snapshotter=$(containerd config dump 2>/dev/null | sed -n "s/^ *snapshotter = [\"']\([a-z].*\)[\"']\$/\1/p" | head -n 1)
	snapshotter=${snapshotter:-overlayfs}
	point=$(mktemp -d /run/quorate-image.XXXXXX) || return
	timeout 120 ctr -n k8s.io images mount --snapshotter "$snapshotter" "$pod_image" "$point" >/dev/null && pod_copy_from "$point"
	code=$?
	timeout 30 ctr -n k8s.io images unmount --rm --snapshotter "$snapshotter" "$point" >/dev/null 2>&1
	rmdir -- "$point"
	return "$code"
}

# The fallback for CRI-O and Docker, and for when containerd is down.
# Reads: new (from pod_copy_image).
pod_copy_from_layers() {
	layers=$(pod_layers) || return
	# shellcheck disable=SC2086
	pod_copy_from $layers && printf '%s\n' "$layers" >"$new/layers"
}

# Prints the read-only layers of the running container's image, the top one first. They are read from the host's mount table, because
# a container may be able to change its own.
# Reads: pod_pid, pod_state (from pod_read_state).
pod_layers() (
	pod_read_state
	[ "$pod_state" = active ] && pod_is_static "$pod_pid" || exit
	grep -F ' - overlay ' /proc/self/mountinfo | while read -r _ _ _ _ point options; do
		# shellcheck disable=SC3013
		[ ! "$point" -ef "/proc/$pod_pid/root" ] || printf '%s\n' "$options"
	done | tail -n 1 | tr ', ' '\n' | sed -n 's/^lowerdir+\{0,1\}=//p' | tr : '\n' | grep '^/'
)

# PID: succeeds if the process belongs to a static pod, the only kind whose id has no dashes. The id is read from the
# cgroup, because any pod can imitate the name and the mounts of a process.
pod_is_static() {
	grep -oE 'pod[0-9a-f]{8}[-_0-9a-f]*' "/proc/$1/cgroup" | head -n 1 | grep -qxE 'pod[0-9a-f]{32}'
}
