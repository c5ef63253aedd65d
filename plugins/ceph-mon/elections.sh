# Shortens the waits for elections during a join. An election ends at once if every monitor of the map votes, and otherwise after
# mon_election_timeout (5 s). Nothing here changes who may vote or win, and a join also succeeds without it.

# GONE: calls an election if the local monitor's quorum still includes the monitor GONE, which has no process.
# A commit needs the whole quorum, so this one stores no write. Ceph would call the same election itself, but only after 10 s.
# Reads: ceph_own_status (from ceph_in_quorum).
ceph_elect_without() (
	gone=$1
	for id in $(ceph_local_monitors); do
		# `quorum enter` would also bring back a monitor that an operator has taken out of the quorum.
		ceph_in_quorum "$id" || continue
		if printf '%s\n' "$ceph_own_status" | ceph_quorum | cut -d ' ' -f 1 | grep -qxF -e "$gone"; then
			ceph_socket "$id" 'quorum enter' >/dev/null
		fi
	done
	exit 0
)

# Waits up to 8 s while a local monitor takes part in an election.
ceph_await_election() (
	for id in $(ceph_local_monitors); do
		for _ in $(seq 80); do
			ceph_socket "$id" mon_status 2>/dev/null | grep -q '"state": *"electing"' || break
			sleep 0.1
		done
	done
)

# DIR ELECTION: gives the new store in DIR a later election epoch than ELECTION, that of the quorum.
#
# A new monitor misses the election that its own addition causes: it gets the new map only with its next probe, after 2 s. It then
# proposes itself with the epoch 1, which the others ignore as old. So they wait out their timeout, and a second election follows
# (ElectionLogic::receive_propose). A later epoch restarts the first election instead, with all monitors. An epoch only orders the
# rounds: the rank or the connectivity chooses the leader, and Paxos recovers the data.
ceph_set_election_epoch() {
	case $2 in '' | *[!0-9]*) return 0 ;; esac
	# Each election adds 2. One may follow the removal of a dead monitor, and the next is that of the addition.
	ceph_as_user ceph-kvstore-tool rocksdb "$1/store.db" set monitor election_epoch ver $(($2 + 4)) >/dev/null 2>&1 || :
}
