# Sends the bytes of a server's logs and snapshots, and copies the history that history.ts has found in them.

# DIR: prints the server's current epoch, and then the size and the name of each log and snapshot.
zk_list_files() (
	logs=$(zk_logs_of "$1") || exit
	zk_number "$1/version-2/currentEpoch"
	zk_list_kind "$1/version-2" snapshot && zk_list_kind "$logs/version-2" log
)
# FOLDER log|snapshot
zk_list_kind() (
	[ -e "$1" ] || exit 0
	cd -- "$1" || exit
	set -- "$2".*
	[ ! -e "$1" ] || stat -L -c '%s %n' -- "$@"
)

# DIR NAME AT COUNT: prints COUNT MiB of that log or snapshot, from AT MiB on, compressed.
zk_send_piece() (
	case $2 in log.*) folder=$(zk_logs_of "$1") || exit ;; *) folder=$1 ;; esac
	quorate_open "$folder/version-2/$2" || exit
	# A failed read must not look like the end of the file.
	exec 4>&1
	error=$({ dd bs=1048576 skip="$3" count="$4" status=none <&8 2>&3 | gzip -1 >&4 2>&3 || echo gzip has failed >&3; } 3>&1)
	[ -z "$error" ] || quorate_fail "cannot read $2: $error"
)

# DIR: prints the files that hold the history in zk_history, as zk_needed does. Its words are the snapshot to load, the newest snapshot
# when the files were read, and the arguments of zk_cut_log if the history has a gap.
# Reads: zk_history (from the caller).
zk_history_files() (
	data_dir=$1
	# shellcheck disable=SC2086 # These are words.
	set -- ${zk_history-}
	if [ $# -lt 2 ]; then
		quorate_fail "no snapshot of this data is intact"
		exit 3
	fi
	newest=$(cd -- "$data_dir/version-2" && zk_newest snapshot | head -n 1) || exit
	if [ ! -f "$data_dir/version-2/$1" ] || [ "$(zk_zxid "$newest")" != "$(zk_zxid "$2")" ]; then
		quorate_fail "the snapshots have changed since they were read: run the command again"
		exit
	fi
	printf 'version-2/%s\n' "$1"
	zk_logs_since "$data_dir" "$(zk_zxid "$1")"
)

# COPY: ends the logs of a copy of the data before the gap that zk_history names, if there is one.
# Reads: zk_history (from the caller).
zk_cut_copy() (
	cd -- "$1/version-2" || exit
	# shellcheck disable=SC2086 # These are words.
	set -- ${zk_history-}
	[ $# -le 2 ] || zk_cut_log "$3" "$4" "$5"
)

# LOG OFFSET IDENTITY: cuts that log in the working directory off at the offset, and deletes the later logs. IDENTITY is its first 64 bytes.
zk_cut_log() {
	if [ "$(od -An -v -tx1 -N 64 -- "$1" | tr -d ' \n')" != "$3" ] || [ "$(stat -c %s -- "$1")" -lt "$2" ]; then
		quorate_fail "$1 has changed since it was read: run the command again"
		return
	fi
	for zk_later in $(zk_newest log); do
		[ "$zk_later" != "$1" ] || break
		rm -f -- "$zk_later" || return
	done
	# The first 16 bytes are the header.
	if [ "$2" -gt 16 ]; then truncate -s "$2" -- "$1"; else rm -f -- "$1"; fi
}

# DIR: prints the names of the newest snapshot and of the newest 8 logs, each log with its first 16 KiB. The last line has the end of the
# newest log, or is missing if that end cannot be found quickly. See edges.ts.
zk_log_edges() (
	logs=$(zk_logs_of "$1") && cd -- "$1/version-2" || exit
	printf 'snapshot %s\n' "$(zk_newest snapshot | head -n 1)"
	cd -- "$logs/version-2" && [ -r . ] || exit
	names=$(zk_newest log | head -n 8) window=262144
	for file in $names; do
		printf 'head %s %s\n' "$file" "$(zk_encoded_bytes "$file" 0 16384)"
	done
	file=${names%%[!a-z0-9.]*}
	[ -f "$file" ] && blocks=$(stat -L -c %b -- "$file") || exit 0
	# The space that ZooKeeper allocates ahead has no blocks, so the last records are where the used blocks end. Only zeros may follow
	# the window around that place; otherwise the log ends elsewhere, as on a file system that compresses.
	from=$((blocks * 512 > window / 2 ? blocks * 512 - window / 2 : 0))
	! quorate_od "$file" $((from + window - 4096)) -tx8 -N 65536 2>/dev/null | grep -q '[1-9a-f]' || exit 0
	printf 'tail %s %s\n' "$file" "$(zk_encoded_bytes "$file" "$from" "$window")"
)

# FILE OFFSET COUNT: prints these bytes, compressed and in base64.
zk_encoded_bytes() (
	quorate_open "$1" && dd bs=64K iflag=skip_bytes,count_bytes skip="$2" count="$3" status=none <&8 | gzip -1 | base64 -w 0
)

# DIR ZXID: the log that would have this zxid, which is decimal, has its bytes. That is much faster than to send the log; see search.ts.
zk_logs_zxid() (
	logs=$(zk_logs_of "$1") && cd -- "$logs/version-2" || exit
	for file in $(zk_newest log); do
		[ "$(zk_zxid "$file")" -gt "$2" ] || { [ -f "$file" ] && zk_has_zxid_bytes "$file" "$2"; exit; }
	done
	exit 1
)

# FILE ZXID: the log has the bytes of this zxid. To avoid chance matches, the pattern includes the first three bytes of the timestamp
# that follows the zxid.
zk_has_zxid_bytes() (
	export LC_ALL=C
	pattern=$(printf %016x0000 "$2" | sed 's/../\\x&/g')'[\x01-\x03]'
	case $pattern in *x0a*) ;; *) exec grep -qaP -e "$pattern" -- "$1" ;; esac
	# grep matches no line break (0x0a), which every zxid of the tenth epoch contains. So swap that byte with a digit (0x30 to 0x38)
	# that is not among the eight bytes of the zxid.
	for digit in 0 1 2 3 4 5 6 7 8; do
		case $pattern in *"x3$digit"*) ;; *) break ;; esac
	done
	tr "\\n$digit" "$digit\\n" <"$1" | grep -qaP -e "$(printf '%s\n' "$pattern" | sed "s/x0a/x3$digit/g")"
)
