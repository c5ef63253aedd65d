# Finds the directory whose data a running member has open (misplaced_data.ts). Its settings may have been edited since its start.
# shellcheck disable=SC2086 # The patterns are expanded.

# PID DIR PATTERN: prints DIR, another directory, or nothing if that is unknown. The usual case costs no process.
# Reads: quorate_only_file (from src/node/shell.ts).
look_open_data() {
	# The empty loop keeps the last file that matches. If the process has that file open, it uses DIR.
	for open_newest in "$2"/$3; do :; done
	for open_fd in "/proc/$1"/fd/*; do
		[ ! "$open_fd" -ef "$open_newest" ] || { printf %s "$2"; return; }
	done
	# The paths of a process in a container cannot be compared with the host's.
	[ "/proc/$1/root" -ef / ] || return 0
	# Walk up from each open file. DIR wins if it is among the parents; otherwise the first parent with files that match PATTERN.
	readlink -- "/proc/$1"/fd/* | {
		other=''
		while IFS= read -r path; do
			case $path in *' (deleted)') continue ;; /*/"${quorate_only_file:-${path##*/}}") ;; *) continue ;; esac
			while path=${path%/*} && [ -n "$path" ]; do
				[ ! "/proc/$1/root$path" -ef "$2" ] || { printf %s "$2"; exit; }
				for file in "$path"/$3; do [ ! -f "$file" ] || other=${other:-$path}; done
			done
		done
		printf %s "$other"
	}
}

# PID DIR: answers `open-data` for a latched member, about its log if that has its own directory. A disk that hangs is skipped.
# Reads: quorate_data_files, quorate_log_dir, quorate_log_files (from src/node/shell.ts).
# Reads: quorate_launch_open_file (from src/playbook/contract/launch.ts).
look_used_directory() {
	[ -n "$1" ] && [ -s latch.out ] && [ -s disk-free.out ] || return 0
	if [ -n "${quorate_log_dir-}" ]; then
		[ ! -s log-disk-free.out ] || ask open-data 0 look_open_data "$1" "$quorate_log_dir" "${quorate_log_files-}"
	elif [ -n "${quorate_launch_open_file-}${quorate_data_files-}" ]; then
		ask open-data 0 look_open_data "$1" "$2" "${quorate_launch_open_file:-$quorate_data_files}"
	fi
}
