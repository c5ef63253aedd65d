# The scratch directory of a backup on a node, and the temporary instance of the service that verifies it. DIR is
# /var/lib/quorate/SERVICE/backup.

# DIR: sets quorate_scratch, the name of the units of this backup.
quorate_scratch_name() {
	quorate_scratch=${1%/*} quorate_scratch=quorate-backup-${quorate_scratch##*/}
}

# DIR: removes all that a backup has on this node.
# Reads: quorate_scratch (from quorate_scratch_name).
quorate_scratch_remove() {
	quorate_scratch_name "$1"
	timeout 60 systemctl stop -- "$quorate_scratch.service" "$quorate_scratch-expiry.timer" 2>/dev/null
	rm -rf --one-file-system -- "$1"
}

# DIR SECONDS DATA COPIES [KIB [PERCENT]]: creates DIR if there is room for so many copies of DATA, each of at least KIB, and PERCENT
# of the disk stay free. A timer removes it after SECONDS, in case the manager is killed.
# Reads: quorate_scratch (from quorate_scratch_name).
quorate_scratch_create() (
	quorate_scratch_remove "$1" && mkdir -p -- "${1%/*}" || exit
	used=$(du -skD -- "$3" 2>/dev/null | cut -f 1) && free=$(stat -f -c '%a * %S / 1024' -- "${1%/*}") || exit
	[ "${used:-0}" -ge "${5:-0}" ] || used=$5
	size=$(stat -f -c '%b * %S / 1024' -- "${1%/*}") || exit
	# The member may be on the same disk, and must not run out of space.
	# shellcheck disable=SC2004
	needed=$((${used:-0} * $4 + 262144 + ($size) * ${6:-0} / 100)) free=$(($free))
	[ "$free" -ge "$needed" ] ||
		{ quorate_fail "a backup needs $((needed / 1024)) MiB in ${1%/*}, and $((free / 1024)) MiB are free"; exit; }
	timeout 30 systemd-run -q --collect --unit="$quorate_scratch-expiry" --on-active="$2" --timer-property=RemainAfterElapse=no \
		/bin/rm -rf --one-file-system -- "$1" && mkdir -m 700 -- "$1"
)

# DIR: prints the line that the plugin has noted for the manifest, if any.
quorate_scratch_contents() {
	[ ! -e "$1/contents" ] || head -n 1 -- "$1/contents"
}

# DIR: creates an empty DIR/restored, also after an earlier try.
# Reads: quorate_scratch (from quorate_scratch_name).
quorate_scratch_reset() {
	quorate_scratch_name "$1"
	quorate_runner_stop "$quorate_scratch" && rm -rf --one-file-system -- "$1/restored" && mkdir -- "$1/restored"
}

# DIR [OPTION…] COMMAND…: starts COMMAND in DIR/restored with quorate_runner_start, and stops it when this shell exits. To run it as
# another user, call quorate_service_user and `quorate_give DIR/restored`, and begin COMMAND with $quorate_become.
# Reads: quorate_runner_pid (from quorate_runner_start); quorate_scratch (from quorate_scratch_name).
quorate_scratch_start() {
	quorate_scratch_name "$1"
	quorate_restored=$1/restored quorate_scratch_log=$1/log
	shift
	trap 'quorate_runner_stop "$quorate_scratch"' EXIT
	trap 'exit 1' HUP INT PIPE TERM
	quorate_runner_start "$quorate_scratch" "$quorate_restored" "$quorate_scratch_log" --expand "$@" && quorate_scratch_pid=$quorate_runner_pid
}

# COMMAND…: repeats COMMAND in that network until it succeeds, and sets quorate_answer to its output.
# Reads: quorate_scratch_pid (from quorate_scratch_start).
quorate_scratch_ask() {
	quorate_scratch_await nsenter -n -t "$quorate_scratch_pid" -- "$@"
}

# COMMAND…: the same in this network. COMMAND may be a function.
quorate_scratch_await() {
	quorate_until=$(($(date +%s) + 300)) quorate_answered='' quorate_answer='it has exited'
	quorate_runner_wait quorate_scratch_query "$@" || [ $? = 1 ] || return
	[ -n "$quorate_answered" ] || quorate_fail "the restored backup does not serve: $(printf '%s\n' "$quorate_answer" | tail -n 1);" \
		"its log ends with: $(quorate_runner_last_lines 2)"
}

# COMMAND…: one query of quorate_scratch_await. Succeeds if no further one is due.
# Reads: quorate_until (from quorate_scratch_await).
quorate_scratch_query() {
	quorate_answer=$("$@" 2>&1) && quorate_answered=yes && return
	[ "$(date +%s)" -ge "$quorate_until" ]
}
