# Falls back to older snapshots when ZooKeeper rejects one.
#
# Only ZooKeeper can validate a snapshot. It verifies the checksum, and tries up to 100 older snapshots
# (FileSnap.deserialize). Quorate copies them one at a time, each with all later logs. That saves space on a disk that
# was never purged. It also shows which snapshot was loaded, which matters because ZooKeeper does not check that the
# later logs are complete.

# COMMAND…: repeats COMMAND while it returns 4, which means that ZooKeeper has rejected a snapshot. It returns 3, for damaged data, after
# 100 rejections. COMMAND finds their number so far in zk_rejected.
zk_with_fallback() {
	zk_rejected=0
	while [ "$zk_rejected" -lt 100 ]; do
		("$@")
		fallback_status=$?
		[ "$fallback_status" = 4 ] || return "$fallback_status"
		zk_rejected=$((zk_rejected + 1))
	done
	return 3
}

# DIR: returns 3 if no snapshot is left to try in DIR. Sets zk_bridged to the zxid of the last rejected snapshot, or to nothing. The
# logs since the older snapshot have to reach that zxid. `zk_snapshot N` prints the snapshot that has N newer ones.
# Reads: zk_rejected (from zk_with_fallback).
zk_next_snapshot() {
	fallback_folder=$1/version-2
	zk_bridged=''
	[ "$zk_rejected" -gt 0 ] || return 0
	if ! (cd -- "$fallback_folder" && zk_snapshot "$zk_rejected") >/dev/null; then
		quorate_fail "ZooKeeper does not start from any snapshot of this data"
		return 3
	fi
	zk_bridged=$(cd -- "$fallback_folder" && zk_zxid "$(zk_snapshot $((zk_rejected - 1)))")
}

# BACKUP DIR: unpacks a backup into the private directory DIR, and keeps only the snapshot that is tried next.
# Reads: zk_bridged (from zk_next_snapshot); zk_rejected (from zk_with_fallback).
zk_unpack_backup() (
	backup=$1 target=$2
	# A backup has its logs beside its snapshots.
	quorate_log_dir=''
	quorate_runner_room_to_unpack "$target" "$backup" || exit
	if ! error=$(tar -xzf "$backup" -C "$target" 2>&1); then
		quorate_fail "cannot unpack the snapshot: ${error##*: }"
		exit
	fi
	# Debian's myid is a link, and a backup has it as one. quorate_reclaim accepts no link.
	rm -f -- "$target/myid" || exit
	quorate_reclaim "$target" || exit

	zk_next_snapshot "$target" || exit
	cd -- "$target/version-2" || exit
	if ! snapshot_to_try=$(zk_snapshot "$zk_rejected"); then
		quorate_fail "the backup has no complete snapshot file"
		exit
	fi
	for snapshot in snapshot.*; do
		if [ "$snapshot" != "$snapshot_to_try" ]; then
			rm -f -- "$snapshot" || exit
		fi
	done
	[ -n "$zk_bridged" ] || exit 0

	# An older snapshot is usable only if the logs reach the rejected one without a gap. zk_log_end prints `EPOCH ZXID`.
	if log_end=$(zk_log_end "$target") && [ "${log_end#* }" -ge "$zk_bridged" ] && ! zk_log_gap "$target" >/dev/null; then exit 0; fi
	quorate_fail "the newest snapshot file of this backup is damaged, and the logs since the one before it are incomplete"
)
