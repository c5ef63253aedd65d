# Verifies a backup of a monitor by restoring it; see src/features/backup.

# ID DIR FILE: reads all keys of the restored store, and starts it as the only monitor, which has to elect itself.
# Reads: quorate_become (from quorate_set_user).
ceph_verify() (
	id=$1 dir=$2 store=$2/restored/store
	quorate_scratch_reset "$dir" && quorate_runner_room_to_unpack "$dir" "$3" || exit
	why=$(tar -C "$dir/restored" -xzf "$3" 2>&1) || { quorate_fail "cannot unpack the backup: ${why##*: }"; exit; }
	quorate_reclaim "$dir/restored" || exit
	# The last commit of the restored store must be the one that the backup's description names.
	noted=$(sed -n 's/^version=//p' "$dir/restored/quorate-snapshot") && found=$(ceph_log_end "$store") || exit
	[ "${found%% *}" = "$noted" ] || { quorate_fail "the restored backup has version ${found%% *}, not $noted"; exit; }
	# Reads every key, within 30 minutes. Then the store gets a monitor map in which it is alone, on the loopback address.
	(ceph_patience=1800 && ceph_is_whole "$store") && ceph_ciphers=$(ceph_ciphers_of "$store") && fsid=$(ceph_fsid "$store") || exit
	printf %s "$fsid" | ceph_first_map "$dir/restored/map" "$id" '[v2:127.0.0.1:3300]' && ceph_give_key "$store" || exit
	ceph_user
	quorate_give "$dir/restored" && cd -- "$dir/restored" || exit
	here=/proc/self/cwd
	# From here on, the arguments are the monitor's command line. It runs twice: to install that map, and to serve.
	# shellcheck disable=SC2086
	set -- $quorate_become "$(command -v ceph-mon)" -c /dev/null -i "$id" --chdir '' --mon-data $here/store --log-file $here/store.log \
		--mon-cluster-log-file $here/store.log
	why=$("$@" --inject-monmap $here/map --admin-socket '' 2>&1) || { quorate_fail "the restored store takes no map: $why"; exit; }
	quorate_scratch_start "$dir" "$@" -f --public-addrv '[v2:127.0.0.1:3300]' --admin-socket $here/store.asok &&
		quorate_scratch_await ceph_leads "$store.asok" && echo "verified: version $noted"
)

# SOCKET: succeeds if the monitor of this admin socket is a leader.
ceph_leads() {
	ceph_socket "$1" mon_status | grep -q '"state": *"leader"'
}
