# Puts the service's binaries on the PATH: those of the running container, or copies from its image. They run on the host, with the
# host's paths.
# shellcheck shell=sh disable=SC2154 # pod_settings (mod.ts) sets these variables.

# Uses the running container, or else copies that exist. It writes nothing, so a check may call it.
pod_container_tools() {
	pod_read_state
	if [ "$pod_state" = active ]; then PATH=/proc/$pod_pid/root/usr/local/bin:$PATH; else PATH=$pod_bin:$PATH; fi
}

# The same, but it makes the copies if no container runs.
pod_tools() {
	pod_container_tools
	[ "$pod_state" = active ] || pod_copy_tools
}

# Uses copies, which outlast the container. They are made again when the manifest names another image.
pod_copy_tools() {
	pod_settings
	pod_image=$(pod_manifest | sed -n "s/^[ -]*image: *[\"']\{0,1\}\([^\"' ]*\).*/\1/p")
	[ -n "$pod_image" ] || { quorate_fail "$pod_live names no image"; return; }
	grep -qsxF -e "$pod_image" "$pod_bin/image" || pod_copy_image || return
	PATH=$pod_bin:$PATH
}

pod_copy_image() (
	# A check limits the size of files.
	# shellcheck disable=SC3045
	ulimit -S -f unlimited
	mkdir -p -- "$pod_marks" && new=$(mktemp -d "$pod_bin.XXXXXX") || exit
	trap 'rm -rf -- "$new"' EXIT
	pod_read_state
	pod_copy_from "/proc/$pod_pid/root" 2>/dev/null || why=$(pod_copy_from_containerd 2>&1) || {
		quorate_fail "cannot read the image $pod_image (${why##*: }). Copy these binaries of it into $pod_bin: $pod_binaries." \
			"Then run: echo $pod_image >$pod_bin/image"
		exit
	}
	printf '%s\n' "$pod_image" >"$new/image" && quorate_sync "$new"/* && rm -rf -- "$pod_bin" && mv -T -- "$new" "$pod_bin"
)

# ROOT: copies the binaries into $new. Older images lack some tools, but never the service itself.
pod_copy_from() {
	for binary in $pod_binaries; do
		[ "$binary" = "$pod_name" ] || [ -e "$1/usr/local/bin/$binary" ] || continue
		cp -- "$1/usr/local/bin/$binary" "$new/" || return
	done
}

pod_copy_from_containerd() {
	command -v ctr >/dev/null || { quorate_fail "no container runs, and the host has no ctr"; return; }
	snapshotter=$(containerd config dump 2>/dev/null | sed -n "s/^ *snapshotter = [\"']\([a-z].*\)[\"']\$/\1/p" | head -n 1)
	set -- --snapshotter "${snapshotter:-overlayfs}"
	point=$(mktemp -d /run/quorate-image.XXXXXX) || return
	timeout 120 ctr -n k8s.io images mount "$@" "$pod_image" "$point" >/dev/null && pod_copy_from "$point"
	code=$?
	timeout 30 ctr -n k8s.io images unmount --rm "$@" "$point" >/dev/null 2>&1
	rmdir -- "$point"
	return "$code"
}
