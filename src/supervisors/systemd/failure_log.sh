# Reads the journal of a unit that has failed, and finds the files that have changed since. It changes nothing.

# MATCH…: the end of a log, without the stack traces of Go and Java: they would hide what went wrong.
quorate_last_words() {
	timeout 10 journalctl -q -n 500 --no-pager -o cat "$@" |
		sed -e '/^goroutine [0-9].*\[/,$d' -e '/^[[:space:]]*at [^ ]*(.*)$/d' | tail -n 8 | quorate_hide_secrets
}

# INVOCATION: the end of the journal of a failed start, without stack traces. Lines from before the last change of the data
# say nothing about the data that is there now: an operator may have repaired it since.
# Reads: dir (from the caller); quorate_log_dir (from src/node/shell.ts).
systemd_last_log() {
	changed=0
	for time in $(quorate_change_times "$dir" ${quorate_log_dir:+"$quorate_log_dir"/*/*}); do
		[ "$time" -le "$changed" ] || changed=$time
	done
	timeout 2 journalctl -q -n 500 --no-pager -o cat --since "@$((changed > 2 ? changed - 2 : 0))" "_SYSTEMD_INVOCATION_ID=$1" |
		sed -e '/^goroutine [0-9].*\[/,$d' -e '/^[[:space:]]*at [^ ]*(.*)$/d' | tail -n 60 | cut -c 1-2000
}

# UNIT DATA_DIR: prints a file of the unit's start that has changed since the unit failed. It compares the time of the inode, because
# packages keep the time of the content. A time in the future comes from a wrong clock.
systemd_changed_since_exit() (
	state=$(TZ=UTC timeout 2 systemctl show -p SubState,StateChangeTimestamp -- "$1")
	case $state in *SubState=failed* | *SubState=auto-restart*) ;; *) exit 1 ;; esac
	exited=$(printf '%s\n' "$state" | sed -n 's/^StateChangeTimestamp=//p' | grep .) && exited=$(date -d "$exited" +%s) || exit
	# shellcheck disable=SC2013 # The paths have no blanks.
	for file in $(sed -n 's/^DropInPaths=//p' unit.out); do
		case ${file##*/} in *quorate*) ;; *.conf) [ -e "$file" ] || exec echo "$file" ;; esac
	done
	# File times count in whole seconds here, so nothing can be later than an exit in this second.
	[ "$(date +%s)" -gt "$exited" ] || exit 0
	etc=/etc/${1%%[-@.]*}
	files=$({ timeout 2 systemctl cat -- "$1"; cat unit.out; echo "$etc"/*.conf "$etc"/conf/*.cfg; } | systemd_start_files "$2")
	# A wrapper or an environment file may name the binary and the settings.
	# shellcheck disable=SC2086 # The paths have no blanks.
	files="$files $(timeout 1 grep -hI '^[^#]*/' $files </dev/null | systemd_start_files "$2")"
	# After a reload, a deleted drop-in shows only in a folder that is newer than its files. In /run, each start of Quorate deletes one.
	for name in "${1%.service}" "${1%@*}@"; do
		folder=/etc/systemd/system/$name.service.d
		stat -c %Z "$folder" "$folder"/* | awk 'NR == 1 { time = $1; next } $1 + 1 >= time { exit 1 }' && files="$files $folder"
	done
	# shellcheck disable=SC2086
	timeout 1 stat -L -c '%Z %n' -- $files | awk -v exited="$exited" -v now="$(date +%s)" '$1 > exited && $1 <= now { print $2; exit }'
)

# DATA_DIR: prints the settings, units and binaries among the paths on standard input. Quorate's drop-ins and marks change around
# each start, and correct nothing.
systemd_start_files() {
	# shellcheck disable=SC2016
	grep -oE '/[[:alnum:]_.@+/-]+' | grep -vF "$1/" | grep -vE 'quorate[^/]*[.]conf$|^/var/lib/quorate/' | sort -u |
		timeout 1 xargs sh -c 'find -L "$@" -maxdepth 0 -type f -regextype posix-extended \( -perm /111 -o -regex "$0" \)' \
			'/etc/.*|.*[.](service|conf|cfg|properties|ya?ml|toml|ini|env|jar)'
}

# Prints the end of the log of the previous start. 1: systemd has not restarted the unit twice in the last ten minutes.
# The message id is SD_MESSAGE_UNIT_RESTART_SCHEDULED, which systemd logs under the invocation that has exited.
systemd_crash_log() {
	# shellcheck disable=SC2046
	set -- $(timeout 2 journalctl -q -b -r -n 2 --no-pager -o export --output-fields=INVOCATION_ID _PID=1 \
		"UNIT=$(sed -n 's/^Id=//p' unit.out)" MESSAGE_ID=5eb03494b6584870a536b337290809b3 --since=-10min | sed -n 's/^INVOCATION_ID=//p')
	[ $# = 2 ] && systemd_last_log "$1"
}
