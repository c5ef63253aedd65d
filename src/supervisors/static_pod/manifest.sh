# Finds, renames and edits the manifest of a static pod.
# shellcheck shell=sh disable=SC2154 # pod_settings (mod.ts) sets these variables.

# Sets pod_file to the manifest. One in the kubelet's folder is newer than one that was moved out of it.
# Reads: pod_disabled, pod_live, pod_stopped (from src/supervisors/static_pod/mod.ts).
pod_find_manifest() {
	pod_settings
	for pod_file in "$pod_live" "$pod_stopped" "$pod_disabled"; do [ ! -e "$pod_file" ] || return 0; done
	quorate_fail "there is no manifest $pod_live"
}

# Reads: pod_file (from pod_find_manifest).
pod_manifest() {
	pod_find_manifest && cat -- "$pod_file"
}

# Prints the other files from which the kubelet would start the same pod. It reads all files, whatever their extension.
# Reads: pod_live, pod_pattern (from src/supervisors/static_pod/mod.ts).
pod_strays() (
	pod_settings
	set --
	for file in "${pod_live%/*}"/*; do
		[ ! -f "$file" ] || [ "$file" = "$pod_live" ] || set -- "$@" "$file"
	done
	[ $# = 0 ] || grep -lE -e "$pod_pattern" -- "$@"
)

# With a copy in the folder, the pod would return after a stop, and an edit would have no effect.
pod_has_no_strays() {
	pod_copies=$(pod_strays)
	[ -z "$pod_copies" ] || quorate_fail "the kubelet also starts this pod from $pod_copies: move that file out of the folder"
}

# PATH: moves the manifest to PATH, and deletes outdated copies. Updates its modification time, which separates the
# logs of the next start from older ones.
# Reads: pod_disabled, pod_stopped (from src/supervisors/static_pod/mod.ts); pod_file (from pod_find_manifest).
pod_move() {
	pod_find_manifest || return
	[ "$pod_file" = "$1" ] || { touch -- "$pod_file" && mv -f -- "$pod_file" "$1"; } || return
	for pod_other in "$pod_stopped" "$pod_disabled"; do [ "$pod_other" = "$1" ] || rm -f -- "$pod_other"; done
	quorate_sync "${1%/*}"
}

# COMMAND…: passes the manifest through this filter. If that changes it, the pod is stopped first, and stays stopped: the kubelet
# would restart it at a time that nobody has checked. The former text is kept among the marks.
# Reads: pod_file (from pod_find_manifest); pod_live, pod_marks, pod_stopped (from src/supervisors/static_pod/mod.ts).
pod_edit() (
	before=$(pod_manifest) && after=$(printf '%s\n' "$before" | "$@") || exit
	[ "$after" != "$before" ] || exit 0
	pod_settings
	pod_can_start && mkdir -p -- "$pod_marks" && quorate_replace "$pod_marks/manifest-before" 600 "$before" &&
		pod_stop "$pod_stopped" 30 && pod_find_manifest || exit
	[ "$pod_file" != "$pod_live" ] && [ "$(pod_manifest)" = "$before" ] ||
		{ quorate_fail "another tool has written $pod_live during the edit"; exit; }
	quorate_replace "$pod_file" 600 "$after"
)
