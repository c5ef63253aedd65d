# The proof that a monitor stores writes and serves reads (S5), for the price of one query of its admin socket.

# ID DIR: prints `written`, `stale` or `unknown` about the store's write-ahead log. Then prints for how many seconds the oldest request
# has been waiting until the monitor may read, and `blocked` if that request waits for a monitor that has exited. It fails if the
# monitor does not answer.
#
# No write is made for this purpose: Ceph commits an audit entry for each `mon_status`, and from release 16 on a monitor stores its
# connection scores every few seconds. It syncs each write under its lock, so an answer after a write shows that the write is durable.
ceph_prove() {
	# Waits up to 2.5 s for a log file that was written in the last 6 s (0.1 minutes).
	ceph_written=stale
	for _ in 1 2 3 4 5 6 7 8 9 10; do
		ceph_file=$(timeout 2 find "$2/store.db/" -name '*.log' -mmin -0.1 -print -quit) || break
		[ -z "$ceph_file" ] || { ceph_written=written; break; }
		# RocksDB can be configured to keep that log elsewhere.
		for ceph_file in "$2"/store.db/*.log; do [ -e "$ceph_file" ] || ceph_written=unknown; done
		[ "$ceph_written" = stale ] || break
		sleep 0.25
	done
	# The audit entry is a request too, so even an idle monitor has one. Each commit makes requests wait for a moment.
	for ceph_pause in 0.05 0.1 0.2 0.3 0.3 0.3 0; do
		ceph_waited=$(ceph_longest_wait "$1") || return
		case $ceph_waited in
		0.[01]) ;;
		0.*) if ceph_quorum_has_exited_member "$1"; then ceph_waited="$ceph_waited blocked" && break; fi ;;
		*) break ;;
		esac
		sleep "$ceph_pause"
	done
	echo "$ceph_written $ceph_waited"
}

# ID: succeeds if a monitor of this monitor's quorum refuses connections. A commit needs the whole quorum, so requests then wait
# until the next election.
ceph_quorum_has_exited_member() {
	ceph_socket "$1" mon_status | ceph_quorum | while read -r _ host port; do
		quorate_connect "$host" "$port" 1 &
	done | grep -qx refused
}

# ID: prints the age in seconds of the oldest request that is waiting until the monitor may read, or 0.
# The requests may hold secrets, and stay on the node.
ceph_longest_wait() {
	ceph_requests=$(ceph_socket "$1" ops) || return
	case $ceph_requests in
	*wait_for_readable*)
		# In the JSON of each request, "age" comes first, then its events, and then "info".
		printf '%s\n' "$ceph_requests" | LC_ALL=C awk '
			$1 == "\"age\":" { age = $2 + 0 }
			$1 == "\"event\":" { waits = /wait_for_readable/ }
			$1 == "\"info\":" && waits && age > most { most = age }
			END { if (most) printf "%.1f\n", most; else print 0 }'
		;;
	*) echo 0 ;;
	esac
}
