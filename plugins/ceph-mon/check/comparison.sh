# Hashes the replicated data in a monitor's store; see comparison.ts.

# DIR SECONDS: prints `VERSION KEYS HASH` of the store as it is SECONDS after the last full second. Monitors keep their clocks within
# 0.05 s of each other, so they all copy their stores at the same moment.
# Reads: ceph_work (from ceph_work).
ceph_digest() (
	# shellcheck disable=SC2034
	ceph_patience=20
	sleep "$(date +%N | perl -e 'printf "%.3f", $ARGV[0] - <STDIN> / 1e9' "$2")"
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
