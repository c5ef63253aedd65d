# The part of the node check that is the same for all services. Its standard output becomes one JSON document; every byte that others wrote
# travels in base64, so that nothing a node says can break it. Answers wait in memory-backed files, never on a data disk.
#
# A process costs a host about a millisecond, and every run checks every node, so shell builtins are used where possible.

# NAME SECONDS COMMAND…: stores the command's output and exit code as the answer NAME. The code is also in $asked. SECONDS is 0
# for a shell function, and for a command that has its own deadline or cannot hang.
ask() {
	asking=$1 seconds=$2
	shift 2
	if [ "$seconds" = 0 ]; then
		# A subshell would cost a process. But a plugin's function may assign `dir`, which the rest of the check reads.
		asking_dir=${dir-}
		"$@" >"$asking.out" 2>"$asking.err" </dev/null
		asked=$? dir=$asking_dir
	else
		timeout -k 1 "$seconds" "$@" >"$asking.out" 2>"$asking.err" </dev/null
		asked=$?
	fi
	echo "$asked" >"$asking.code"
}

# Like `ask`, but beside the rest of the check, which must not read the answer. A repair waits for the check of a stopped member,
# whose slow questions do not depend on each other. The script waits for the jobs in $beside at its end (check.ts).
# A log cannot be asked for in this way, because look_hide_secrets reads it.
ask_beside() {
	ask "$@" &
	beside="$beside $!"
}

# NAME TEXT: stores TEXT as a successful answer.
tell() {
	printf %s "$2" >"$1.out"
	echo 0 >"$1.code"
}

# Checks what all services have. Sets $pid for the plugin's part: one live process, or nothing.
# Reads: service, unit (from src/node/check.ts); quorate_log_dir (from src/node/shell.ts).
look() {
	marks=/var/lib/quorate/$service
	look_host
	look_disk
	sv_check "$unit"
	[ ! -s unit.out ] || quorate_note_unit_user "$unit" <unit.out
	look_rare_marks
	look_process
	for mark in latch intent started fenced; do look_usual_mark "$mark"; done
	quorate_check_guard
	look_lock
	look_free_space
	[ -z "${quorate_log_dir-}" ] || look_log
}

look_host() {
	# Process 1 is root's. To another user, every disk would look read-only.
	[ -O /proc/1 ] || tell rights none
	[ ! -e /run/quorate/rebooting ] || tell rebooting yes
	[ ! -e /run/systemd/shutdown/scheduled ] || tell shutdown yes
}

# Checks the disk of the data directory, and starts to measure its free space.
# Reads: dir (from src/node/check.ts); quorate_mounted (from quorate_mounted); quorate_near, quorate_path (from quorate_near).
look_disk() {
	measuring=''
	quorate_near "$dir" || return
	tell path "$quorate_path"
	looked_at=$quorate_near
	quorate_mounted "$looked_at"
	looked_mount=$quorate_mounted
	own_dir=/var/lib/quorate
	[ -d "$own_dir" ] || own_dir=/var/lib
	# This runs in the background, because the disk may hang. A healthy disk answers before systemd does.
	stat -f -c '%i %S %b %a %f %c %d %T' -- "$looked_at" "$own_dir" /etc >.free 2>/dev/null &
	measuring=$!
	if look_writable "$looked_at" "$looked_mount"; then tell mount rw; else tell mount ro; fi
	ask aside 0 quorate_asides "$quorate_path"
}

# These marks have an answer only if they exist.
# Reads: marks (from look).
look_rare_marks() {
	[ ! -e "$marks/dependents" ] || tell stopped-dependents yes
	[ ! -e "$marks/accepted" ] || ask acceptance 0 look_mark "$marks/accepted"
	for mark in maintenance approval pause witnesses; do
		[ ! -e "$marks/$mark" ] || ask "$mark" 0 look_mark "$marks/$mark"
	done
}

# Sets $pid, and checks that process.
# Reads: cgroup, main (from sv_check); dir, process, unit (from src/node/check.ts); quorate_data_files (from src/node/shell.ts).
look_process() {
	pid='' name=''
	[ -z "$main" ] || read -r name <"/proc/$main/comm"
	# Usually the unit's main process is the member. Only otherwise is all of /proc searched.
	if [ "$name" = "$process" ] && ! quorate_is_shell "$main"; then
		pid=$main
		tell pids "$pid
"
	else
		ask pids 0 quorate_pids "$process" "$unit" "$dir" "$cgroup"
		read -r pid <pids.out
		pid=${pid:-$main}
	fi
	[ -n "$pid" ] || return 0
	ask activity 0 look_activity "$pid"
	[ -z "${quorate_data_files-}" ] || ask unwritable 0 quorate_unwritable
}

