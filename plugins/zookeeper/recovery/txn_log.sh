# Reads transaction logs without Java.
#
# A log is a header of 16 bytes, then one record after the other: a checksum (8 bytes), the length of the transaction (4), the
# transaction, and a `B`. A transaction begins with a session (8), a counter (4), its zxid (8) and its time (8). Zeros follow the last
# record, because the file is allocated ahead. ZooKeeper takes the first record without a length or a `B` for the end of the file,
# whatever follows it, and continues with the next file (FileTxnLog.FileTxnIterator).

# FILE [FROM THROUGH]: prints the offset at which the intact records end, and the zxid of the last one in hexadecimal.
#
# If the zxids FROM and THROUGH are given, the records after FROM must be consecutive and must not skip THROUGH. The
# zxid of the first record that breaks this rule is printed too. Such a gap occurs when a follower receives a snapshot
# from its leader, and continues its log without the transactions in between.
zk_log_scan() {
	# awk reads the file as hexadecimal text, and alternates between two states. While `size` is 0, it expects the first 32 bytes
	# of a record at the position `want`. Otherwise it expects the end mark 42 (B) there. `intact` is the end of the last good
	# record, and `stray` the first zxid after a gap. A zxid has 8 digits for the epoch, and 8 for a counter.
	od -An -v -tx8 --endian=big -w4096 -- "$1" | tr -d ' ' | awk -v before="${3:+$(printf x%016x "$2")}" -v through="$(printf x%016x "${3:-0}")" '
	function number(digits,  at, sum) {
		for (at = 1; at <= 8; at++) sum = sum * 16 + index("123456789abcdef", substr(digits, at, 1))
		return sum
	}
	# The x makes awk compare zxids as text.
	function follows(id,  counter) {
		counter = number(substr(id, 10))
		if (substr(id, 1, 9) == substr(before, 1, 9)) return counter == number(substr(before, 10)) + 1
		return counter <= 1 && !(before < through && through < id && number(substr(through, 10)))
	}
	# Positions count hexadecimal digits. The text in `held` begins at `base`.
	BEGIN { intact = want = 32 }
	# In mawk %d ends at 32 bits.
	END { printf "%.0f %s\n", intact / 2, stray == "" ? zxid : substr(before, 2) " " stray }
	{
		held = held $0
		end = base + length(held)
		while (want + (size ? 2 : 64) <= end) {
			if (size) {
				if (substr(held, want - base + 1, 2) != "42") exit
				zxid = substr(head, 49, 16)
				if (before != "" && "x" zxid > before) {
					if (!follows("x" zxid)) { stray = zxid; exit }
					before = "x" zxid
				}
				intact = want += 2
				size = 0
			} else {
				head = substr(held, want - base + 1, 64)
				size = number(substr(head, 17, 8))
				if (size < 20) exit
				want += 24 + 2 * size
			}
		}
		from = want < end ? want : end
		held = substr(held, from - base + 1)
		base = from
	}'
}

# FILE OFFSET [BYTES]: prints the zxid of the last record after this offset as hexadecimal digits. 1: there is none, as after a crash that
# tore the last write. A record is recognized by the `B` before it, the zeros in its checksum and length, a positive zxid, and a time of this century.
zk_last_record_after() {
	quorate_od "$1" "$2" ${3:+-N "$3"} -tx8 --endian=big -w4096 2>/dev/null | tr -d ' *\n' |
		LC_ALL=C grep -oE '4200000000.{8}0.{31}[0-7].{15}00000[1-3]' | tail -n 1 | cut -c 51-66 | grep .
}

