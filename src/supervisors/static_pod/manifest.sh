# Finds, moves and edits the manifest of a static pod. The kubelet runs the pod as long as the manifest is in its directory. The
# function pod_settings (mod.ts) sets the manifest's three possible paths:
#   pod_live       in the kubelet's directory: the pod runs
#   pod_stopped    outside it: the pod is stopped, and Quorate may start it
#   pod_disabled   outside it: the pod is disabled or fenced
# shellcheck shell=sh disable=SC2154

# Sets pod_file to the path of the manifest. If there are several, the one in the kubelet's directory is the newest.
# Reads: pod_disabled, pod_live, pod_stopped (from src/supervisors/static_pod/mod.ts).
pod_find_manifest() {
	pod_settings
	for pod_file in "$pod_live" "$pod_stopped" "$pod_disabled"; do
		if [ -e "$pod_file" ]; then return 0; fi
	done
	quorate_fail "there is no manifest $pod_live"
}

# Prints the manifest.
# Reads: pod_file (from pod_find_manifest).
pod_manifest() {
	pod_find_manifest && cat -- "$pod_file"
}

# Prints the other files from which the kubelet would start the same pod, such as an editor's backup. The kubelet reads all files in
# its directory, whatever their extension.
# Reads: pod_live, pod_pattern (from src/supervisors/static_pod/mod.ts).
pod_strays() (
	pod_settings
	set --
	for file in "${pod_live%/*}"/*; do
		if [ -f "$file" ] && [ "$file" != "$pod_live" ]; then set -- "$@" "$file"; fi
	done
	if [ $# -gt 0 ]; then grep -lE -e "$pod_pattern" -- "$@"; fi
)

# Fails if there is such a file. With it, the pod would return after a stop, and an edit of the manifest would have no effect.
pod_has_no_strays() {
	pod_stray_files=$(pod_strays)
	if [ -n "$pod_stray_files" ]; then
		quorate_fail "the kubelet also starts this pod from $pod_stray_files: move that file out of the folder"
	fi
}

# PATH: moves the manifest to PATH, and deletes outdated copies outside the kubelet's directory. A move also updates the manifest's
# modification time, which separates the logs of the next start from older ones.
# Reads: pod_disabled, pod_stopped (from src/supervisors/static_pod/mod.ts); pod_file (from pod_find_manifest).
pod_move() {
	pod_move_target=$1
	pod_find_manifest || return
	if [ "$pod_file" != "$pod_move_target" ]; then
		touch -- "$pod_file" || return
		mv -f -- "$pod_file" "$pod_move_target" || return
	fi
	for pod_move_outdated in "$pod_stopped" "$pod_disabled"; do
		if [ "$pod_move_outdated" != "$pod_move_target" ]; then rm -f -- "$pod_move_outdated"; fi
	done
	quorate_sync "${pod_move_target%/*}"
}

# COMMAND…: passes the manifest through this filter. If that changes it, the pod is stopped first, and stays stopped. Otherwise the
# kubelet would restart the pod at a time that no rule has judged. The previous text is kept as the file manifest-before.
# Reads: pod_file (from pod_find_manifest); pod_live, pod_marks, pod_stopped (from src/supervisors/static_pod/mod.ts).
pod_edit() (
	before=$(pod_manifest) || exit
	after=$(printf '%s\n' "$before" | "$@") || exit
	if [ "$after" = "$before" ]; then exit 0; fi

	pod_settings
	pod_can_start || exit
	mkdir -p -- "$pod_marks" || exit
	quorate_replace "$pod_marks/manifest-before" 600 "$before" || exit
	pod_stop "$pod_stopped" 30 || exit
	pod_find_manifest || exit
	if [ "$pod_file" = "$pod_live" ] || [ "$(pod_manifest)" != "$before" ]; then
		quorate_fail "another tool has written $pod_live during the edit"
		exit
	fi
	quorate_replace "$pod_file" 600 "$after"
)
