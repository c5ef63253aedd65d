# Functions of earlier releases that no built-in step calls any more. A node gets them only for a custom step that does.

# FUNCTION ARGUMENT…: the former name of quorate_runner_inside.
quorate_test_inside() {
	quorate_runner_inside "$@"
}

# Waits until the sessions in a snapshot have expired. No client can renew a session during the replay. A client that resumed
# its session later would keep its cache and its locks, because no watch reports data that was rolled back. By default a
# session lasts 40 s at most.
# Reads: systemd_replay (from systemd_replay); zk_host, zk_port (from the caller).
zk_await_expiry() {
	zk_until=$(($(date +%s) + 300))
	until zk_word "$zk_host" "$zk_port" mntr 2>/dev/null | grep -qE '^zk_global_sessions[[:blank:]]+0$'; do
		[ "$(date +%s)" -lt "$zk_until" ] && [ "$(sv_state "$systemd_replay")" = active ] ||
			{ echo "some sessions of the snapshot have not expired: restart the clients"; return; }
		sleep 0.5
	done
}

# After a start, etcd answers no client until it has had a leader. Its metrics say that it has none, and need no certificate.
# Reads: pid (from the caller).
etcd_pod_is_leaderless() (
	port=$(quorate_process_words "$pid" | sed -nE 's#^--listen-metrics-urls=(.*,)?http://(127\.0\.0\.1|0\.0\.0\.0):([0-9]+).*#\3#p')
	# shellcheck disable=SC2016
	[ -n "$port" ] && timeout 2 bash -c 'exec 3<>"/dev/tcp/127.0.0.1/$0" && printf "GET /metrics HTTP/1.0\r\n\r\n" >&3 && cat <&3' "$port" |
		grep -qx 'etcd_server_has_leader 0'
)

# UNIT ARGUMENT…: runs systemd-run with these arguments as the user of UNIT, and sets systemd_replay to the name of that transient unit.
# It names no folder, so it cannot be confined; quorate_runner_start replaces it.
# Reads: quorate_become (from the caller).
systemd_replay() {
	systemd_replay=quorate-replay-${1%.service} systemd_user=$(sv_value "$1" User)
	shift
	[ -z "${quorate_become-}" ] || systemd_user=root
	quorate_runner_stop "$systemd_replay" &&
		timeout 900 systemd-run -q --unit="$systemd_replay" -p User="${systemd_user:-root}" -p LimitNOFILE=65536 "$@"
}

# NUMBER: prints the number as the bytes of a varint.
etcd_encoded() {
	etcd_rest=$1
	while [ "$etcd_rest" -ge 128 ]; do
		printf '%s ' $((etcd_rest % 128 + 128))
		etcd_rest=$((etcd_rest / 128))
	done
	printf '%s\n' "$etcd_rest"
}
