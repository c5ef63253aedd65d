# Lets a monitor load a copy of the store before a recovery stops anything; see load.ts.

# ID AUTH [ARCHIVE [beside-osds]]: starts the only monitor of that copy, and prints the epoch of its OSD map. AUTH is cephx or none.
# Reads: ceph_answer (from ceph_answers_client); fsid (from ceph_can_begin); quorate_test_dir (from quorate_test_folder).
ceph_load() {
	# Both paths will name the folder of the copy: copy for this shell, and here for the monitor that runs in it.
	id=$1 auth=$2 copy=/proc/self/fd/6/data here=/proc/self/cwd
	shift 2
	archive=${1-}
	quorate_test_folder && ceph_fill_copy "$@" && ceph_can_begin "$quorate_test_dir/data/store" "$@" || return
	[ -s "$copy/store/keyring" ] || auth=none
	printf %s "$fsid" | ceph_first_map "$quorate_test_dir/data/map" "$id" '[v2:127.0.0.1:3300]' || return
	ceph_user
	quorate_give "$copy" && cd -- "$copy" || return
	# From here on, the arguments are the monitor's command line. It runs twice: to install the map of one monitor, and to serve.
	set -- "$(command -v ceph-mon)" -c /dev/null -i "$id" --chdir '' --mon-data $here/store --log-file '' --mon-cluster-log-file /dev/null \
		--crash-dir '' --admin-socket $here/asok --auth-cluster-required "$auth" --auth-service-required "$auth"
	why=$(ceph_as_user "$@" --inject-monmap $here/map 2>&1) || { quorate_fail "a copy of the store takes no other map: $why"; return; }
	quorate_test_run ceph_answers_client . 'FAILED |Corruption' "$@" -f --public-addrv '[v2:127.0.0.1:3300]' || return
	epoch=$(printf '%s\n' "$ceph_answer" | sed -nE 's/.*"epoch": *([0-9]+).*/\1/p')
	[ -n "$epoch" ] || {
		quorate_fail "a monitor has loaded a copy of the store, but answers neither to its own key nor to" \
			"/etc/ceph/ceph.client.admin.keyring: $(printf '%s\n' "$ceph_answer" | tail -n 1)"
		return
	}
	# The text of an older snapshot has no epoch, so nothing has compared it yet.
	ahead=$([ -z "$archive" ] || ceph_local_osds all | awk -v fsid="$fsid" -v epoch="$epoch" '$2 == fsid && $3 > epoch { print "osd." $1 " has map " $3; exit }')
	[ -z "$ahead" ] ||
		{ quorate_fail "the snapshot ends at OSD map $epoch, but $ahead. Follow \"Recovery using OSDs\" in Ceph's documentation"; return; }
	echo "a monitor serves the copy with OSD map $epoch"
}

# [ARCHIVE]: fills $copy/store. The copy of a running monitor is whole if it has the same files before and after.
# Reads: copy (from ceph_load); dir (from the caller).
ceph_fill_copy() {
	if [ $# -gt 0 ]; then
		quorate_runner_room_to_unpack "$copy" "$1" || return
		why=$({ tar -C "$copy" -xzf "$1" store && quorate_reclaim "$copy/store"; } 2>&1) || quorate_fail "$1 cannot be unpacked: $why"
		return
	fi
	# The tables are linked. The log is copied, and becomes a further table.
	quorate_runner_room "$copy" $((2 * $(quorate_used_kib "$dir"/store.db/*.log "$dir"/store.db/MANIFEST-*))) || return
	for _ in 1 2 3 4 5 6 7 8; do
		rm -rf -- "$copy/store" && files=$(ls "$dir/store.db") || return
		why=$(ceph_clone "$dir" "$copy/store" 2>&1) && [ "$(ls "$dir/store.db")" = "$files" ] && return
	done
	quorate_fail "the store cannot be copied: ${why:-it keeps changing}"
}

# Succeeds when the copy leads, and sets ceph_answer. After a rotation of the monitors' key, only a quorum can give the valid one.
# Reads: copy, here (from ceph_load); dir (from the caller).
ceph_answers_client() {
	ceph_socket "$copy/asok" mon_status | grep -q '"state": *"leader"' || return
	ceph_answer=$(quorate_runner_inside ceph_ask_copy mon. "$here/store/keyring" 2>&1) && return
	[ -e /etc/ceph/ceph.client.admin.keyring ] &&
		ceph_answer=$(quorate_runner_inside ceph_ask_copy client.admin /etc/ceph/ceph.client.admin.keyring 2>&1) || return 0
	quorate_warn "the monitor rejects its key. At the step wait-quorum, run: key=\$(ceph auth get mon.) && echo \"\$key\" >$dir/keyring"
}

# NAME KEYRING: asks the copy for its OSD map.
# Reads: auth (from ceph_load); quorate_become (from quorate_set_user); quorate_lent (from quorate_lend).
ceph_ask_copy() {
	# shellcheck disable=SC2086
	quorate_lend 5 "$2" && quorate_exec_timeout -k 1 90 $quorate_become ceph -c /dev/null --name "$1" --keyring "$quorate_lent" \
		--auth-client-required "$auth" -m v2:127.0.0.1:3300 osd stat -f json
}
