# Falls back to older snapshots when ZooKeeper rejects one.
#
# Only ZooKeeper can validate a snapshot. It verifies the checksum, and tries up to 100 older snapshots
# (FileSnap.deserialize). Quorate copies them one at a time, each with all later logs. That saves space on a disk that
# was never purged. It also shows which snapshot was loaded, which matters because ZooKeeper does not check that the
# later logs are complete.

# COMMAND…: repeats COMMAND while it returns 4, which means that a snapshot was rejected. zk_rejected counts the
# rejections.
zk_with_fallback() {
	zk_rejected=0
	while [ "$zk_rejected" -lt 100 ]; do
		("$@")
		zk_outcome=$?
		[ "$zk_outcome" = 4 ] || return "$zk_outcome"
		zk_rejected=$((zk_rejected + 1))
	done
	return 3
}

# DIR: sets zk_bridged to the zxid of the last rejected snapshot, if there is one. 3: no snapshot is left to try.
# Reads: zk_rejected (from zk_with_fallback).
zk_next_snapshot() {
	zk_bridged=''
	[ "$zk_rejected" -gt 0 ] || return 0
	(cd -- "$1/version-2" && zk_snapshot "$zk_rejected") >/dev/null ||
		{ quorate_fail "ZooKeeper does not start from any snapshot of this data"; return 3; }
	zk_bridged=$(cd -- "$1/version-2" && zk_zxid "$(zk_snapshot $((zk_rejected - 1)))")
}

# FILE DIR: unpacks a backup into a private directory, and keeps only the snapshot that is tried next.
# Reads: zk_bridged (from zk_next_snapshot); zk_rejected (from zk_with_fallback).
zk_unpack_backup() (
	quorate_log_dir=''
	quorate_runner_room_to_unpack "$2" "$1" || exit
	why=$(tar -xzf "$1" -C "$2" 2>&1) || { quorate_fail "cannot unpack the snapshot: ${why##*: }"; exit; }
	# Debian's myid is a link, and a backup has it as one.
	rm -f -- "$2/myid" && quorate_reclaim "$2" && zk_next_snapshot "$2" && cd -- "$2/version-2" || exit
	kept=$(zk_snapshot "$zk_rejected") || { quorate_fail "the backup has no complete snapshot file"; exit; }
	for file in snapshot.*; do [ "$file" = "$kept" ] || rm -f -- "$file" || exit; done
	[ -n "$zk_bridged" ] || exit 0
	# An older snapshot is only usable if its logs reach the rejected one without a gap. `end` is `EPOCH ZXID`.
	end=$(zk_log_end "$2") && [ "${end#* }" -ge "$zk_bridged" ] && ! zk_log_gap "$2" >/dev/null ||
		quorate_fail "the newest snapshot file of this backup is damaged, and the logs since the one before it are incomplete"
)
