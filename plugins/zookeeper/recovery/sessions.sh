# During a recovery, ends the client sessions that would have expired since the data was written.
#
# At its start, a server gives every stored session a new timeout. A client could then resume its old session, and would hold locks
# and caches again that it had lost: no watch reports that data went back.

# DIR: prints the seconds since the last write to a log. A server writes snapshots also when it only restarts.
zk_log_age() (
	cd -- "$(zk_logs_of "$1")/version-2" && zk_file_age "$(zk_newest log | head -n 1)"
)

# DIR: raises zk_age_ms, the age of the data, to the age of the logs in DIR. The operator may have taken long to confirm the recovery.
# The age 0 means "unknown", and stays. The age is never lowered, because a backup that was copied has a newer time.
zk_update_age() {
	if [ "${zk_age_ms:-0}" = 0 ]; then return 0; fi
	if ! zk_age_seconds=$(zk_log_age "$1" 2>/dev/null); then
		zk_age_ms=0
		return 0
	fi
	zk_age_ms=$((zk_age_seconds * 1000 > zk_age_ms ? zk_age_seconds * 1000 : zk_age_ms))
}

# SNAPSHOT AGE: prints the ids of the sessions whose timeout is at most AGE milliseconds, as eight decimal bytes each. With the unknown
# age 0, it prints all. A snapshot has a header of 16 bytes, the number of sessions (4), and for each its id (8) and its timeout (4).
zk_expired_sessions() (
	snapshot=$1 age_ms=$2
	if [ "$(head -c 4 -- "$snapshot")" != ZKSN ] || ! count=$(od -An -j 16 -N 4 -tu4 --endian=big -- "$snapshot"); then
		quorate_fail "cannot read the sessions in ${snapshot##*/}"
		exit
	fi
	# od prints one session on each line: fields 1 to 8 are its id, and 9 to 12 its timeout.
	od -An -v -j 20 -N $((count * 12)) -w12 -tu1 -- "$snapshot" |
		awk -v age="$age_ms" 'NF == 12 && (age == 0 || (($9 * 256 + $10) * 256 + $11) * 256 + $12 <= age) { print $1, $2, $3, $4, $5, $6, $7, $8 }'
)

# ZXID: prints a log (see history/records.ts) that begins at ZXID, and closes the sessions on standard input. Such a transaction is a header
# with the type -11. The checksum is Adler-32.
zk_closing_log() {
	# The file header comes first. awk then builds each record as decimal bytes: it appends the request counter, the zxid, the time
	# and the type to the session id, and wraps that in the checksum, the length and the end mark 66 (B). It prints the bytes as
	# octal escapes, which the shell turns into binary.
	printf 'ZKLG\0\0\0\002\0\0\0\0\0\0\0\0'
	# shellcheck disable=SC2059
	awk -v epoch=$(($1 >> 32)) -v counter=$(($1 & 0xffffffff)) -v now="$(date +%s)000" '
	function bytes(value, count,  text) {
		for (; count--; value = int(value / 256)) text = " " value % 256 text
		return text
	}
	{
		$0 = $0 bytes(0, 4) bytes(epoch, 4) bytes(counter++, 4) bytes(now, 8) " 255 255 255 245"
		low = 1; high = 0
		for (i = 1; i <= NF; i++) high = (high + (low += $i)) % 65521
		$0 = bytes(high, 6) bytes(low, 2) bytes(NF, 4) " " $0 " 66"
		for (i = 1; i <= NF; i++) printf "\\%03o", $i
		print ""
	}' | while read -r zk_escaped; do printf "$zk_escaped"; done
}

# AGE: closes the expired sessions in the temporary server that replays the data (recovery.sh). ZooKeeper has no command for that.
# So the server is restarted with a further log that closes them. The snapshot that it writes at each start shows what is left.
# Reads: replay (from zk_replay_empty); unit (from zk_ready).
zk_end_sessions() {
	sessions_age_ms=$1
	for _ in 1 2 3 4; do
		# The grep skips compressed snapshots, whose names have a second dot.
		sessions_expired=$(cd -- "$replay/version-2" &&
			zk_expired_sessions "$(zk_newest snapshot | grep -m 1 -v '\..*\.')" "$sessions_age_ms") || return
		if [ -z "$sessions_expired" ]; then return 0; fi

		zk_replay_stop "$unit" || return
		quorate_reclaim "$replay" || return
		zk_drop_superseded "$replay" || return
		# The snapshot has all data. Since then, the replay has only logged Quorate's own sessions.
		rm -f -- "$replay"/version-2/log.* || return
		sessions_zxid=$(($(cd -- "$replay/version-2" && zk_zxid "$(zk_newest snapshot | head -n 1)") + 1))
		printf '%s\n' "$sessions_expired" | zk_closing_log "$sessions_zxid" >"$replay/version-2/log.$(printf %x "$sessions_zxid")" || return 1
		zk_replay_start || return 1
	done
	quorate_fail "ZooKeeper has not closed the sessions that have expired"
}
