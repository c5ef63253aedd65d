# Unit files, aliases, drop-ins, transient units and the journal.

# UNIT: sets quorate_name to the unit's real name. systemd is queried only if the unit or its template is a link, as an alias is.
quorate_name() {
	quorate_name=$1
	for quorate_folder in /etc/systemd/system /run/systemd/system /usr/local/lib/systemd/system /usr/lib/systemd/system /lib/systemd/system; do
		[ -L "$quorate_folder/$1" ] || [ -L "$quorate_folder/${1%%@*}@.service" ] || continue
		quorate_name=$(sv_value "$1" Id 2>/dev/null)
		quorate_name=${quorate_name:-$1}
		return
	done
}

# VERB UNIT: enables or disables the unit on disk, without a reload. The first attempt skips the SysV links, which systemd ignores
# if there is a unit, and which take half a second on Debian. It uses the real name, because systemd does not enable an alias.
# Reads: quorate_name (from quorate_name).
quorate_boot() {
	quorate_name "$2"
	if [ "$1" = disable ] && [ -L "/etc/systemd/system/$2" ]; then
		# systemd would delete this link, too: an alias, or the unit itself where its file lies elsewhere.
		for quorate_link in /etc/systemd/system/*.wants /etc/systemd/system/*.requires; do
			rm -f -- "$quorate_link/$quorate_name" "$quorate_link/$2" || return
		done
	else
		set -- "$1" /etc/systemd/system/*.service
		SYSTEMCTL_SKIP_SYSV=1 timeout 30 systemctl "$1" -q --no-reload -- "$quorate_name" 2>/dev/null ||
			timeout 30 systemctl "$1" -q --no-reload -- "$quorate_name" || return
		[ "$1" != enable ] || systemd_check_new_aliases "$quorate_name" " $* " || return
	fi
	# systemctl does not flush its links. A member that a power cut leaves disabled would count as stopped by an operator.
	set -- /etc/systemd/system
	for quorate_link in "$1"/*.wants "$1"/*.requires; do [ ! -d "$quorate_link" ] || set -- "$@" "$quorate_link"; done
	quorate_sync "$@"
}

# UNIT FORMER: FORMER lists the unit files before UNIT was enabled. Another unit may name a new alias, as Debian's ovn-northd does, and
# systemd then has it loaded as a missing unit. At the next reload, systemd 252 may give the running unit that one's state, and later
# crash. So a running unit does not get such an alias, and a stopped one is reloaded at once.
systemd_check_new_aliases() {
	for quorate_link in /etc/systemd/system/*.service; do
		case $2 in *" $quorate_link "*) continue ;; esac
		[ -L "$quorate_link" ] && [ -n "$(timeout 10 systemctl list-units --all --no-legend --state=not-found -- "${quorate_link##*/}")" ] || continue
		case $(sv_state "$1") in inactive | failed) systemd_reload ;; *) rm -f -- "$quorate_link" ;; esac || return
	done
}

# UNIT: succeeds if a .wants folder links to the unit. One that is enabled in another way is enabled again, which is harmless.
quorate_linked() {
	for quorate_link in /etc/systemd/system/*.wants/"$1"; do [ ! -e "$quorate_link" ] || return 0; done
	return 1
}

# UNIT PROPERTY PATTERN: reloads systemd unless the property matches the pattern. A reload takes an eighth of a second, and is
# often needless, because systemd reads the current files of a unit that it has not loaded yet.
quorate_knows() {
	# shellcheck disable=SC2254
	case $(sv_value "$1" "$2" 2>/dev/null) in
	$3) ;;
	*) systemd_reload ;;
	esac
}

# UNIT: reloads systemd if the removal of a fence was interrupted. The mark is then still there, and systemd may still have the
# deleted drop-in loaded, which would fail every start.
quorate_forgets_fence() {
	for quorate_left in /var/lib/quorate/*/fenced; do
		[ ! -e "$quorate_left" ] || quorate_knows "$1" NeedDaemonReload no || return
	done
}

