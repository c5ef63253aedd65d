# Falls back to older snapshots when ZooKeeper rejects one in the test for damage.
#
# ZooKeeper itself tries up to 100 snapshots (FileSnap.deserialize). The test copies them one at a time, each with all later logs. That
# saves space on a disk that was never purged.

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

# DIR: returns 3 if no snapshot is left to try in DIR. `zk_snapshot N` prints the snapshot that has N newer ones.
# Reads: zk_rejected (from zk_with_fallback).
zk_next_snapshot() {
	if [ "$zk_rejected" -gt 0 ] && ! (cd -- "$1/version-2" && zk_snapshot "$zk_rejected") >/dev/null; then
		quorate_fail "ZooKeeper does not start from any snapshot of this data"
		return 3
	fi
}
