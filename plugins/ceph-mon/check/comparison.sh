# Hashes the replicated data in a monitor's store; see comparison.ts.

# DIR EXITED SECONDS…: takes a sample for each of the SECONDS, as the answer `digest.SECONDS`. EXITED is a monitor without a process,
# or empty. Until there is a quorum without it, nothing is committed. All stores then stay at one version, so one sample is taken at once.
# Reads: ceph_id (from ceph_name).
ceph_ask_digests() (
	dir=$1 exited=$2
	shift 2
	ceph_name "$dir"
	if [ -n "$exited" ] && ! ceph_socket "$ceph_id" mon_status 2>/dev/null | ceph_quorum_lacks "$exited"; then
		ask "digest.$1" 0 ceph_digest "$dir"
		exit
	fi
	for seconds; do
		ask "digest.$seconds" 0 ceph_digest "$dir" "$seconds" &
	done
	wait
)

# DIR [SECONDS]: prints `VERSION KEYS HASH` of the store as it is now, or SECONDS after the last full second. Monitors keep their clocks
# within 0.05 s of each other, so they all copy their stores at the same moment.
# Reads: ceph_work (from ceph_work).
ceph_digest() (
	# shellcheck disable=SC2034
	ceph_patience=20
	[ $# -lt 2 ] || sleep "$(date +%N | perl -e 'printf "%.3f", $ARGV[0] - <STDIN> / 1e9' "$2")"
	# The log may grow meanwhile: RocksDB then reads the copy up to its last whole write.
	names=$(ls "$1/store.db") && ceph_copy "$1" && [ "$(ls "$1/store.db")" = "$names" ] || exit 2
	# A store has the key in_sync while it copies the data of other monitors, and cannot be compared then.
	! ceph_key mon_sync in_sync && version=$(ceph_number paxos last_committed) || exit 2
	# A listing that does not reach the keys of Paxos, which come last, was cut short.
	ceph_tool list-crc >"$ceph_work/all" 2>/dev/null && grep -qE '^paxos[[:blank:]]last_committed' "$ceph_work/all" || exit 2
	# Each line has a prefix, a key and a checksum. Only the data that is the same on all monitors is kept.
	grep -E '^((auth|config|kv|mon_config_key|mdsmap)[[:blank:]]|osdmap[[:blank:]][0-9])' "$ceph_work/all" >"$ceph_work/keys"
	echo "$version $(wc -l <"$ceph_work/keys") $(sha256sum <"$ceph_work/keys" | cut -c 1-16)"
)
