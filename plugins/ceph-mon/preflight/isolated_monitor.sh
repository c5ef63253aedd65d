# Runs temporary monitors that are isolated from the cluster, with their own directory, map and addresses.

# FILE NAME ADDRESSES…: a first map of monitors, with the fsid on standard input. When it was made tells these monitors from those
# that are given up. They add to it what they all can do. ceph_ciphers, if set, has flags from ceph_ciphers_of.
ceph_first_map() {
	ceph_map=$1
	shift
	rm -f -- "$ceph_map" && monmaptool --create --enable-all-features ${ceph_ciphers-} --fsid "$(cat)" "$ceph_map" >/dev/null || return
	while [ $# -gt 0 ]; do
		monmaptool --addv "$1" "$2" "$ceph_map" >/dev/null || return
		shift 2
	done
	chown ceph:ceph -- "$ceph_map"
}

# DIR: prints the flags of monmaptool that keep the key types of this store's map. Since 20.2.4 a map says which types may log in, and a
# new map allows only aes256k: every OSD, manager and client with an older key would be locked out.
ceph_ciphers_of() {
	ceph_printed=$(ceph_stored_map "$1") || { quorate_fail "the map in $1/store.db cannot be read"; return; }
	printf '%s\n' "$ceph_printed" | sed -nE 's/, +/,/g; s/^auth_(service|allowed|preferred)_(ciphers?) +/--auth-\1-\2 /p'
}

# DIR: gives a copy of a store a key if it has none, as in a cluster without cephx. On localhost, too, a monitor without cephx would
# give its data to any user.
ceph_give_key() {
	[ -s "$1/keyring" ] || { rm -f -- "$1/keyring" && ceph_new_key "$1/keyring" && chown -h ceph:ceph -- "$1/keyring"; }
}

# ID DATA WORD…: becomes this monitor's program on a directory, without the host's own configuration. The flags overrule the config
# database in the store.
ceph_program() {
	ceph_own=$1 ceph_data=$2
	shift 2
	exec ceph-mon -c /dev/null -i "$ceph_own" --mon-data "$ceph_data" --setuser ceph --setgroup ceph --log-file "$ceph_data.log" \
		--auth-cluster-required cephx --auth-service-required cephx "$@"
}

# DIR…: a try that was cut off may have left its monitors.
ceph_end() {
	for ceph_data; do
		ceph_left=$(quorate_pids ceph-mon - "$ceph_data" none) && { [ -z "$ceph_left" ] || kill -9 $ceph_left; } || return
	done
}

# PID…: these monitors end with this shell, also if that is killed. Sets ceph_guard, the process that sees to it.
ceph_guard() {
	(while kill -0 $$; do sleep 1; done; kill -9 "$@") </dev/null >/dev/null 2>&1 &
	ceph_guard=$!
}
