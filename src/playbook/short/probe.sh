# Finds the members of a service in the short form for `--from`, and changes nothing; see discovery.ts.

# PID PATTERN: prints for each open file of a process the nearest directory above it in which PATTERN matches. With
# $raft_shares_dir, that very file must be open.
# Reads: raft_shares_dir (from src/playbook/short/discovery.ts).
# shellcheck disable=SC2086 # The pattern is expanded.
raft_find_data() {
	readlink "/proc/$1"/fd/* | grep '^/' | grep -vE '^/(dev|proc|sys|run|var/log)/' | while IFS= read -r path; do
		[ -z "$raft_shares_dir" ] || [ "${path##*/}" = "$2" ] || continue
		while path=${path%/*} && [ -n "$path" ]; do
			for file in "$path"/$2; do [ ! -e "$file" ] || { printf '%s\n' "$path"; break 2; }; done
		done
	done | sort -u
}

# PROCESS UNIT PATTERN DIR: lists the processes named PROCESS, with their data directories and listening sockets. UNIT
# and DIR are the plugin's defaults.
raft_probe() {
	ask processes 0 quorate_processes "$1"
	ask default-unit 0 sv_value "$2" LoadState
	ask default-dir 2 readlink -m -- "$4"
	while read -r id _; do
		ask "data.$id" 0 raft_find_data "$id" "$3"
		ask "listeners.$id" 0 quorate_listeners "$id"
	done <processes.out
}
