# Collects the facts that may contradict a plugin which has found no data (contradicted_data.ts), and the age of data that was set aside.

# A node that has never had a member is skipped, and so is a disk that hangs.
# Reads: pid (from the caller).
look_data_files() {
	line=''
	[ ! -e disk.out ] || read -r line <disk.out
	# Continue only if the plugin has found no data, or data without a log ("blank").
	case $line in '' | *' blank'*) ;; *) return 0 ;; esac
	look_denied
	if [ -s disk-free.out ] && [ -s aside.out ]; then look_aside_times; fi
	[ -s disk-free.out ] && { [ -n "$pid" ] || [ -s latch.out ] || [ -s started.out ]; } || return 0
	look_list_data_files
}

# Answers `denied` with a directory of the data that cannot be read. That also happens to root, as on NFS with root_squash.
# Reads: dir (from the caller); quorate_log_dir (from src/node/shell.ts).
look_denied() {
	[ ! -s disk-free.out ] || look_denied_at "$dir"
	[ ! -s log-disk-free.out ] || look_denied_at "${quorate_log_dir-}"
}

# DIR: tests the nearest directory above it that is visible, and two levels below it.
# Reads: quorate_near, quorate_path (from quorate_near).
look_denied_at() {
	quorate_near "$1" || return 0
	[ -x "$quorate_near" ] || { tell denied "$quorate_near"; return; }
	for file in "$quorate_path" "$quorate_path"/* "$quorate_path"/*/*; do
		[ -d "$file" ] && [ "$file" != "$quorate_path/lost+found" ] || continue
		[ -r "$file" ] && [ -x "$file" ] || { tell denied "$file"; return; }
	done
}

# Answers `aside-times` with a line `SECONDS PATH` for each directory that was set aside: the time of its newest file.
look_aside_times() {
	# shellcheck disable=SC2016
	ask aside-times 2 sh -c 'while IFS= read -r path; do
		printf "%s %s\n" "$(find "$path" -type f -exec stat -c %Y {} + | sort -n | tail -n 1)" "$path"
	done <aside.out'
}

# Answers `data-files` with up to 500 files that are not empty. `deleted-files` succeeds if the member has a deleted file open
# that is neither temporary nor in /var/log.
# Reads: dir, pid (from the caller).
look_list_data_files() {
	# shellcheck disable=SC2016
	ask data-files 2 sh -c '[ -e "$0" ] || exit 0
		cd -- "$0" || exit
		for file in * */* */*/* */*/*/*; do
			case $file in lost+found/*) ;; *) [ ! -f "$file" ] || [ ! -s "$file" ] || printf "%s\n" "$file" ;; esac
		done | head -n 500' "$dir"
	# In a container, the data directory has another path.
	# shellcheck disable=SC2016
	[ -z "$pid" ] || ask deleted-files 2 sh -c 'readlink "$0"/* | grep " (deleted)\$" | grep -qvE "^/(tmp/|dev/|run/|var/log/|memfd:)"' "/proc/$pid/fd"
}
