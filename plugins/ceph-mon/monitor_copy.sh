# Runs a monitor on a copy of a store, confined by the runner (src/node/shell/runner.sh). A recovery and an upgrade need that.

# UNIT STORE ID PORT SECONDS [HELPER_PORT]: starts the monitor ID on the data directory STORE, as the transient unit UNIT, for at
# most SECONDS. STORE must be open as /proc/self/fd/6, and its map must have the address 127.0.0.1:PORT for this monitor.
# With HELPER_PORT, the unit also runs the monitor `quorate-helper` on STORE/helper, and exits if either monitor does.
# The flags overrule the config database in the store. cephx stays on, because an old systemd may not provide a private network.
# Reads: quorate_become (from quorate_set_user).
ceph_start_copy() {
	ceph_copy_unit=$1 ceph_copy_store=$2 ceph_copy_id=$3 ceph_copy_port=$4 ceph_copy_seconds=$5 ceph_copy_helper_port=${6-}
	ceph_copy_key_flag=''
	if [ -n "$ceph_copy_helper_port" ]; then
		# After a rotation the valid key is in the store, and the helper has only the key in the file.
		ceph_copy_key_flag=$(ceph-mon --help 2>&1 | grep -o -m 1 -e --use-mon-keyring)
	fi
	set -- --replay --seconds="$ceph_copy_seconds"
	quorate_can_confine || set -- "$@" --property=PrivateNetwork=no
	ceph_user
	# shellcheck disable=SC2016,SC2086 # The unit's shell expands the script, and quorate_become is a list of words.
	quorate_runner_start "$ceph_copy_unit" "$ceph_copy_store" "/run/$ceph_copy_unit.log" "$@" $quorate_become /bin/sh -c '
		binary=$0 id=$1 port=$2 helper_port=$3 key_flag=$4 store=/proc/self/cwd
		set -- -f -c /dev/null --chdir "" --log-file "" --mon-cluster-log-file /dev/null --crash-dir "" \
			--auth-cluster-required cephx --auth-service-required cephx
		if [ -n "$helper_port" ]; then
			("$binary" "$@" -i quorate-helper --mon-data $store/helper --public-addrv "[v2:127.0.0.1:$helper_port]" --admin-socket "" || kill $$) &
		fi
		exec "$binary" "$@" -i "$id" --mon-data $store --public-addrv "[v2:127.0.0.1:$port]" --admin-socket $store/asok $key_flag' \
		"$(command -v ceph-mon)" "$ceph_copy_id" "$ceph_copy_port" "$ceph_copy_helper_port" "$ceph_copy_key_flag"
}

# Prints the status of the monitor that ceph_start_copy has started.
ceph_copy_status() {
	ceph_socket /proc/self/fd/6/asok mon_status 2>/dev/null
}

# UNIT: stops that unit, also one that a killed run has left, and deletes its log.
ceph_stop_copy() {
	quorate_runner_stop "$1" && rm -f -- "/run/$1.log"
}