# NAME: reads a mark that always has an answer. Plugins expect the error message of cat, which runs only for an unusual error.
# Reads: asked (from ask); marks (from look).
look_usual_mark() {
	ask "$1" 0 look_mark "$marks/$1"
	if [ "$asked" = 0 ] || ! read -r line <"$1.err"; then return; fi
	case $line in
	*": No such file"*)
		echo "cat: $marks/$1: No such file or directory" >"$1.err"
		echo 1 >"$1.code"
		;;
	*) ask "$1" 0 cat -- "$marks/$1" ;;
	esac
}

# Reads: unit (from src/node/check.ts).
look_lock() {
	line=none lock=/run/quorate/$unit.lock
	[ ! -e "$lock" ] || { line=''; read -r line <"$lock"; }
	tell lock "$line"
}

# Reads: looked_at, measuring, own_dir (from look_disk).
look_free_space() {
	[ -n "$measuring" ] || return 0
	if { read -r line && look_own_room "$own_dir" /etc; } <.free; then
		tell disk-free "$line"
	else
		# On a busy host, the `stat` in the background may not have started yet.
		kill "$measuring"
		ask disk-free 3 stat -f -c '%i %S %b %a %f %c %d %T' -- "$looked_at"
	fi
}

# DIR…: reads the free space of the disks with Quorate's own files. Root may use their reserved blocks. A read-only image is always full.
look_own_room() {
	for own; do
		read -r _ _ blocks _ unused inodes spare _ || break
		[ -w "$own" ] || continue
		# A disk has room with more than 16 free blocks and more than 4 free inodes. A total of 0 means that it has no such limit.
		[ "$blocks" = 0 ] || [ "$unused" -gt 16 ] || tell no-room "$own"
		[ "$inodes" = 0 ] || [ "$spare" -gt 4 ] || tell no-room "$own"
	done
}

# PID: prints the state of the process, what it has read and written, and whether it is root's (activity.ts).
look_activity() {
	look_mark "/proc/$1/stat" && look_mark "/proc/$1/io"
	[ ! -O "/proc/$1" ] || [ ! -O /proc/1 ] || echo root
}

# For a plugin to call if its process runs and does not serve: the end of the supervisor's log, and of the process's own log files.
# It also measures the data, without such files, because only growing data is progress (progress.ts).
# Reads: dir, unit (from the caller); pid (from look_process); quorate_log_dir (from src/node/shell.ts).
look_errors() {
	ask stored 1 du -skc --exclude='*[!0-9].log*' --exclude='*.out' --exclude='LOG*' -- "$dir/" ${quorate_log_dir:+"$quorate_log_dir/"}
	ask running-log 0 sv_recent_log "$unit"
	# shellcheck disable=SC2016
	ask running-files 2 sh -c 'cd "$0" && ls -l | sed -nE "s/.* ([0-9]+) -> .*[^0-9][.](log|out)\$/\1/p;s/.* ([0-9]+) -> \/var\/log\/.*/\1/p" | head -n 3 | while read -r fd; do [ ! -f "$fd" ] || tail -c 30000 "$fd"; done' "/proc/$pid/fd"
}

