# Replays a copy of the data: a temporary etcd applies the copy's log to its database. The runner confines that etcd
# (src/node/shell/runner.sh). COPY is a directory inside $quorate_next (recovery.sh).

# UNIT COPY BINARY [snapshot]: replays COPY, and revokes the leases that have expired since the data was current. Those are the
# leases of at most $etcd_expired_seconds; if that is unset, all leases stay. `snapshot` says that COPY was restored from a snapshot.
# Reads: etcd_expired_seconds (from plugins/etcd/recovery/clients.ts).
# Reads: etcd_lease_count, etcd_requests, etcd_short_count (from etcd_revoke_in_log).
etcd_replay_without_expired() {
	expiry_unit=$1 expiry_copy=$2 expiry_is_snapshot=${4-}
	# The leases of a disk are known only after its log is replayed. A snapshot has no log, so it can save this start.
	if [ -z "$expiry_is_snapshot" ] || [ -z "${etcd_expired_seconds-}" ]; then
		etcd_replay "$@" || return
		quorate_reclaim "$expiry_copy" || return
		etcd_whole "$expiry_copy" "$expiry_unit" || return
	fi
	[ -n "${etcd_expired_seconds-}" ] || return 0

	# This appends the revocations to the log. It sets etcd_short_count to their number, and etcd_lease_count to that of all leases.
	etcd_revoke_in_log "$expiry_copy" "$etcd_expired_seconds" || return
	expiry_due=$etcd_short_count expiry_total=$etcd_lease_count
	if [ "$etcd_short_count" != 0 ]; then
		# Record the revision first, so that the revocations are not counted as writes of the old cluster.
		etcd_loaded_revision=${etcd_loaded_revision:-$(etcd_database_revision "$expiry_copy/member/snap/db")}
	fi
	if [ "$etcd_short_count" != 0 ] || [ -n "$expiry_is_snapshot" ]; then
		# A second replay may be needed: the alarm CORRUPT blocks the revocations until the first replay has cleared it.
		for _ in 1 2; do
			etcd_replay "$@" || return
			quorate_reclaim "$expiry_copy" || return
			etcd_revoke_in_log "$expiry_copy" "$etcd_expired_seconds" || return
			if [ "$etcd_short_count" = 0 ]; then break; fi
		done
	fi

	if [ "$etcd_short_count" != 0 ]; then
		# Older releases, such as 3.4.16, do not load a lease with a negative id, so its keys never expire. The request that revokes
		# such a lease begins with the bytes 74 11 (leases.sh). Any other lease that is left is an error.
		if printf '%s\n' "$etcd_requests" | grep -qv '^74 11 '; then
			quorate_fail "etcd has not revoked $etcd_short_count expired leases"
			return
		fi
		quorate_warn "this etcd ignores $etcd_short_count expired leases with negative ids, so their keys stay"
	fi
	if [ "$expiry_total" != 0 ]; then
		echo "revoked $((expiry_due - etcd_short_count)) of $expiry_total leases: those of at most $etcd_expired_seconds s"
	fi
}

# UNIT COPY BINARY [snapshot]: starts etcd on COPY as a cluster of one, queries it (clients.sh), and stops it. etcd reports to systemd
# that it is ready only when it has applied its whole log.
# Reads: etcd_short_count (from etcd_revoke_in_log).
# Reads: etcd_temporary_cert, etcd_temporary_client (from plugins/etcd/recovery/clients.ts).
# Reads: etcd_tls_flags (from etcd_temporary_tls); quorate_become (from quorate_user_for or quorate_unit_user).
# Reads: quorate_next (from quorate_next); quorate_runner_pid (from quorate_runner_start).
etcd_replay() {
	replay_member_unit=$1 replay_copy=$2 replay_binary=$3 replay_is_snapshot=${4-}
	# The choice of the user and the runner read these two variables.
	quorate_service_unit=$replay_member_unit quorate_recovers=yes
	# No member uses this loopback address, in case the host cannot provide a private network.
	replay_address=127.83.79.83
	etcd_url=http${etcd_temporary_cert:+s}://$replay_address:2379
	quorate_service_user "$replay_binary"
	etcd_temporary_tls "$replay_copy" || return
	quorate_give "$replay_copy" || return

	etcd_replay_unit=quorate-replay-${replay_member_unit%.service}
	etcd_replay_log=/run/quorate-replay-${replay_member_unit%.service}.log
	trap 'quorate_runner_stop "$etcd_replay_unit"; rm -f -- "$etcd_replay_log"' EXIT
	trap 'exit 1' HUP INT PIPE TERM
	# etcd would flush its database after each revocation, and etcd_ready flushes the result anyway. An older etcd ignores this.
	replay_flush_option=''
	if [ "${etcd_short_count:-0}" != 0 ]; then replay_flush_option=--setenv=ETCD_UNSAFE_NO_FSYNC=true; fi
	# shellcheck disable=SC2086 # These variables are lists of words.
	quorate_runner_start "$etcd_replay_unit" "$quorate_next/${replay_copy##*/}" "$etcd_replay_log" \
		--replay "$(etcd_memory_option "$replay_copy")" --service-type=notify --property=TimeoutStartSec=900 \
		--setenv=ETCD_UNSUPPORTED_ARCH=arm64 $replay_flush_option \
		$quorate_become "$replay_binary" --log-outputs=stderr --data-dir=/proc/self/cwd --force-new-cluster --quota-backend-bytes=-1 \
		--listen-client-urls="$etcd_url" --advertise-client-urls="$etcd_url" --listen-peer-urls="http://$replay_address:2380" \
		--heartbeat-interval=20 --election-timeout=100 $etcd_tls_flags || return

	# With `true`, this only tests whether etcd still runs. Status 1 means that it has exited; any other has been reported.
	quorate_runner_wait true
	case $? in
	0) ;;
	1)
		quorate_runner_last_lines 8 >&2
		if [ -n "$replay_is_snapshot" ]; then
			quorate_fail "etcd cannot load this snapshot: choose another one with --snapshot"
		else
			quorate_fail "etcd cannot replay its log: try \`quorate restore\`, with a backup, or with a copy of the member's file member/snap/db as --snapshot"
		fi
		return
		;;
	*) return 1 ;;
	esac

	replay_query_status=0
	if [ -n "${etcd_temporary_client-}" ]; then
		# While this variable is set, etcdctl runs in the network of that process.
		etcd_network=$quorate_runner_pid
		etcd_query_temporary
		replay_query_status=$?
	fi
	etcd_network=''

	# Only a regular stop writes the last changes to the database.
	if ! quorate_runner_wait true; then
		quorate_fail "the temporary etcd has exited early: $(quorate_runner_last_lines 1)"
		return
	fi
	quorate_runner_stop "$etcd_replay_unit" || return
	return "$replay_query_status"
}

# COPY UNIT: fails if the replay has cut the log. etcd removes a record that a power failure has torn, with all that follows it, and
# keeps the old file as *.broken. That would also remove the record which marks the log as committed, and so lose acknowledged writes.
etcd_whole() (
	copy=$1 unit=$2
	for broken_log in "$copy"/member/wal/*.broken; do
		if [ -e "$broken_log" ]; then
			quorate_fail "the end of the log is torn: \`systemctl start --no-block $unit\` repairs it, without a quorum too; then run this again"
			exit
		fi
	done
)
