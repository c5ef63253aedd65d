# Verifies a backup of a monitor by restoring it; see src/backup.

# ID DIR FILE: reads all keys of the restored store, and starts it as the only monitor, which has to elect itself.
ceph_verify() (
	id=$1 dir=$2 store=$2/restored/store
	quorate_scratch_reset "$dir" || exit
	why=$(tar -C "$dir/restored" -xzf "$3" 2>&1) || { quorate_fail "cannot unpack the backup: ${why##*: }"; exit; }
	noted=$(sed -n 's/^version=//p' "$dir/restored/quorate-snapshot") && found=$(ceph_log_end "$store") || exit
	[ "${found%% *}" = "$noted" ] || { quorate_fail "the restored backup has version ${found%% *}, not $noted"; exit; }
	(ceph_patience=1800 && ceph_is_whole "$store") && ceph_ciphers=$(ceph_ciphers_of "$store") && fsid=$(ceph_fsid "$store") || exit
	printf %s "$fsid" | ceph_first_map "$dir/map" "$id" '[v2:127.0.0.1:3300]' && ceph_give_key "$store" || exit
	set -- "$(command -v ceph-mon)" -c /dev/null -i "$id" --mon-data "$store" --log-file "$store.log" --mon-cluster-log-file "$store.log"
	why=$("$@" --inject-monmap "$dir/map" --admin-socket '' 2>&1) || { quorate_fail "the restored store takes no map: $why"; exit; }
	quorate_scratch_start "$dir" "$@" -f --public-addrv '[v2:127.0.0.1:3300]' --admin-socket "$store.asok" || exit
	# shellcheck disable=SC2016
	quorate_scratch_ask sh -c 'ceph -c /dev/null --admin-daemon "$1" mon_status | grep -q "\"state\": *\"leader\""' sh "$store.asok" &&
		echo "verified: version $noted"
)
