# Searches a server's transaction logs for a committed zxid; see position.ts. txn_log.sh describes the format.

# DIR ZXID: prints `logged` if a log has this transaction, or `skipped` if the server's history goes from an earlier transaction
# straight to a later epoch. It prints nothing if the files prove neither. ZXID is decimal.
# Reads: zk_file_before, zk_zxid_after (from zk_files_around).
zk_find_transaction() (
	zxid=$2
	logs=$(zk_logs_of "$1") && cd -- "$1/version-2" || exit
	zk_files_around snapshot "$zxid"
	older_snapshot=$zk_file_before newer_snapshot=$zk_zxid_after
	[ "$(zk_zxid "$older_snapshot")" != "$zxid" ] || { echo logged; exit; }

	cd -- "$logs/version-2" || exit
	zk_files_around log "$zxid"
	next=$zk_zxid_after
	if [ -n "$zk_file_before" ]; then
		in_log=$(zk_first_from "$zk_file_before" "$zxid") || exit
		next=${in_log:-$next}
	elif [ -n "$newer_snapshot" ]; then
		# The server no longer needs that log, so it may have been purged.
		exit
	fi
	[ "$next" != "$zxid" ] || { echo logged; exit; }

	# The lower 32 bits of a zxid count the transactions of its epoch. Unless the next one begins an epoch, a file is missing.
	[ -n "$next" ] && [ "$((next & 0xffffffff))" -le 1 ] || exit
	# A snapshot from the leader replaces the transactions before it. A purge deletes the oldest snapshots first, so while an older
	# one exists, that snapshot would exist too.
	[ -n "$older_snapshot" ] && [ "${newer_snapshot:-$next}" -ge "$next" ] && echo skipped
)

# KIND ZXID: of the logs or snapshots in this directory, finds the last one that is named after ZXID or an earlier one, and the next.
# Sets: zk_file_before, and zk_zxid_after in decimal. Each is empty if there is no such file.
zk_files_around() {
	zk_file_before='' zk_zxid_after=''
	for zk_candidate in $(zk_newest "$1"); do
		zk_candidate_zxid=$(zk_zxid "$zk_candidate")
		[ "$zk_candidate_zxid" -gt "$2" ] || { zk_file_before=$zk_candidate; return; }
		zk_zxid_after=$zk_candidate_zxid
	done
}

# FILE ZXID: prints the first zxid in the log that is not below ZXID, in decimal, if there is one. It fails if the log is damaged.
zk_first_from() (
	file=$1 zxid=$2
	[ -f "$file" ] && [ -r "$file" ] || exit
	# This search is much faster than a scan of all records.
	if zk_has_zxid_bytes "$file" "$zxid"; then echo "$zxid"; exit; fi

	# shellcheck disable=SC2046
	set -- $(zk_log_scan "$file" "$((zxid - 1))" "$zxid")
	# Now $1 is the offset at which the scan ended, $2 the last zxid before it, and $3 the zxid after a gap, if there is one.
	[ $# -ge 2 ] || exit
	if [ "$((0x$2))" -ge "$zxid" ]; then
		echo "$zxid"
	elif [ $# = 3 ]; then
		echo "$((0x$3))"
	else
		# The log ends before ZXID. It is damaged if more records follow that end.
		! { zk_last_record_after "$file" "$1" || zk_record_after_hole "$file" "$1"; } >/dev/null
	fi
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

# DIR: prints the headers of the last transactions in the newest log that open or close a session, as hexadecimal digits.
# The space that ZooKeeper allocates ahead is a hole, so the last records are near the end of the used blocks.
zk_last_sessions() (
	data_dir=$1 window=262144
	logs=$(zk_logs_of "$data_dir") && cd -- "$logs/version-2" || exit
	file=$(zk_newest log | head -n 1)
	[ -f "$file" ] && blocks=$(stat -L -c %b -- "$file") || exit 1
	from=$((blocks * 512 > window / 2 ? blocks * 512 - window / 2 : 0))
	# The checksum and the length; the session and the client's counter; the zxid; a time of this century; the type -10 or -11.
	header='00000000.{8}0000.{4}.{24}[0-7].{15}00000[1-3].{10}fffffff[56]'
	quorate_od "$file" "$from" -N "$window" -tx8 --endian=big -w4096 2>/dev/null | tr -d ' *\n' |
		LC_ALL=C grep -oE "$header" | tail -n 64
)