# Answers prove nothing if their process has exited since. A service may answer for a moment after a fatal fault, as Kafka does for half
# a second. So a process that its supervisor has restarted within 30 s must last another second.
# Reads: begun, pid (from the caller).
look_same_process() {
	[ -n "$pid" ] || return 0
	# This is empty if the process exited at the start of the check. Its successor may then have given the answers.
	line=''
	[ ! -s activity.out ] || read -r line <activity.out
	# shellcheck disable=SC2086
	set -- ${line##*) }
	# The arguments are now the fields after the name in /proc/PID/stat. The 20th is the start time, in hundredths of a second.
	if [ $# -ge 20 ] && [ $((${begun%.*} - ${20} / 100)) -lt 30 ]; then
		while read -r line; do case $line in NRestarts=[1-9]*) sleep 1 ;; esac; done <unit.out
	fi
	[ ! -e "/proc/$pid" ] || return 0
	tell exited yes
	[ -e running-log.code ] || look_errors
}

# Removes the service's secrets from the answers that quote its logs. A healthy member has no such answer.
look_hide_secrets() {
	set --
	for file in last-log crash-log running-log running-files log-file logged; do [ ! -s "$file.out" ] || set -- "$@" "$file.out"; done
	[ $# = 0 ] || look_filter_logs "$@"
}

# FILE…: an answer that cannot be filtered fails.
look_filter_logs() {
	line=$(quorate_secret_rules manifest.out)
	has_rules=$?
	for file; do
		[ "$has_rules" = 0 ] && quorate_apply_rules "$line" <"$file" >.hidden && mv .hidden "$file" && continue
		: >"$file"
		ask "${file%.out}" 0 quorate_fail 'the log is not shown, because its secrets could not be removed'
	done
}

# Checks the disk of a separate log directory.
# Reads: quorate_log_dir (from src/node/shell.ts); quorate_mounted (from quorate_mounted).
# Reads: quorate_near, quorate_path (from quorate_near).
look_log() {
	quorate_near "$quorate_log_dir" || return
	tell log-path "$quorate_path"
	log_at=$quorate_near
	quorate_mounted "$log_at"
	log_mount=$quorate_mounted
	if look_writable "$log_at" "$log_mount"; then tell log-mount rw; else tell log-mount ro; fi
	ask log-disk-free 2 stat -f -c '%i %S %b %a %f %c %d %T' -- "$log_at"
}

# What tells a wiped disk from one that is not mounted (mount_proof.ts). It is needed only where the plugin has found no data.
look_place() {
	line=''
	[ ! -e disk.out ] || read -r line <disk.out
	case $line in '' | *' blank'*) look_empty_place ;; esac
}

# Without a mark, only the host's own list of mounts can tell.
# Reads: dir, service (from the caller); log_at, log_mount (from look_log); looked_at, looked_mount (from look_disk).
# Reads: quorate_log_dir (from src/node/shell.ts); quorate_path (from quorate_near).
look_empty_place() {
	mark=/var/lib/quorate/$service/latch
	[ -e "$mark" ] || mark=${mark%/*}/started
	[ -e "$mark" ] || {
		for file in "$dir" ${quorate_log_dir:+"$quorate_log_dir"}; do
			quorate_near "$file" && line=$(quorate_unmounted "$quorate_path") && [ -n "$line" ] && tell unmounted "$line"
		done
		return
	}
	ask disk-place 0 look_mount "$mark" "$looked_at" "$looked_mount"
	[ -n "${quorate_log_dir-}" ] || return
	ask log-disk-place 0 look_mount "$mark" "$log_at" "$log_mount"
}

# PATH MOUNT: it is writable. After an error, the ext4 of recent kernels refuses writes, but stays mounted as writable.
look_writable() {
	[ -w "$1" ] || return
	for errors in /sys/fs/ext4/*/errors_count; do
		read -r errors 2>/dev/null <"$errors" && [ "$errors" != 0 ] || continue
		! grep -qE "^$2 .* - ext4 .*,(emergency_ro|shutdown)(,|\$)" /proc/self/mountinfo
		return
	done
	return 0
}

# MARK PATH MOUNT: describes the mount of PATH. Fails if that is no longer MOUNT, as it was at the start of the check.
# Reads: quorate_mount, quorate_source (from quorate_mount); quorate_mounted (from quorate_mounted).
# Reads: quorate_uuid (from quorate_uuid).
look_mount() {
	quorate_mounted "$2" && [ "$quorate_mounted" = "$3" ] && quorate_mount || return
	quorate_uuid "$quorate_source"
	printf '%s\n' "mount=$quorate_mount" "fsUuid=$quorate_uuid"
	quorate_mounted "$1" && [ "$quorate_mounted" = "$3" ] && echo holdsMark=yes
	# shellcheck disable=SC2046
	echo times=$(stat -c '%W %Y' -- "$(printf %b "${quorate_mount#* }")" "$1")
	look_uuids
}

look_uuids() (
	# shellcheck disable=SC2046
	if cd /dev/disk/by-uuid; then set -- *; else set -- $(timeout 2 blkid -c /dev/null -s UUID -o value); fi
	echo "attached=$*"
)

# FILE: prints a text file without starting a process.
look_mark() {
	while IFS= read -r line; do printf '%s\n' "$line"; done <"$1" && printf %s "$line"
}

# The arguments of the unit's commands may be secrets. The manager needs only the command of the start guard.
look_hide_commands() {
	set --
	while IFS= read -r line || [ -n "$line" ]; do
		case $line in *zz-quorate-guard.conf*) ;; ExecStartPre=*) continue ;; esac
		set -- "$@" "$line"
	done <unit.out
	printf '%s\n' "$@" >unit.out
}

# Prints the answers of one service: their names, sizes and times, and then their bytes. Hidden files are no answers.
pack() {
	[ ! -s unit.out ] || look_hide_commands
	set -- *
	printf '"files":['
	stat -c '["%n",%s,%.3Z],' -- "$@"
	printf '0],"bytes":"'
	cat -- "$@" >all
	base64 -w 0 all
	printf '"'
}
