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

# COUNT: reads records as decimal bytes, and prints the zxid, session and time of up to COUNT of them, as hexadecimal digits. It
# stops at a record whose Adler-32 is wrong, or that has 64 KiB or more.
zk_verified_records() {
	# The offsets in a record are: 4 checksum, 8 length, 12 session, 24 zxid, 32 time. The byte 66 (B) ends it. `a` and `b` are
	# the two sums of Adler-32.
	awk -v wanted="$1" '
	function pair(at) { return byte[at] * 256 + byte[at + 1] }
	function hex(at) { return sprintf("%04x%04x%04x%04x", pair(at), pair(at + 2), pair(at + 4), pair(at + 6)) }
	{ for (i = 1; i <= NF; i++) byte[n++] = $i }
	END {
		for (at = 0; count++ < wanted; at = end + 1) {
			end = at + 12 + pair(at + 10)
			if (pair(at + 8) || end < at + 44 || byte[end] != 66) exit
			a = 1; b = 0
			for (i = at + 12; i < end; i++) { a = (a + byte[i]) % 65521; b = (b + a) % 65521 }
			if (b != pair(at + 4) || a != pair(at + 6)) exit
			print hex(at + 24), hex(at + 12), hex(at + 32)
		}
	}'
}

# FILE OFFSET: prints the zxid of the first verified record within 1 MiB after this offset, as hexadecimal digits. 1: there is none.
# It also finds a record whose preceding `B` a hole has erased. Znode data can match the pattern, so up to 32 matches are verified.
zk_record_after_hole() (
	file=$1 offset=$2
	# The pattern allows a checksum with up to five leading zero digits. It ends 70 digits after the start of the record.
	starts=$(quorate_od "$file" "$offset" -N 1048576 -v -tx8 --endian=big -w4096 2>/dev/null | tr -d ' \n' |
		LC_ALL=C grep -obE '00000000[^0].{2,7}0000.{28}[0-7].{15}00000[1-3]' |
		awk -F : 'NR <= 32 { print int(($1 + length($2) - 70) / 2) }')
	for start in $starts; do
		quorate_od "$file" "$((offset + start))" -N 65548 -v -tu1 | zk_verified_records 1 | cut -d ' ' -f 1 | grep . && exit
	done
	exit 1
)

# FILE LAST AFTER: the log that follows FILE has an intact record, and begins early enough to fill a hole between these decimal zxids.
# AFTER is 0 if it is unknown. A server stops reading a log at a hole, fetches the later records again, and writes them to a new log.
# If the hole began an epoch, that log does not begin with LAST + 1.
# Reads: zk_zxid_after (from zk_files_around).
zk_next_log_fills_hole() (
	cd -- "${1%/*}" || exit
	zk_files_around log "$(zk_zxid "$1")"
	[ -n "$zk_zxid_after" ] || exit
	[ "$zk_zxid_after" -le "$(($2 + 1))" ] || [ "$zk_zxid_after" -le "$3" ] || exit
	zk_log_scan "$(printf log.%x "$zk_zxid_after")" | grep -q ' .'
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
		verified=$(zk_record_after_hole "$logs/$file" "$1") || verified=0
		later=${3:-$(zk_last_record_after "$logs/$file" "$1")}
		# That search can match znode data, which must not hide a verified record.
		[ "$((0x${later:-0}))" -gt "$((0x$verified))" ] || [ $# = 3 ] || later=$verified
		[ "$later" != 0 ] && [ "$((0x$later))" -gt "$last" ] || continue
		# A hole that the next log does not fill counts as a gap, because the files do not show whether its transactions were committed.
		if [ $# != 3 ] && zk_next_log_fills_hole "$logs/$file" "$last" "$((0x$verified))"; then continue; fi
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