# UNIT: its files differ from what systemd has loaded. NeedDaemonReload misses the drop-ins of a new folder (seen on systemd 252).
systemd_is_edited() (
	[ "$(sv_value "$1" NeedDaemonReload 2>/dev/null)" != yes ] || exit 0
	loaded=$(sv_value "$1" DropInPaths 2>/dev/null) name=${1%.service}
	for folder in "$name.service.d" "${name%%@*}@.service.d" service.d; do
		for file in /etc/systemd/system/"$folder"/*.conf /run/systemd/system/"$folder"/*.conf; do
			# A drop-in hides others of the same name.
			case "$loaded " in *"/${file##*/} "*) ;; *) [ ! -e "$file" ] || exit 0 ;; esac
		done
	done
	exit 1
)

# Makes systemd read its files again.
systemd_reload() {
	timeout 30 systemctl daemon-reload || quorate_fail "systemctl daemon-reload failed"
}

# FILE TEXT: writes a drop-in durably, and its folder too.
systemd_write_drop_in() {
	[ -d "${1%/*}" ] || { mkdir -p -- "${1%/*}" && quorate_sync "${1%/*/*}"; } || return
	quorate_replace "$1" 644 "$2"
}

# FILE: deletes a drop-in, if it exists.
systemd_remove_drop_in() {
	[ -e "$1" ] || return 0
	rm -f -- "$1" && quorate_sync "${1%/*}" || return
	rmdir -- "${1%/*}" 2>/dev/null
	systemd_reload
}

# Prints the folder for a unit of Quorate: the last one in which systemd searches. A unit of the same name that a package or an installer
# adds later replaces or overrides it, wherever that is put. Nobody can add one to a read-only /usr.
systemd_unit_folder() {
	for systemd_folder in /usr/lib/systemd/system /lib/systemd/system /etc/systemd/system; do
		[ ! -w "$systemd_folder" ] || break
	done
	printf '%s\n' "$systemd_folder"
}

# UNIT USER CONTENT HOME: writes a unit, and creates its user, unless another tool has added that unit since the last check.
systemd_write_unit() {
	set -- "$1" "$2" "$3" "$4" "$(systemd_unit_folder)/$1"
	for systemd_file in "/etc/systemd/system/$1" "/usr/local/lib/systemd/system/$1" "$5"; do
		[ ! -f "$systemd_file" ] || grep -qF '(kept by Quorate)' -- "$systemd_file" || { quorate_knows "$1" LoadState loaded; return; }
	done
	id -u "$2" >/dev/null 2>&1 || useradd --system --user-group --home-dir "$4" --no-create-home --shell /usr/sbin/nologin "$2" || return 1
	printf '%s' "$3" | quorate_write "$5" 644 && systemd_reload || return
	case $(sv_value "$1" LoadState) in
	bad-setting | error | masked) quorate_fail "systemd does not load the unit that was written: see \`systemctl status $1\`" ;;
	esac
}

# MATCH…: the end of a log, without the stack traces of Go and Java: they would hide what went wrong.
quorate_last_words() {
	timeout 10 journalctl -q -n 500 --no-pager -o cat "$@" |
		sed -e '/^goroutine [0-9].*\[/,$d' -e '/^[[:space:]]*at [^ ]*(.*)$/d' | tail -n 8 | quorate_hide_secrets
}

# INVOCATION: the end of the journal of a failed start, without stack traces. Lines from before the last change of the data
# say nothing about the data that is there now: an operator may have repaired it since.
# Reads: dir (from etcd_check_data); quorate_log_dir (from src/node/shell.ts).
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
	state=$(TZ=UTC timeout 2 systemctl show -p SubState -p StateChangeTimestamp -- "$1")
	case $state in *SubState=failed* | *SubState=auto-restart*) ;; *) exit 1 ;; esac
	exited=$(printf '%s\n' "$state" | sed -n 's/^StateChangeTimestamp=//p' | grep .) && exited=$(date -d "$exited" +%s) || exit
	# shellcheck disable=SC2013 # The paths have no blanks.
	for file in $(sed -n 's/^DropInPaths=//p' unit.out); do
		case ${file##*/} in *quorate*) ;; *.conf) [ -e "$file" ] || exec echo "$file" ;; esac
	done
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