# FILE OFFSET: prints the zxid of a record after the broken one at this offset, as hexadecimal digits. 1: there is none.
zk_record_after_damage() (
	file=$1 offset=$2
	zk_last_record_after "$file" "$offset" && exit
	# A hole erases the `B` before the next record, so search for a header after zeros too. The data of a torn write could match
	# that looser pattern, so skip the broken record. The pattern begins with the checksum, which has up to five leading zeros.
	length=$(quorate_od "$file" "$((offset + 8))" -N 4 -tu4 --endian=big 2>/dev/null)
	quorate_od "$file" "$((offset + 13 + ${length:-0}))" -tx8 --endian=big -w4096 2>/dev/null | tr -d ' *\n' |
		LC_ALL=C grep -oE '00000000[^0].{2,7}0.{31}[0-7].{15}00000[1-3]' | head -n 1 | tail -c 23 | cut -c -16 | grep .
)

# LOGS FIRST ZXID: the log after the one that is named after FIRST has an intact record, and begins with ZXID or an earlier one.
# Reads: zk_zxid_after (from zk_files_around).
zk_next_log_overlaps() (
	cd -- "$1/version-2" || exit
	zk_files_around log "$2"
	[ -n "$zk_zxid_after" ] && [ "$zk_zxid_after" -le "$3" ] && zk_log_scan "$(printf log.%x "$zk_zxid_after")" | grep -q ' .'
)

# DIR: finds the first place where transactions after the snapshot are missing although later ones exist. Prints the name of the log,
# the offset there, the last zxid before the gap, and one after it. 1: there is no gap. For zk_bridged, see zk_next_snapshot.
# Reads: zk_bridged (from zk_next_snapshot).
zk_log_gap() (
	logs=$(zk_logs_of "$1") && needed=$(zk_needed "$1") || exit 2
	last=$(zk_zxid "$(printf '%s\n' "$needed" | grep /snapshot)") || last=-1
	# The second sed reverses the list, so that the oldest log comes first.
	for file in $(printf '%s\n' "$needed" | sed -n '\|/log|p' | sed -n '1!G;h;$p'); do
		first=$(zk_zxid "$file")
		# Within one epoch, zxids have no gaps, and each epoch counts from 1.
		if [ "$last" -ge 0 ] && [ "$first" -gt "$((last + 1))" ] && [ "$((first & 0xffffffff))" -gt 1 ]; then
			echo "${file#*/} 0 $last $first"
			exit
		fi
		# shellcheck disable=SC2046
		set -- $(zk_log_scan "$logs/$file" "$last" "${zk_bridged-}")
		# Now $1 is the offset at which the scan ended, $2 the last zxid before it, and $3 the zxid after a gap, if there is one.
		[ $# = 1 ] || [ "$((0x$2))" -le "$last" ] || last=$((0x$2))
		later=${3:-$(zk_record_after_damage "$logs/$file" "$1")}
		[ -n "$later" ] && [ "$((0x$later))" -gt "$last" ] || continue
		# After a restart, the server fetches the records from a hole onwards again, and writes them to a new log. Without that
		# overlap, the hole counts as a gap: the files do not show whether its transactions were committed.
		if [ $# != 3 ] && zk_next_log_overlaps "$logs" "$first" "$((0x$later))"; then continue; fi
		echo "${file#*/} $1 $last $((0x$later))"
		exit
	done
	exit 1
)

# DIR: cuts a copy of the data off at a gap in its log. With the transactions after the gap, it would be in a state that never existed.
zk_cut_at_gap() (
	copy=$1
	header_bytes=16
	# The logs are inside the copy, even if the server has a separate directory for them.
	gap=$(quorate_log_dir='' zk_log_gap "$copy") || exit 0
	# shellcheck disable=SC2086 # The fields of the gap are words.
	set -- $gap
	gap_log=$1 gap_offset=$2

	cd -- "$copy/version-2" || exit
	# Delete the logs that are newer than the one with the gap.
	for file in $(zk_newest log); do
		if [ "$file" = "$gap_log" ]; then break; fi
		rm -f -- "$file" || exit
	done
	if [ "$gap_offset" -gt "$header_bytes" ]; then
		truncate -s "$gap_offset" -- "$gap_log"
	else
		rm -f -- "$gap_log"
	fi
)
