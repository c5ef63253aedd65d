# The restart preflight (S12): tests that a running member could start again, and changes nothing. See src/plan/restart_preflight.ts.
# With $quorate_read_only, no stop follows, and no test start.

# NODE UNIT PROCESS DIR: tests that the member's data exists, and that its user can access it. Sets `node`, `unit`,
# `dir` and `pid` for the checks that follow. Also sets `quorate_beside`, which means that a member runs during the
# preflight.
# Reads: quorate_data_files, quorate_log_dir, quorate_log_files (from src/node/shell.ts).
quorate_can_return() {
	node=$1 unit=$2 dir=$4 called='the service' file='' quorate_beside=yes
	pid=$(quorate_pids "$3" "$2" "$4" | head -n 1)
	[ -n "${quorate_data_files-}" ] || return 0
	quorate_has_data "$dir" || { quorate_stays "its data is no longer in $dir${quorate_log_dir:+ and $quorate_log_dir}" "mount the disk, or run quorate rebuild for $node"; return; }
	quorate_may_use "$dir" "$quorate_data_files" && { [ -z "${quorate_log_dir-}" ] || quorate_may_use "$quorate_log_dir" "${quorate_log_files-}"; }
}

# Ends a read-only check with success, before the test start would write files and start a unit.
# Reads: quorate_read_only (from src/plan/restart_preflight.ts).
quorate_end_if_read_only() {
	[ -z "${quorate_read_only-}" ] || exit 0
}

# PROBLEM FIX: refuses to stop the member. A read-only check reports only the cause.
# Reads: node (from quorate_can_return); quorate_read_only (from src/plan/restart_preflight.ts).
quorate_stays() {
	[ -z "${quorate_read_only-}" ] || { quorate_refuse "$1" "$2"; return; }
	quorate_refuse "the member on $node could not start again: $1" "$2; nothing was stopped"
}

# DIR SCRIPT [ARGUMENT…]: runs SCRIPT in DIR, with the user and groups of the member's process. Returns 0 without
# running it if that is not possible.
# Reads: node (from the caller); pid (from quorate_can_return or look_process).
quorate_as_member() (
	[ -n "$pid" ] && cd -- "$1" || exit 0
	script=$2
	shift 2
	groups=$(sed -n 's/^Groups:[[:space:]]*//p' "/proc/$pid/status" | tr -s '[:space:]' , | sed 's/,$//')
	rights=$(sed -nE 's/^Uid:[[:space:]]*([0-9]+).*/--reuid \1/p;s/^Gid:[[:space:]]*([0-9]+).*/--regid \1/p' "/proc/$pid/status")
	if [ -n "$groups" ]; then rights="$rights --groups $groups"; else rights="$rights --clear-groups"; fi
	# shellcheck disable=SC2086
	setpriv $rights true 2>/dev/null || { quorate_warn "file permissions on $node were not tested: that needs setpriv"; exit 0; }
	# shellcheck disable=SC2086
	setpriv $rights sh -c "$script" - "$@"
)

# DIR PATTERN: tests that the member can read these files, and create others beside them. Running a tool as root often
# breaks these permissions.
quorate_may_use() {
	# shellcheck disable=SC2016
	quorate_denied=$(quorate_as_member "$1" 'for one in ./$1; do [ -r "$one" ] && [ -w "${one%/*}" ] || { echo "${one#./}"; exit 1; }; done' "$2") ||
		quorate_stays "its user may not use $1/$quorate_denied" "correct the owner and the permissions of that file and its directories" || return
	[ -z "$quorate_denied" ] || printf '%s\n' "$quorate_denied"
}

# Prints the first data directory in which the process `pid` cannot create files. The test uses the mounts and the user
# of that process. If that user owns the directory and has write permission, testing as root is enough: only a mount or
# an attribute can still forbid the write, and both apply to root too.
# Reads: dir (from the caller); pid (from look_process).
# Reads: quorate_data_files, quorate_log_dir, quorate_log_files (from src/node/shell.ts).
quorate_unwritable() {
	for quorate_one in "$dir/${quorate_data_files-}" ${quorate_log_dir:+"$quorate_log_dir/${quorate_log_files-}"}; do
		quorate_one=${quorate_one%/*}
		quorate_inside=/proc/$pid/root$quorate_one
		[ "$quorate_inside" -ef "$quorate_one" ] || quorate_inside=$quorate_one
		# shellcheck disable=SC2046
		set -- $(timeout 2 stat -L -c '%u %A' -- "/proc/$pid" "$quorate_one" 2>/dev/null)
		[ $# = 4 ] || continue
		case "$3 $4" in "$1 drwx"* | "$1 drws"*) [ ! -w "$quorate_inside" ] || continue ;; esac
		quorate_as_member "$quorate_inside" '[ -w . ] && [ -x . ]' >/dev/null 2>&1 || { printf %s "$quorate_one"; return; }
	done
}

# DIR KIB PURPOSE: tests that the disk of DIR has KIB of free space.
# Reads: node, pid (from the caller).
quorate_has_room() {
	# shellcheck disable=SC2046
	set -- "$@" $(stat -f -c '%S %a %f' -- "$1")
	[ $# = 6 ] || return 0
	if [ -O "/proc/${pid:-none}" ]; then quorate_free=$(($4 * $6 / 1024)); else quorate_free=$(($4 * $5 / 1024)); fi
	[ "$quorate_free" -ge "$2" ] ||
		quorate_stays "the disk of $1 has $((quorate_free / 1024)) MiB free, and $3 needs $((($2 + 1023) / 1024)) MiB" "free some space on $node"
}

# CERT KEY CA: tests that these files exist. For PEM files, also tests that the key matches the certificate, and that
# the certificate has not expired.
quorate_can_load() {
	for quorate_one; do
		[ -s "$quorate_one" ] || { quorate_stays "$quorate_one is missing or empty" "put that file back"; return; }
	done
	command -v openssl >/dev/null && grep -q -e '-----BEGIN' -- "$1" || return 0
	quorate_public=$(quorate_x509 -noout -pubkey -in "$1" 2>/dev/null) || { quorate_stays "$1 holds no valid certificate" "put the certificate back"; return; }
	quorate_x509 -noout -checkend 0 -in "$1" >/dev/null || { quorate_stays "the certificate in $1 has expired" "renew it"; return; }
	# Only the service has the password of an encrypted key.
	! grep -q ENCRYPTED -- "$2" || return 0
	[ "$(openssl pkey -pubout -in "$2" 2>/dev/null)" = "$quorate_public" ] ||
		quorate_stays "the key in $2 does not belong to the certificate in $1" "install the matching key and certificate"
}

# The preflight beside a running member must not take the memory or the disk space that the member needs. Sets trial_why if it would.
# Reads: dir, pid (from the caller).
quorate_has_spare_memory() {
	quorate_used=$(sed -n 's/^VmRSS:[^0-9]*\([0-9]*\).*/\1/p' "/proc/${pid:-self}/status")
	quorate_free=$(sed -n 's/^MemAvailable:[^0-9]*\([0-9]*\).*/\1/p' /proc/meminfo)
	[ "${quorate_free:-0}" -gt $((${1:-${quorate_used:-0}} + 262144)) ] || { trial_why="too little memory is free for a test start"; return 1; }
	quorate_has_room "$dir" 1048576 - 2>/dev/null || trial_elsewhere=/dev/shm
}
