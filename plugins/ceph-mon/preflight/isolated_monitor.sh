# Runs temporary monitors that are isolated from the cluster, with their own directory, map and addresses.

# FILE: standard input becomes a new file of the user ceph, who may own its folder.
ceph_put() {
	quorate_create "$1" ceph_fill
}

ceph_fill() {
	quorate_fill 600 && chown ceph:ceph /proc/self/fd/9
}

# FILE NAME ADDRESSES…: a first map of monitors, with the fsid on standard input. When it was made tells these monitors from those
# that are given up. They add to it what they all can do. ceph_ciphers, if set, has flags from ceph_ciphers_of.
ceph_first_map() (
	file=$1
	shift
	ceph_work && monmaptool --create --enable-all-features ${ceph_ciphers-} --fsid "$(cat)" "$ceph_work/new" >/dev/null || exit
	while [ $# -gt 0 ]; do
		monmaptool --addv "$1" "$2" "$ceph_work/new" >/dev/null || exit
		shift 2
	done
	ceph_put "$file" <"$ceph_work/new"
)

# DIR: prints the flags of monmaptool that keep the key types of this store's map. Since 20.2.4 a map says which types may log in, and a
# new map allows only aes256k: every OSD, manager and client with an older key would be locked out.
ceph_ciphers_of() {
	ceph_printed=$(ceph_stored_map "$1") || { quorate_fail "the map in $1/store.db cannot be read"; return; }
	printf '%s\n' "$ceph_printed" | sed -nE 's/, +/,/g; s/^auth_(service|allowed|preferred)_(ciphers?) +/--auth-\1-\2 /p'
}

# DIR: gives a copy of a store a key if it has none, as in a cluster without cephx. On localhost, too, a monitor without cephx would
# give its data to any user.
ceph_give_key() {
	[ -s "$1/keyring" ] || ceph_new_key "$1/keyring"
}

# ID DATA WORD…: becomes this monitor's program on a directory, without the host's own configuration. The flags overrule the config
# database in the store. With ceph_says_to set, its output goes to that file.
ceph_program() {
	ceph_own=$1 ceph_data=$2
	shift 2
	set -- ceph-mon -c /dev/null -i "$ceph_own" --mon-data "$ceph_data" --log-file "$ceph_data.log" \
		--auth-cluster-required cephx --auth-service-required cephx "$@"
	[ -z "${ceph_says_to-}" ] || set -- sh -c 'exec "$@" >"$0" 2>&1' "$ceph_says_to" "$@"
	ceph_user
	cd / && exec $quorate_become "$@"
}

# FILE: prints the last line of a temporary monitor's log.
ceph_last_line() {
	ceph_as_user tail -n 1 -- "$1"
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
